distkv_module(directory
  PUBLIC branch.h command.h contents.h duty.h feature_level.h global.h next_change.h overview.h
    places/freed_prefixes.h places/pins.h places/rules.h protection.h recover.h region_names.h
    splits/splits.h spread.h state.h views.h voters.h weight.h words.h)
