distkv_module(metrics)
