distkv_module(directory
  PUBLIC branch.h check.h command.h contents.h duty.h global.h next_change.h overview.h pins.h
    policy.h policy_checks.h recover.h region_names.h splits.h spread.h state.h voters.h)
