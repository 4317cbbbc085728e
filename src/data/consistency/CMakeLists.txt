distkv_module(consistency PUBLIC backlog.h certify.h freshness.h need.h)
