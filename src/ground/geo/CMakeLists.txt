distkv_module(geo LIBS GeographicLib)
