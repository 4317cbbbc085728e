# Everything our own targets are compiled with. Third-party headers live in system folders, so the
# warnings below judge only our code.
add_library(distkv_flags INTERFACE)
target_compile_options(distkv_flags INTERFACE
  -Wall -Wextra -Wpedantic -Werror
  -Wshadow -Wnon-virtual-dtor -Woverloaded-virtual -Wold-style-cast -Wcast-align -Wextra-semi
  -Wconversion -Wno-sign-conversion -Wimplicit-fallthrough -Wnull-dereference -Wunused
  -Wdouble-promotion -Wformat=2
  # Options structs are filled by name; what is left out has its default.
  -Wno-missing-designated-field-initializers
  # Debuggers and profilers must find the callers in release builds too.
  -fno-omit-frame-pointer
  # The same seed gives the same hash on every machine: never fuse a multiply with an add.
  -ffp-contract=off
  # Without this, ccache never recognises a precompiled header again.
  "SHELL:-Xclang -fno-pch-timestamp"
  # Keep the build machine's paths out of binaries: a failed CHECK says src/consensus/raft/log.cc.
  -ffile-prefix-map=${PROJECT_SOURCE_DIR}/=)
# A later compiler has warnings that we have not seen. They must not stop a user's build.
if(NOT CMAKE_CXX_COMPILER_VERSION MATCHES "^19\\.")
  target_compile_options(distkv_flags INTERFACE -Wno-error)
endif()
find_program(DISTKV_LLD NAMES ld.lld-19 ld.lld REQUIRED)
target_link_options(distkv_flags INTERFACE --ld-path=${DISTKV_LLD})

add_library(distkv_allocator OBJECT EXCLUDE_FROM_ALL ${PROJECT_SOURCE_DIR}/cmake/allocator.cc)
target_link_libraries(distkv_allocator PUBLIC distkv_flags -Wl,--no-as-needed mimalloc)

if(DISTKV_MUTANTS)
  target_compile_definitions(distkv_flags INTERFACE DISTKV_MUTANTS=1)
endif()
if(DISTKV_SANITIZE)
  set(sanitize -fsanitize=${DISTKV_SANITIZE})
  if(DISTKV_SANITIZE MATCHES "undefined")
    list(APPEND sanitize -fno-sanitize-recover=all
      # These take a third of the build time. ASan, -Wcast-align and the rules find the same bugs.
      -fno-sanitize=null,alignment,object-size,vptr,pointer-overflow)
  endif()
  if(DISTKV_SANITIZE MATCHES "address")
    # Each access is checked by a call. Inline checks cost more time to compile than they save.
    target_compile_options(distkv_flags INTERFACE
      "SHELL:-mllvm -asan-instrumentation-with-call-threshold=0")
  endif()
  target_compile_options(distkv_flags INTERFACE ${sanitize})
  target_link_options(distkv_flags INTERFACE ${sanitize})
endif()
if(DISTKV_FUZZ)
  # Fuzzers share this build, because one of their own would cost more.
  target_compile_options(distkv_flags INTERFACE -fsanitize=fuzzer-no-link)
  # Tests, and modules without a fuzzer, are spared the call before each comparison.
  set(DISTKV_NOT_FUZZED
    -fno-sanitize-coverage=inline-8bit-counters,pc-table,trace-cmp,stack-depth,indirect-calls)
endif()
if(DISTKV_COVERAGE)
  set(coverage -fprofile-instr-generate -fcoverage-mapping)
  target_compile_options(distkv_flags INTERFACE ${coverage})
  target_link_options(distkv_flags INTERFACE ${coverage})
endif()
