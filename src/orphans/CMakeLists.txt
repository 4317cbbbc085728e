distkv_module(orphans)
