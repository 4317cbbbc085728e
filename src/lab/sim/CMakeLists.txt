distkv_module(sim OPTIMISE_TESTS LIBS xxhash PUBLIC planet.h report.h trace.h weather.h)
if(TARGET sim_test)
  target_sources(sim_test PRIVATE ${PROJECT_SOURCE_DIR}/src/ground/world/stream_conformance_test.cc
    ${PROJECT_SOURCE_DIR}/src/ground/world/stream_conversation_test.cc)
endif()
