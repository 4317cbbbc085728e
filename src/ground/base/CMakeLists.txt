distkv_module(base LIBS fmt::fmt)
