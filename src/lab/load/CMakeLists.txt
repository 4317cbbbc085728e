# Static, so that a server needs no library that only the load generator uses.
find_library(NGHTTP2_STATIC NAMES libnghttp2.a nghttp2 REQUIRED)
distkv_module(load LIBS ${NGHTTP2_STATIC} TEST_DEPS sim
  PUBLIC etcd_conversation.h etcd_leader.h payload.h recipe.h resp_conversation.h run.h tally.h
    workload.h)
