# The static library: docs/decisions/0005-rocksdb-settings.md has what it gains. The rest is what it
# was built with, all of it dependencies of librocksdb-dev.
find_library(ROCKSDB_STATIC NAMES librocksdb.a rocksdb REQUIRED)
distkv_module(rocks_engine EXCEPTIONS . OPTIMISE_TESTS TEST_SHARDS 3
  LIBS ${ROCKSDB_STATIC} snappy bz2 z lz4 zstd Threads::Threads ${CMAKE_DL_LIBS}
  TEST_DEPS sim write_buffer os
  PUBLIC rocks_engine.h)
if(TARGET rocks_engine_test)
  target_sources(rocks_engine_test PRIVATE ${PROJECT_SOURCE_DIR}/src/store/storage/engine_conformance_test.cc
    ${PROJECT_SOURCE_DIR}/src/store/storage/engine_ledger_test.cc
    ${PROJECT_SOURCE_DIR}/src/store/storage/versions_plan_test.cc
    ${PROJECT_SOURCE_DIR}/src/store/storage/versions_model_test.cc)
endif()
