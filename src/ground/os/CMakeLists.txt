distkv_module(os LIBS OpenSSL::SSL OpenSSL::Crypto Threads::Threads
  PUBLIC child.h clock_sources.h endpoint.h fd.h node.h worker.h tls/certificates.h tls/tls.h)
if(TARGET os_test)
  target_sources(os_test PRIVATE ${PROJECT_SOURCE_DIR}/src/ground/world/stream_conformance_test.cc
    ${PROJECT_SOURCE_DIR}/src/ground/world/stream_conversation_test.cc)
endif()
