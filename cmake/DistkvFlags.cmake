# Everything our own targets are compiled with. Third-party headers live in system folders, so the
# warnings below judge only our code.
add_library(distkv_flags INTERFACE)
target_compile_options(distkv_flags INTERFACE
  -Wall -Wextra -Wpedantic -Werror
  -Wnon-virtual-dtor -Woverloaded-virtual -Wcast-align -Wextra-semi
  -Wconversion -Wno-sign-conversion -Wimplicit-fallthrough -Wunused
  -Wdouble-promotion -Wformat=2
  # Options structs are filled by name; what is left out has its default.
  -Wno-missing-field-initializers
  # Debuggers and profilers must find the callers in release builds too.
  -fno-omit-frame-pointer
  # The same seed gives the same hash on every machine: never fuse a multiply with an add.
  -ffp-contract=off
  # Keep the build machine's paths out of binaries: a failed CHECK says src/consensus/raft/log.cc.
  -ffile-prefix-map=${PROJECT_SOURCE_DIR}/=)
# GCC takes a precompiled header only if the macros of these libraries are the same wherever it is used.
target_link_libraries(distkv_flags INTERFACE $<COMPILE_ONLY:Boost::json> $<COMPILE_ONLY:fmt::fmt>)

if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  target_compile_options(distkv_flags INTERFACE
    # The frame of each coroutine has this warning, if one of its locals is private to the file.
    -Wno-subobject-linkage
    # Nested braces in a co_await share one empty std::allocator, which GCC then reports.
    -Wno-dangling-pointer
    # These point into std::variant and std::string, and come and go with what the profile inlines.
    -Wno-maybe-uninitialized -Wno-restrict
    # GCC spends a twentieth of its time on collecting garbage. With this it begins later, and makes the same code.
    --param=ggc-min-heapsize=524288
    # Without this, ccache cannot keep what is compiled with a precompiled header.
    -fpch-preprocess -pipe)
else()
  # Clang would take the system's C++ library, which may be older than that of the GCC on the PATH.
  execute_process(COMMAND g++ -print-libgcc-file-name OUTPUT_VARIABLE libgcc COMMAND_ERROR_IS_FATAL ANY)
  cmake_path(GET libgcc PARENT_PATH gcc_folder)
  target_compile_options(distkv_flags INTERFACE --gcc-install-dir=${gcc_folder}
    # GCC gives these for harmless code too: the macros of OpenSSL, and the parameters of constructors.
    -Wshadow -Wold-style-cast -Wnull-dereference
    -Wno-c2y-extensions  # __COUNTER__
    # Without this, ccache never recognises a precompiled header again.
    "SHELL:-Xclang -fno-pch-timestamp")
  target_link_options(distkv_flags INTERFACE --gcc-install-dir=${gcc_folder} LINKER:-rpath,${gcc_folder})
endif()
# A later compiler has warnings that we have not seen. They must not stop a user's build.
if(NOT CMAKE_CXX_COMPILER_VERSION MATCHES "^${oldest_${CMAKE_CXX_COMPILER_ID}}\\.")
  target_compile_options(distkv_flags INTERFACE -Wno-error)
endif()

# A node parses what strangers send, so a flaw in that code should end the process, not hand it over.
# The sanitizers check more than these flags do, and cannot see into fortified calls.
if(NOT DISTKV_SANITIZE)
  target_compile_options(distkv_flags INTERFACE
    # Guards each function that has a buffer larger than the one inside std::string. With "strong",
    # nearly all are guarded, and a GET takes 6 % more instructions.
    -fstack-protector --param=ssp-buffer-size=17
    -fstack-clash-protection -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=3)
endif()
target_link_options(distkv_flags INTERFACE LINKER:-z,relro,-z,now,-z,noexecstack)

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
