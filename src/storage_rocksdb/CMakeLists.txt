# The static library: docs/decisions/0005-rocksdb-settings.md has what it gains. The rest is what it
# was built with, all of it dependencies of librocksdb-dev.
find_library(ROCKSDB_STATIC librocksdb.a REQUIRED)
distkv_module(storage_rocksdb OPTIMISE_TESTS
  LIBS ${ROCKSDB_STATIC} snappy bz2 z lz4 zstd Threads::Threads ${CMAKE_DL_LIBS}
  TEST_DEPS sim storage_late os)
if(TARGET storage_rocksdb_test)
  target_sources(storage_rocksdb_test PRIVATE ${PROJECT_SOURCE_DIR}/src/storage/engine_conformance_test.cc
    ${PROJECT_SOURCE_DIR}/src/storage/engine_ledger_test.cc
    ${PROJECT_SOURCE_DIR}/src/storage/versions_plan_test.cc
    ${PROJECT_SOURCE_DIR}/src/storage/versions_model_test.cc)
endif()
