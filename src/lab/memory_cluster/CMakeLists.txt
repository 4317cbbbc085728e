distkv_module(memory_cluster PUBLIC memory_cluster.h memory_regions.h)
