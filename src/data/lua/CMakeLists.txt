# Static, so that the program needs no Lua where it runs.
find_library(LUA_STATIC liblua5.1.a REQUIRED)
find_library(LUA_CJSON_STATIC liblua5.1-cjson.a REQUIRED)
find_library(LUA_BITOP_STATIC liblua5.1-bitop.a REQUIRED)
distkv_module(lua LIBS ${LUA_CJSON_STATIC} ${LUA_BITOP_STATIC} ${LUA_STATIC} PUBLIC interpreter.h)
