# Static, so that the program needs no Lua where it runs.
find_library(LUA_STATIC NAMES liblua5.1.a lua5.1 REQUIRED)
find_library(LUA_CJSON_STATIC NAMES liblua5.1-cjson.a lua5.1-cjson REQUIRED)
find_library(LUA_BITOP_STATIC NAMES liblua5.1-bitop.a lua5.1-bitop REQUIRED)
distkv_module(lua LIBS ${LUA_CJSON_STATIC} ${LUA_BITOP_STATIC} ${LUA_STATIC}
  PUBLIC interpreter.h reducer.h)
