cmake_minimum_required(VERSION 4.4)
project(distkv LANGUAGES CXX)

# GCC builds what users run, and clang the fuzzers (docs/decisions/0001-toolchain.md).
set(oldest_GNU 16)
set(oldest_Clang 22)
if(CMAKE_CXX_COMPILER_VERSION VERSION_LESS "${oldest_${CMAKE_CXX_COMPILER_ID}}")
  message(FATAL_ERROR "${CMAKE_CXX_COMPILER} has version ${CMAKE_CXX_COMPILER_VERSION}, which is too old. "
    "DistKV needs GCC ${oldest_GNU} or later: run ./dev clean, and then ./dev build")
endif()

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_LINKER_TYPE MOLD)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # GCC names this library in a script that the mold of Debian 13 cannot read. We do not need it.
  string(APPEND CMAKE_EXE_LINKER_FLAGS " -fno-link-libatomic")
endif()
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
set(CMAKE_ARCHIVE_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/lib)
# A release has the names of its functions, and a failed CHECK says its line. Line numbers for all code
# would cost a tenth of the build; -DCMAKE_CXX_FLAGS=-g1 adds them.
set(CMAKE_CXX_FLAGS_RELEASE "-O2 -DNDEBUG")
# Sanitizers report lines. What a debugger shows beyond that costs a quarter of the build.
set(CMAKE_CXX_FLAGS_DEBUG "-O1 -g1")

set(DISTKV_PRESET "release" CACHE STRING "Name of the preset; some targets exist in one preset only")
set(DISTKV_SANITIZE "" CACHE STRING "Value of -fsanitize, or empty")
option(DISTKV_FUZZ "Build the libFuzzer executables too")
option(DISTKV_COVERAGE "Instrument for source-based coverage")
option(DISTKV_MUTANTS "Compile the planted bugs in (base/mutant.h)")

find_program(CCACHE ccache)
if(CCACHE)
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CCACHE})
endif()

find_package(Threads REQUIRED)
find_package(GTest REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(Boost 1.81 REQUIRED COMPONENTS json)
list(APPEND CMAKE_MODULE_PATH /usr/share/cmake/geographiclib)  # Debian ships a find module
find_package(GeographicLib REQUIRED)
find_package(CLI11 REQUIRED)
find_package(tomlplusplus REQUIRED)
find_package(fmt REQUIRED)

enable_testing()
add_custom_target(all_tests)  # The tests are not part of "all".
include(cmake/DistkvFlags.cmake)
include(cmake/DistkvProfile.cmake)
include(cmake/DistkvUnits.cmake)
include(cmake/DistkvModule.cmake)
distkv_add_modules(${PROJECT_SOURCE_DIR}/src/layers.txt)
distkv_write_precompiled()
if(DISTKV_PRESET STREQUAL "release")
  add_test(NAME symbols COMMAND ${PROJECT_SOURCE_DIR}/tools/lint/symbols.py ${CMAKE_ARCHIVE_OUTPUT_DIRECTORY})
endif()
