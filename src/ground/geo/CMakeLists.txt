distkv_module(geo LIBS GeographicLib PUBLIC geography.h light.h route.h service_tree.h)
