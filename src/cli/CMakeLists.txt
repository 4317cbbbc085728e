# The verbs only parse, call and print. The optimised files run inside a node that serves.
distkv_module(cli TEST_DEPS metrics
  UNOPTIMISED . OPTIMISED dev/faults.cc server/clock_bound.cc
  EXCEPTIONS command_line.cc completion.cc options.cc physics/budget_file.cc scenario/file.cc
  LIBS Boost::json CLI11::CLI11 tomlplusplus::tomlplusplus Threads::Threads edit)

# Tests that start processes start the program that users run.
if(TARGET cli_test)
  add_dependencies(cli_test distkv)
  target_compile_definitions(cli_test PRIVATE DISTKV_PROGRAM="$<TARGET_FILE:distkv>")
endif()
