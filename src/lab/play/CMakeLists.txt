distkv_module(play UNOPTIMISED . PUBLIC own.h scenarios.h stage.h)
