distkv_module(consistency PUBLIC certify.h freshness.h need.h)
