distkv_module(gateway TEST_DEPS node sim memory_cluster memory_engine
  UNOPTIMISED coordination_calls.cc
  PUBLIC client_networks.h command_json.h commands_route.h coordination_calls.h http_transactions.h
    region_proxy.h)
