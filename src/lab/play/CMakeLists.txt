distkv_module(play PUBLIC own.h scenarios.h stage.h)
