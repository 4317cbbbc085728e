find_library(SODIUM_STATIC NAMES libsodium.a sodium REQUIRED)
distkv_module(access LIBS ${SODIUM_STATIC} PUBLIC passwords.h rights.h tokens.h users.h)
