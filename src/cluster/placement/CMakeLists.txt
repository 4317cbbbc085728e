distkv_module(placement PUBLIC hot.h leaders.h planner.h)
