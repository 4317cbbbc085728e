distkv_module(node LIBS tomlplusplus::tomlplusplus TEST_DEPS sim memory_cluster memory_engine
  UNITS 2 UNOPTIMISED joining recovery secrets settings views/routes.cc vitals
  EXCEPTIONS settings/file.cc
  PUBLIC assembly.h assembly/folders.h explain/recorder.h joining/admission.h joining/identity.h
    joining/joining.h joining/token.h recovery/recovery.h secrets/keyring.h settings/memory.h
    settings/settings.h)
