distkv_module(partition TEST_DEPS sim memory_engine history wire)
