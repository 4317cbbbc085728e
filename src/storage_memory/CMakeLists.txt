distkv_module(storage_memory OPTIMISE_TESTS TEST_DEPS sim storage_late)
if(TARGET storage_memory_test)
  target_sources(storage_memory_test PRIVATE ${PROJECT_SOURCE_DIR}/src/storage/engine_conformance_test.cc
    ${PROJECT_SOURCE_DIR}/src/storage/engine_ledger_test.cc
    ${PROJECT_SOURCE_DIR}/src/storage/versions_plan_test.cc
    ${PROJECT_SOURCE_DIR}/src/storage/versions_model_test.cc)
endif()
