distkv_module(history PUBLIC appends.h levels.h linearizability.h)
