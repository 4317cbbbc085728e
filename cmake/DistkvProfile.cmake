# A profile of real work guides the compiler (docs/decisions/0058-a-profile-guides-the-compiler.md).
# `./dev train` records it. Our libraries are compiled with DISTKV_PROFILE_FLAGS; tests are not.
set(DISTKV_PROFILE "" CACHE STRING "record, use, or empty")

# Local functions are named after their file without its folder, which differs between presets.
set(names "SHELL:-mllvm -static-func-full-module-prefix=false")
if(DISTKV_PROFILE STREQUAL "record")
  set(DISTKV_PROFILE_FLAGS -fprofile-generate ${names})
  target_link_options(distkv_flags INTERFACE -fprofile-generate)
elseif(DISTKV_PROFILE STREQUAL "use" AND CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  set(archive ${CMAKE_CURRENT_LIST_DIR}/profile.tar.xz)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${archive})
  # Another profile has another path, so everything is compiled again.
  file(MD5 ${archive} digest)
  set(unpacked ${CMAKE_BINARY_DIR}/profile-${digest})
  file(ARCHIVE_EXTRACT INPUT ${archive} DESTINATION ${unpacked})
  set(DISTKV_PROFILE_FLAGS -fprofile-use=${unpacked}/distkv.profdata ${names}
    # A function that has changed since is compiled without its profile. That is no error.
    "SHELL:-mllvm -no-pgo-warn-mismatch" -Wno-backend-plugin
    # What the profile lacks may be common for some user, so it is not optimised for size.
    "SHELL:-mllvm -pgso=false")
endif()
