distkv_module(node LIBS tomlplusplus::tomlplusplus TEST_DEPS sim memory_cluster memory_engine
  UNITS 2 UNOPTIMISED joining recovery secrets settings views/routes.cc vitals
  OPTIMISED settings/client_networks.cc
  EXCEPTIONS settings/file.cc
  PUBLIC assembly.h assembly/folders.h
    orphan_parts.h clients/command_json.h clients/commands_route.h
    clients/coordination_calls.h clients/region_proxy.h explain/recorder.h
    joining/admission.h joining/identity.h joining/joining.h joining/token.h recovery/file.h
    recovery/recovery.h secrets/keyring.h settings/client_networks.h settings/memory.h settings/settings.h)
