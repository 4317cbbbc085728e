distkv_module(cli TEST_DEPS metrics
  LIBS Boost::json CLI11::CLI11 tomlplusplus::tomlplusplus Threads::Threads edit)

# Tests that start processes start the program that users run.
if(TARGET cli_test)
  add_dependencies(cli_test distkv)
  target_compile_definitions(cli_test PRIVATE DISTKV_PROGRAM="$<TARGET_FILE:distkv>")
endif()
