distkv_module(history PUBLIC levels.h linearizability.h)
