distkv_module(memory_engine OPTIMISE_TESTS TEST_DEPS sim write_buffer PUBLIC memory_engine.h)
if(TARGET memory_engine_test)
  target_sources(memory_engine_test PRIVATE ${PROJECT_SOURCE_DIR}/src/store/storage/engine_conformance_test.cc
    ${PROJECT_SOURCE_DIR}/src/store/storage/engine_ledger_test.cc
    ${PROJECT_SOURCE_DIR}/src/store/storage/versions_plan_test.cc
    ${PROJECT_SOURCE_DIR}/src/store/storage/versions_model_test.cc)
endif()
