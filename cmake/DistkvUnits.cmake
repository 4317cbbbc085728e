# How source files reach the compiler. Most of the time that a small file takes goes into its headers,
# so the files of a module are compiled together, and the headers of lower tiers are precompiled.
# The preset `lint` does neither: there each file must show that it includes what it uses.

# Divides the files, in their order, into `count` translation units of the target.
#
# All units are called `<name>.cc`, each in a folder of its own. The compiler's profile knows a private
# function by the name of its unit, and so still finds it after its file has moved to the next one.
function(distkv_units target name count)
  if(DISTKV_PRESET STREQUAL "lint")
    target_sources(${target} PRIVATE ${ARGN})
    return()
  endif()
  list(LENGTH ARGN files)
  set(index 0)
  foreach(source IN LISTS ARGN)
    math(EXPR unit "${index} * ${count} / ${files} + 1")
    math(EXPR index "${index} + 1")
    string(APPEND text_${unit} "#include \"${source}\"\n")
  endforeach()
  foreach(unit RANGE 1 ${count})
    set(file ${CMAKE_CURRENT_BINARY_DIR}/${target}.${unit}/${name}.cc)
    file(CONFIGURE OUTPUT ${file} CONTENT "${text_${unit}}")
    target_sources(${target} PRIVATE ${file})
  endforeach()
endfunction()

# The precompiled headers, each named after its highest module. It holds the public headers of that
# module and of all that it may include. Code gets the last one whose module it may include, or is part of.
# More of them would save less than they cost.
set(DISTKV_PRECOMPILED world commands partition admin)

# Remembers which headers of a module may be precompiled: the public ones, or all if it names none.
function(distkv_offer_headers module all public)
  if(NOT public)
    list(FILTER all EXCLUDE REGEX "_test\\.h$")
    string(REPLACE "${CMAKE_CURRENT_SOURCE_DIR}/" "" public "${all}")
  endif()
  list(TRANSFORM public REPLACE ".+" "#include \"${module}/\\0\"")
  set_property(GLOBAL PROPERTY distkv_includes_${module} ${public})
endfunction()

# Gives the target the flags of a way to compile, and a precompiled header that has the same. A way is
# `optimised` or `unoptimised`, perhaps with `_test` or `_throwing`. The further arguments are the
# modules that the target may include.
function(distkv_compile_as target way)
  set(flags "")
  if(way MATCHES "^unoptimised")
    list(APPEND flags -O0)
  endif()
  if(NOT way MATCHES "throwing")
    list(APPEND flags -fno-exceptions)
  endif()
  # The precompiled header needs these too: GCC silently takes its options of optimisation from there.
  if(way MATCHES "^optimised" AND NOT way MATCHES "test")
    list(APPEND flags ${DISTKV_PROFILE_FLAGS})
  endif()
  target_compile_options(${target} PRIVATE ${flags})
  if(DISTKV_PRESET STREQUAL "lint" OR way MATCHES "throwing")
    return()  # The few units with exceptions would not repay a precompiled header of their own.
  endif()

  set(top std)
  foreach(module IN LISTS DISTKV_PRECOMPILED)
    if(module IN_LIST ARGN)
      set(top ${module})
    endif()
  endforeach()
  set(pch pch_${top}_${way})
  if(NOT TARGET ${pch})
    add_library(${pch} OBJECT EXCLUDE_FROM_ALL ${PROJECT_SOURCE_DIR}/cmake/pch.cc)
    target_link_libraries(${pch} PRIVATE distkv_flags fmt::fmt)
    target_compile_options(${pch} PRIVATE ${flags})
    set_property(TARGET ${pch} PROPERTY CXX_COMPILER_LAUNCHER
      ${PROJECT_SOURCE_DIR}/cmake/precompile.sh ${CMAKE_CXX_COMPILER_LAUNCHER})
    target_precompile_headers(${pch} PRIVATE ${CMAKE_BINARY_DIR}/pch/${top}.h)
    if(way MATCHES "test")
      target_link_libraries(${pch} PRIVATE GTest::gtest)
      target_precompile_headers(${pch} PRIVATE <gtest/gtest.h>)
    endif()
  endif()
  target_precompile_headers(${target} REUSE_FROM ${pch})
endfunction()

# Writes the headers that are precompiled, once all modules have offered theirs.
function(distkv_write_precompiled)
  set(std "#include \"${PROJECT_SOURCE_DIR}/cmake/pch_std.h\"")
  file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/pch/std.h CONTENT "${std}\n")
  foreach(top IN LISTS DISTKV_PRECOMPILED)
    get_property(deps GLOBAL PROPERTY distkv_deps_${top})
    set(lines ${std})
    foreach(module IN LISTS deps top)
      get_property(includes GLOBAL PROPERTY distkv_includes_${module})
      list(APPEND lines ${includes})
    endforeach()
    list(JOIN lines "\n" text)
    file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/pch/${top}.h CONTENT "${text}\n")
  endforeach()
endfunction()
