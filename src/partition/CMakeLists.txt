distkv_module(partition TEST_DEPS sim storage_memory history wire)
