distkv_module(placement PUBLIC leaders.h planner.h)
