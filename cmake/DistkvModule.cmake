# One line of src/layers.txt = one folder, with its subfolders = one module = one library `distkv_<module>`.
#
#   distkv_module(geo LIBS GeographicLib::GeographicLib TEST_DEPS sim)
#
# src/layers.txt names the modules that it links. The end of a file's name decides its role:
#   x_test.cc   part of <module>_test          x_fuzz.cc  fuzz/<module>/x (libFuzzer)
#   x_bench.cc  bench/<module>_x_bench         x_main.cc  the program x
#   other .cc   the library
#
#   PUBLIC          the headers that other modules may include; tools/lint/tidy.py checks that
#   LIBS            the libraries of others that it links
#   UNITS           into how many translation units its optimised files are divided; the default is one
#   UNOPTIMISED     files or folders that run only for an operator's verb, and so need not be fast
#   OPTIMISED       files within such folders that must be fast all the same
#   EXCEPTIONS      files that call a library which throws; all others are compiled without exceptions
#   TEST_DEPS       modules that only tests and benchmarks may use
#   TEST_UNITS      like UNITS, for the tests
#   TEST_SHARDS     in how many processes tests that take minutes run, to keep all cores busy
#   OPTIMISE_TESTS  for the few modules whose tests spend their time in test code
#
# docs/decisions/0059-a-short-build.md has the reasons and the measurements.

# Reads layers.txt and adds every module folder that exists, lowest floor first.
function(distkv_add_modules layers_file)
  set_property(GLOBAL PROPERTY distkv_tests 0)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${layers_file})
  # A new module folder must be noticed without configuring by hand.
  file(GLOB unused CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/src/*/CMakeLists.txt
    ${PROJECT_SOURCE_DIR}/src/*/*/CMakeLists.txt)
  file(STRINGS ${layers_file} lines REGEX "^[a-z]")
  # An include starts at the module ("raft/core.h"), so each tier is a root of includes.
  list(TRANSFORM lines REPLACE "[a-z0-9_]*:.*" "" OUTPUT_VARIABLE tiers)
  list(TRANSFORM tiers PREPEND ${PROJECT_SOURCE_DIR}/src/)
  list(REMOVE_DUPLICATES tiers)
  include_directories(${tiers})
  set(seen "")
  foreach(line IN LISTS lines)
    if(NOT line MATCHES "^([a-z]+/)?([a-z][a-z0-9_]*): *([a-z0-9_ ]*)$")
      message(FATAL_ERROR "${layers_file}: cannot read '${line}': write 'module: earlier modules'")
    endif()
    set(folder src/${CMAKE_MATCH_1}${CMAKE_MATCH_2})
    set(module ${CMAKE_MATCH_2})
    separate_arguments(deps UNIX_COMMAND "${CMAKE_MATCH_3}")
    foreach(dep IN LISTS deps)
      if(NOT dep IN_LIST seen)
        message(FATAL_ERROR "${layers_file}: ${module} names ${dep}, which is not on an earlier line")
      endif()
    endforeach()
    list(APPEND seen ${module})
    set_property(GLOBAL PROPERTY distkv_deps_${module} ${deps})
    if(EXISTS ${PROJECT_SOURCE_DIR}/${folder}/CMakeLists.txt)
      add_subdirectory(${folder})
    else()
      message(WARNING "${folder} is named in layers.txt but has no CMakeLists.txt")
    endif()
  endforeach()
endfunction()

function(distkv_module module)
  cmake_parse_arguments(M "OPTIMISE_TESTS" "UNITS;TEST_UNITS;TEST_SHARDS"
    "LIBS;PUBLIC;UNOPTIMISED;OPTIMISED;EXCEPTIONS;TEST_DEPS" ${ARGN})
  if(M_UNPARSED_ARGUMENTS)
    message(FATAL_ERROR "distkv_module(${module}): unknown argument ${M_UNPARSED_ARGUMENTS}")
  endif()
  get_filename_component(folder ${CMAKE_CURRENT_SOURCE_DIR} NAME)
  if(NOT folder STREQUAL module)
    message(FATAL_ERROR "distkv_module(${module}) stands in folder ${folder}: give both one name")
  endif()
  get_property(deps GLOBAL PROPERTY distkv_deps_${module})
  list(TRANSFORM M_TEST_DEPS PREPEND distkv_ OUTPUT_VARIABLE test_libraries)

  file(GLOB_RECURSE sources CONFIGURE_DEPENDS *.cc)
  file(GLOB_RECURSE headers CONFIGURE_DEPENDS *.h)
  foreach(kind test fuzz bench main)
    set(${kind}_sources ${sources})
    list(FILTER ${kind}_sources INCLUDE REGEX "_${kind}\\.cc$")
    list(FILTER sources EXCLUDE REGEX "_${kind}\\.cc$")
  endforeach()
  distkv_offer_headers(${module} "${headers}" "${M_PUBLIC}")

  if(NOT fuzz_sources)
    add_compile_options(${DISTKV_NOT_FUZZED})
  endif()
  # The module's tests and fuzzers. `ctest -L` finds their runs by the module's name.
  add_custom_target(${module}_checks)
  distkv_library()
  distkv_programs(${module} ${main_sources})
  distkv_fuzzers(${module} ${fuzz_sources})
  if(test_sources)
    distkv_test()
  endif()
  if(DISTKV_PRESET STREQUAL "release")
    distkv_link_test(${module})
    foreach(source IN LISTS bench_sources)
      get_filename_component(name ${source} NAME_WE)
      add_executable(${module}_${name} ${source})
      set_target_properties(${module}_${name} PROPERTIES
        RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bench)
      target_link_libraries(${module}_${name} PRIVATE distkv_${module} ${test_libraries})
      distkv_use_allocator(${module}_${name})
    endforeach()
  endif()
  if(DISTKV_PRESET STREQUAL "lint")
    distkv_headers_alone(${module} ${headers})
  endif()
endfunction()

# Sets `out` to those of `sources` that the further arguments name, each a file or a folder.
function(distkv_select out sources)
  set(selected "")
  foreach(name IN LISTS ARGN)
    cmake_path(ABSOLUTE_PATH name NORMALIZE OUTPUT_VARIABLE path)
    if(NOT EXISTS ${path})
      message(FATAL_ERROR "${CMAKE_CURRENT_SOURCE_DIR}/CMakeLists.txt names ${name}, which is not there")
    endif()
    foreach(source IN LISTS sources)
      cmake_path(IS_PREFIX path ${source} is_inside)
      if(is_inside)
        list(APPEND selected ${source})
      endif()
    endforeach()
  endforeach()
  set(${out} ${selected} PARENT_SCOPE)
endfunction()

# The part of distkv_module that builds the library. Files with the same flags make one object library.
function(distkv_library)
  set(library distkv_${module})
  list(TRANSFORM deps PREPEND distkv_ OUTPUT_VARIABLE libraries)
  add_library(${library} STATIC)
  set_target_properties(${library} PROPERTIES LINKER_LANGUAGE CXX)
  target_link_libraries(${library} PUBLIC distkv_flags ${libraries} ${M_LIBS})

  distkv_select(slow "${sources}" ${M_UNOPTIMISED})
  distkv_select(fast "${sources}" ${M_OPTIMISED})
  distkv_select(throwing "${sources}" ${M_EXCEPTIONS})
  set(parts "")
  foreach(source IN LISTS sources)
    set(part optimised)
    if(source IN_LIST slow AND NOT source IN_LIST fast)
      set(part unoptimised)
    endif()
    if(source IN_LIST throwing)
      string(APPEND part _throwing)
    endif()
    list(APPEND parts ${part})
    list(APPEND sources_${part} ${source})
  endforeach()
  list(REMOVE_DUPLICATES parts)

  foreach(part IN LISTS parts)
    set(target ${module}_${part})
    add_library(${target} OBJECT)
    target_link_libraries(${target} PRIVATE distkv_flags ${libraries} ${M_LIBS})
    target_sources(${library} PRIVATE $<TARGET_OBJECTS:${target}>)
    set(units 1)
    if(part STREQUAL "optimised" AND M_UNITS)
      set(units ${M_UNITS})
    endif()
    distkv_units(${target} ${module} ${units} ${sources_${part}})
    distkv_compile_as(${target} ${part} ${module} ${deps})
    if(part MATCHES "^optimised")
      # Of all copies of an inline function, the linker keeps the first. Link options stand before
      # everything else, so no unoptimised copy can replace one that optimised code calls.
      target_link_options(${library} INTERFACE $<TARGET_OBJECTS:${target}>)
    else()
      set_property(GLOBAL APPEND PROPERTY distkv_unoptimised_${module} $<TARGET_OBJECTS:${target}>)
    endif()
  endforeach()
endfunction()

# The part of distkv_module that builds the tests. They are one program and one ctest, or one for each
# shard; the counts come from the JSON that gtest writes. One process per case was rejected: a sanitizer
# start-up each costs more than the case.
function(distkv_test)
  set(target ${module}_test)
  add_executable(${target})
  # Building the program or a benchmark does not build the tests.
  set_target_properties(${target} PROPERTIES EXCLUDE_FROM_ALL ON)
  add_dependencies(all_tests ${target})
  add_dependencies(${module}_checks ${target})
  target_link_libraries(${target} PRIVATE distkv_${module} ${test_libraries} GTest::gtest_main)
  target_compile_options(${target} PRIVATE ${DISTKV_NOT_FUZZED})
  distkv_use_allocator(${target})
  if(NOT M_TEST_UNITS)
    set(M_TEST_UNITS 1)
  endif()
  distkv_units(${target} ${target} ${M_TEST_UNITS} ${test_sources})
  set(way unoptimised_test)
  if(M_OPTIMISE_TESTS)
    set(way optimised_test)
  endif()
  if(M_EXCEPTIONS STREQUAL ".")
    string(APPEND way _throwing)
  endif()
  distkv_compile_as(${target} ${way} ${module} ${deps} ${M_TEST_DEPS})
  # Relative, so that a test also runs by hand from the top of the tree, wherever that was built.
  file(RELATIVE_PATH folder ${PROJECT_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR})
  target_compile_definitions(${target} PRIVATE DISTKV_TESTDATA="${folder}/testdata")
  distkv_add_shards(${target} ${M_TEST_SHARDS})
endfunction()

function(distkv_add_shards program)
  # Higher modules have longer tests. They start first, so that no core idles at the end.
  get_property(floor GLOBAL PROPERTY distkv_tests)
  math(EXPR floor "${floor} + 1")
  set_property(GLOBAL PROPERTY distkv_tests ${floor})
  set(shards 1)
  if(ARGN)
    set(shards ${ARGN})
  endif()
  foreach(shard RANGE 1 ${shards})
    set(name ${program})
    if(shards GREATER 1)
      string(APPEND name _${shard})
    endif()
    math(EXPR index "${shard} - 1")
    set(environment GTEST_TOTAL_SHARDS=${shards} GTEST_SHARD_INDEX=${index}
      GTEST_OUTPUT=json:${CMAKE_BINARY_DIR}/test-results/${name}.json)
    if(DISTKV_SANITIZE)
      # Long simulations are twenty times slower with sanitizers. The other tests cover enough.
      list(APPEND environment "GTEST_FILTER=-*Long.*")
    endif()
    add_test(NAME ${name} COMMAND ${program} WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
    set_tests_properties(${name} PROPERTIES
      LABELS ${module} TIMEOUT 900 COST ${floor} ENVIRONMENT "${environment}")
  endforeach()
endfunction()

# Checks that every symbol resolves from the declared modules and LIBS. A static library brings its
# own dependencies along, so tools/lint/symbols.py checks that only *direct* ones are used.
function(distkv_link_test module)
  # The library brings all its optimised objects. Of the others, the linker would take only those in use.
  get_property(unoptimised GLOBAL PROPERTY distkv_unoptimised_${module})
  add_executable(${module}_linktest ${PROJECT_SOURCE_DIR}/cmake/empty_main.cc ${unoptimised})
  target_link_libraries(${module}_linktest PRIVATE distkv_${module})
  target_link_options(${module}_linktest PRIVATE -Wl,--strip-all)
  set_target_properties(${module}_linktest PROPERTIES
    RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/linktest)
  add_test(NAME ${module}_linktest COMMAND ${module}_linktest)
endfunction()

function(distkv_programs module)
  foreach(source IN LISTS ARGN)
    get_filename_component(name ${source} NAME_WE)
    string(REGEX REPLACE "_main$" "" name ${name})
    add_executable(${name} ${source})
    target_link_libraries(${name} PRIVATE distkv_${module})
    distkv_use_allocator(${name})
    # Other presets must never overwrite the program that users run.
    if(DISTKV_PRESET STREQUAL "release" AND name STREQUAL "distkv")
      add_custom_command(TARGET ${name} POST_BUILD VERBATIM
        COMMAND ${CMAKE_COMMAND} -E create_hardlink $<TARGET_FILE:${name}>
                ${PROJECT_SOURCE_DIR}/build/${name})
    endif()
  endforeach()
endfunction()

# Replaces malloc in programs, benchmarks and tests. Sanitizers need their own allocator.
function(distkv_use_allocator target)
  if(NOT DISTKV_SANITIZE)
    target_link_libraries(${target} PRIVATE distkv_allocator)
  endif()
endfunction()

function(distkv_fuzzers module)
  if(NOT DISTKV_FUZZ)
    return()
  endif()
  foreach(source IN LISTS ARGN)
    get_filename_component(stem ${source} NAME_WE)
    string(REGEX REPLACE "_fuzz$" "" name ${stem})
    add_executable(${module}_${stem} ${source})
    target_link_libraries(${module}_${stem} PRIVATE distkv_${module})
    target_link_options(${module}_${stem} PRIVATE -fsanitize=fuzzer)
    set_target_properties(${module}_${stem} PROPERTIES
      RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/fuzz/${module} OUTPUT_NAME ${name})
    # Every input that fuzzing once found is replayed as a test, and so is the empty input.
    set(corpus ${CMAKE_CURRENT_SOURCE_DIR}/testdata/fuzz/${name})
    if(NOT EXISTS ${corpus})
      set(corpus "")
    endif()
    add_test(NAME ${module}_${name}_replay COMMAND ${module}_${stem} -runs=0 ${corpus})
    set_tests_properties(${module}_${name}_replay PROPERTIES LABELS ${module})
    add_dependencies(${module}_checks ${module}_${stem})
  endforeach()
endfunction()

# Checks that headers compile alone, by generating a source file for each header that has none.
function(distkv_headers_alone module)
  set(generated "")
  foreach(header IN LISTS ARGN)
    string(REGEX REPLACE "\\.h$" ".cc" own ${header})
    file(RELATIVE_PATH name ${CMAKE_CURRENT_SOURCE_DIR} ${header})
    set(file ${CMAKE_CURRENT_BINARY_DIR}/alone/${name}.cc)
    if(NOT EXISTS ${own})
      file(CONFIGURE OUTPUT ${file} CONTENT "#include \"${module}/${name}\"\n")
      list(APPEND generated ${file})
    endif()
  endforeach()
  if(generated)
    add_library(${module}_headers_alone OBJECT ${generated})
    target_link_libraries(${module}_headers_alone PRIVATE distkv_${module})
  endif()
endfunction()
