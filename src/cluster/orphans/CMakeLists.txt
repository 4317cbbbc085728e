distkv_module(orphans PUBLIC list.h parts.h resolve.h worker.h)
