distkv_module(migrate PUBLIC export.h import.h keyspace.h link.h)
