# A profile of real work guides the compiler (docs/decisions/0058-a-profile-guides-the-compiler.md).
# `./dev train` records it. Our libraries are compiled with DISTKV_PROFILE_FLAGS; tests are not.
set(DISTKV_PROFILE "" CACHE STRING "record, use, or empty")

# Each unit has a file of counts, named after its object. This leaves the preset's folder out of that name.
# GCC reads --profile-x as -fprofile-x, and ccache keeps nothing beside an -fprofile-x that it does not know.
set(names --profile-prefix-path=${CMAKE_BINARY_DIR})
if(DISTKV_PROFILE STREQUAL "record")
  set(DISTKV_PROFILE_FLAGS -fprofile-generate=${CMAKE_BINARY_DIR}/counts ${names})
  target_link_options(distkv_flags INTERFACE -fprofile-generate)
elseif(DISTKV_PROFILE STREQUAL "use" AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  set(archive ${CMAKE_CURRENT_LIST_DIR}/profile.tar.xz)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${archive})
  # Another profile has another path, so everything is compiled again.
  file(MD5 ${archive} digest)
  set(unpacked ${CMAKE_BINARY_DIR}/profile-${digest})
  file(ARCHIVE_EXTRACT INPUT ${archive} DESTINATION ${unpacked})
  # ccache keeps nothing unless it finds a profile, and of the names in this folder it would know none.
  file(CONFIGURE OUTPUT ${unpacked}/default.profdata CONTENT ${digest})
  set(DISTKV_PROFILE_FLAGS -fprofile-use=${unpacked} ${names}
    # Threads count without locks, so the sums are not exact.
    -fprofile-correction
    # A function that has changed since is compiled without its profile. That is no error.
    -Wno-coverage-mismatch -Wno-missing-profile
    # What the profile lacks may be common for some user, so it is not optimised for size.
    --profile-partial-training
    # Calls that the profile knows to be frequent may inline larger functions, and small units may grow.
    --param=inline-heuristics-hint-percent=800 --param=large-unit-insns=30000)
endif()
