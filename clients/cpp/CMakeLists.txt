# The C++ client. It shares no code with the server. It becomes part of other people's programs, and is
# built with their tools, so it needs only C++17, CMake 3.16 and OpenSSL.
cmake_minimum_required(VERSION 3.16...4.4)
project(distkv_client LANGUAGES CXX)
include(GNUInstallDirs)
find_package(OpenSSL REQUIRED)

add_library(distkv_client client.cc connection.cc)
add_library(distkv::client ALIAS distkv_client)
set_target_properties(distkv_client PROPERTIES EXPORT_NAME client POSITION_INDEPENDENT_CODE ON)
target_compile_features(distkv_client PUBLIC cxx_std_17)
target_include_directories(distkv_client PUBLIC
  $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/include> $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
target_link_libraries(distkv_client PRIVATE OpenSSL::SSL)

set(package ${CMAKE_INSTALL_LIBDIR}/cmake/distkv)
install(TARGETS distkv_client EXPORT distkv-targets)
install(DIRECTORY include/ TYPE INCLUDE)
install(EXPORT distkv-targets NAMESPACE distkv:: DESTINATION ${package})
install(FILES distkv-config.cmake DESTINATION ${package})

# Both need a server: see tests/system/cpp_client.py and tools/bench/bench_planet.py.
option(DISTKV_CLIENT_TESTS "Build the tests and the benchmark")
if(DISTKV_CLIENT_TESTS)
  find_package(GTest REQUIRED)
  target_compile_options(distkv_client PUBLIC -Wall -Wextra -Wconversion -Werror)
  add_executable(client_test client_test.cc)
  target_link_libraries(client_test distkv::client GTest::gtest_main)
  add_executable(client_bench client_bench.cc)
  target_link_libraries(client_bench distkv::client)
endif()
