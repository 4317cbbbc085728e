# One line of src/layers.txt = one folder, with its subfolders = one module = one static library `distkv_<module>`.
#
#   distkv_module(geo LIBS GeographicLib::GeographicLib TEST_DEPS sim)
#
# src/layers.txt names the modules that it links. The end of a file's name decides its role:
#   x_test.cc   part of <module>_test          x_fuzz.cc  fuzz/<module>/x (libFuzzer)
#   x_bench.cc  bench/<module>_x_bench         x_main.cc  the program x
#   other .cc   the library
# PUBLIC names the headers that other modules may include; tools/lint/tidy.py checks that.
# TEST_DEPS names modules that only tests and benchmarks may use. TEST_SHARDS splits tests that take
# minutes into that many processes, so that all cores stay busy until the end. Test code is not
# optimised, which makes it compile three times as fast. OPTIMISE_TESTS is for the few modules whose
# tests spend their time in test code.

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
  cmake_parse_arguments(M "OPTIMISE_TESTS" "TEST_SHARDS" "LIBS;PUBLIC;TEST_DEPS" ${ARGN})
  if(M_UNPARSED_ARGUMENTS)
    message(FATAL_ERROR "distkv_module(${module}): unknown argument ${M_UNPARSED_ARGUMENTS}")
  endif()
  get_filename_component(folder ${CMAKE_CURRENT_SOURCE_DIR} NAME)
  if(NOT folder STREQUAL module)
    message(FATAL_ERROR "distkv_module(${module}) stands in folder ${folder}: give both one name")
  endif()
  get_property(deps GLOBAL PROPERTY distkv_deps_${module})
  list(TRANSFORM deps PREPEND distkv_ OUTPUT_VARIABLE libraries)
  list(TRANSFORM M_TEST_DEPS PREPEND distkv_ OUTPUT_VARIABLE test_libraries)
  list(TRANSFORM test_libraries APPEND _planted OUTPUT_VARIABLE planted_test_libraries)

  file(GLOB_RECURSE sources CONFIGURE_DEPENDS *.cc)
  file(GLOB_RECURSE headers CONFIGURE_DEPENDS *.h)
  foreach(kind test fuzz bench main)
    set(${kind}_sources ${sources})
    list(FILTER ${kind}_sources INCLUDE REGEX "_${kind}\\.cc$")
    list(FILTER sources EXCLUDE REGEX "_${kind}\\.cc$")
  endforeach()

  if(NOT fuzz_sources)
    add_compile_options(${DISTKV_NOT_FUZZED})
  endif()
  set(library distkv_${module})
  distkv_library(${module} SOURCES ${sources} LIBS ${libraries} EXTERN ${M_LIBS})
  if(sources)
    distkv_link_test(${module})
  endif()

  distkv_programs(${module} ${main_sources})
  distkv_fuzzers(${module} ${fuzz_sources})
  if(test_sources)
    distkv_test(${module} SHARDS ${M_TEST_SHARDS} SOURCES ${test_sources} LIBS ${planted_test_libraries})
    if(M_OPTIMISE_TESTS)
      distkv_precompiled(${module}_test test)
    else()
      distkv_unoptimised(${module}_test ${library} ${libraries} ${test_libraries})
    endif()
  endif()
  if(DISTKV_PRESET STREQUAL "release")
    foreach(source IN LISTS bench_sources)
      get_filename_component(name ${source} NAME_WE)
      add_executable(${module}_${name} ${source})
      set_target_properties(${module}_${name} PROPERTIES
        RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bench)
      target_link_libraries(${module}_${name} PRIVATE ${library} ${test_libraries})
      distkv_use_allocator(${module}_${name})
    endforeach()
  endif()
  if(DISTKV_PRESET STREQUAL "lint")
    distkv_headers_alone(${module} ${headers})
  endif()
endfunction()

# Builds the module's library, and `distkv_<module>_planted` for tests, which has the planted bugs
# (base/mutant.h). Files without planted bugs are compiled once, for both.
function(distkv_library module)
  cmake_parse_arguments(L "" "" "SOURCES;LIBS;EXTERN" ${ARGN})
  set(planting "")
  set(others ${L_SOURCES})
  if(DISTKV_MUTANTS)
    foreach(source IN LISTS L_SOURCES)
      file(STRINGS ${source} found REGEX "MUTANT" LIMIT_COUNT 1)
      if(found)
        list(APPEND planting ${source})
        list(REMOVE_ITEM others ${source})
      endif()
    endforeach()
  endif()

  set(objects "")
  if(DISTKV_MUTANTS AND others)
    distkv_compiled(distkv_${module}_unplanted OBJECT "${others}" "${L_LIBS}" "${L_EXTERN}")
    set(objects $<TARGET_OBJECTS:distkv_${module}_unplanted>)
    set(others "")
  endif()
  distkv_compiled(distkv_${module} STATIC "${planting};${others};${objects}" "${L_LIBS}" "${L_EXTERN}")
  if(NOT DISTKV_MUTANTS)
    add_library(distkv_${module}_planted ALIAS distkv_${module})
    return()
  endif()
  list(TRANSFORM L_LIBS APPEND _planted)
  distkv_compiled(distkv_${module}_planted STATIC "${planting};${objects}" "${L_LIBS}" "${L_EXTERN}")
  if(L_SOURCES)
    target_compile_definitions(distkv_${module}_planted PUBLIC DISTKV_MUTANTS=1)
    set_target_properties(distkv_${module}_planted PROPERTIES
      EXCLUDE_FROM_ALL ON ARCHIVE_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/lib/planted)
  endif()
endfunction()

# Adds one of our libraries. A module that has only headers gets an interface library.
function(distkv_compiled target kind sources libraries extern)
  list(REMOVE_ITEM sources "")
  if(NOT sources)
    add_library(${target} INTERFACE)
    target_link_libraries(${target} INTERFACE distkv_flags ${libraries} ${extern})
    return()
  endif()
  add_library(${target} ${kind} ${sources})
  target_link_libraries(${target} PUBLIC distkv_flags ${libraries} ${extern})
  set_target_properties(${target} PROPERTIES LINKER_LANGUAGE CXX)  # Also if it has only objects.
  target_compile_options(${target} PRIVATE ${DISTKV_PROFILE_FLAGS})
  distkv_precompiled(${target} std)
  list(FILTER sources EXCLUDE REGEX "TARGET_OBJECTS")
  if(sources)
    distkv_together(${target} ${sources})
  endif()
endfunction()

# Compiles up to 16 files as one translation unit, which cuts a clean build to a third.
# Only `./dev tidy` checks that a file also compiles alone, and only for touched files.
function(distkv_together target)
  if(DISTKV_PRESET STREQUAL "lint")
    return()
  endif()
  # The groups depend on the names that the files declare.
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS
    ${PROJECT_SOURCE_DIR}/tools/lint/together.py ${ARGN})
  execute_process(COMMAND ${PROJECT_SOURCE_DIR}/tools/lint/together.py 16 ${ARGN}
    OUTPUT_VARIABLE groups OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
  string(REPLACE "\n" ";" groups "${groups}")
  set(number 0)
  foreach(group IN LISTS groups)
    math(EXPR number "${number} + 1")
    separate_arguments(group UNIX_COMMAND "${group}")
    set_source_files_properties(${group} PROPERTIES UNITY_GROUP ${number})
  endforeach()
  set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_MODE GROUP)
endfunction()

# All tests of a module are one program and one ctest, or one for each shard; the counts come from the
# JSON that gtest writes. One process per case was rejected: a sanitizer start-up each costs more than
# the case.
function(distkv_test module)
  cmake_parse_arguments(T "" "SHARDS" "SOURCES;LIBS" ${ARGN})
  add_executable(${module}_test ${T_SOURCES})
  if(DISTKV_PRESET STREQUAL "release")
    # Building the program or a benchmark does not build the tests.
    set_target_properties(${module}_test PROPERTIES EXCLUDE_FROM_ALL ON)
    add_dependencies(all_tests ${module}_test)
  endif()
  target_link_libraries(${module}_test PRIVATE distkv_${module}_planted ${T_LIBS} GTest::gtest_main)
  target_compile_options(${module}_test PRIVATE ${DISTKV_NOT_FUZZED})
  distkv_use_allocator(${module}_test)
  distkv_together(${module}_test ${T_SOURCES})
  # Relative, so that a test also runs by hand from the top of the tree, wherever that was built.
  file(RELATIVE_PATH folder ${PROJECT_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR})
  target_compile_definitions(${module}_test PRIVATE DISTKV_TESTDATA="${folder}/testdata")
  # Higher modules have longer tests. They start first, so that no core idles at the end.
  get_property(floor GLOBAL PROPERTY distkv_tests)
  math(EXPR floor "${floor} + 1")
  set_property(GLOBAL PROPERTY distkv_tests ${floor})
  if(NOT T_SHARDS)
    set(T_SHARDS 1)
  endif()
  foreach(shard RANGE 1 ${T_SHARDS})
    set(name ${module}_test)
    if(T_SHARDS GREATER 1)
      string(APPEND name _${shard})
    endif()
    math(EXPR index "${shard} - 1")
    set(environment GTEST_TOTAL_SHARDS=${T_SHARDS} GTEST_SHARD_INDEX=${index}
      GTEST_OUTPUT=json:${CMAKE_BINARY_DIR}/test-results/${name}.json)
    if(DISTKV_SANITIZE)
      # Long simulations are twenty times slower with sanitizers. The other tests cover enough.
      list(APPEND environment "GTEST_FILTER=-*Long.*")
    endif()
    add_test(NAME ${name} COMMAND ${module}_test WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
    set_tests_properties(${name} PROPERTIES
      TIMEOUT 900 COST ${floor} ENVIRONMENT "${environment}")
  endforeach()
endfunction()

# The linker takes the first copy of an inline function. So the optimised libraries come before the
# test's own objects, and keep their speed.
function(distkv_unoptimised test)
  target_compile_options(${test} PRIVATE -O0)
  distkv_precompiled(${test} test_unoptimised)
  foreach(library IN LISTS ARGN)
    target_link_options(${test} PRIVATE
      -Wl,--whole-archive,$<TARGET_FILE:${library}_planted>,--no-whole-archive)
  endforeach()
endfunction()

# Lets a target use a precompiled header (std, test, test_unoptimised), built once per preset.
function(distkv_precompiled target kind)
  if(DISTKV_PRESET STREQUAL "lint")
    return()  # so that each file shows that it includes what it uses
  endif()
  set(pch distkv_pch_${kind})
  if(NOT TARGET ${pch})
    add_library(${pch} OBJECT ${PROJECT_SOURCE_DIR}/cmake/pch.cc)
    target_link_libraries(${pch} PRIVATE distkv_flags fmt::fmt)
    set(header std)
    if(kind MATCHES "unoptimised")
      target_compile_options(${pch} PRIVATE -O0)
    endif()
    if(kind MATCHES "^test")
      set(header test)
      target_link_libraries(${pch} PRIVATE GTest::gtest)
    endif()
    target_precompile_headers(${pch} PRIVATE ${PROJECT_SOURCE_DIR}/cmake/pch_${header}.h)
  endif()
  target_precompile_headers(${target} REUSE_FROM ${pch})
endfunction()

# Checks that every symbol resolves from the declared modules and LIBS. A static library brings its
# own dependencies along, so tools/lint/symbols.py checks that only *direct* ones are used.
function(distkv_link_test module)
  if(NOT DISTKV_PRESET STREQUAL "release")
    return()
  endif()
  add_executable(${module}_linktest ${PROJECT_SOURCE_DIR}/cmake/empty_main.cc)
  target_link_libraries(${module}_linktest PRIVATE
    "$<LINK_LIBRARY:WHOLE_ARCHIVE,distkv_${module}>")
  set_target_properties(${module}_linktest PROPERTIES
    RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/linktest)
  add_test(NAME ${module}_linktest COMMAND ${module}_linktest)
  add_test(NAME ${module}_symbols
    COMMAND ${PROJECT_SOURCE_DIR}/tools/lint/symbols.py ${module} ${CMAKE_ARCHIVE_OUTPUT_DIRECTORY})
endfunction()

function(distkv_programs module)
  foreach(source IN LISTS ARGN)
    get_filename_component(name ${source} NAME_WE)
    string(REGEX REPLACE "_main$" "" name ${name})
    distkv_program(${name} ${source} distkv_${module})
    if(DISTKV_MUTANTS)
      # To watch a planted bug at work: DISTKV_MUTANT=its_name build/release/bin/planted/distkv ...
      distkv_program(${name}_planted ${source} distkv_${module}_planted)
      set_target_properties(${name}_planted PROPERTIES EXCLUDE_FROM_ALL ON
        RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin/planted OUTPUT_NAME ${name})
    endif()
    # Other presets must never overwrite the program that users run.
    if(DISTKV_PRESET STREQUAL "release" AND name STREQUAL "distkv")
      add_custom_command(TARGET ${name} POST_BUILD VERBATIM
        COMMAND ${CMAKE_COMMAND} -E create_hardlink $<TARGET_FILE:${name}>
                ${PROJECT_SOURCE_DIR}/build/${name})
    endif()
  endforeach()
endfunction()

function(distkv_program target source library)
  add_executable(${target} ${source})
  target_link_libraries(${target} PRIVATE ${library})
  distkv_use_allocator(${target})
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
