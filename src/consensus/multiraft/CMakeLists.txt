distkv_module(multiraft TEST_DEPS sim PUBLIC blob_machine.h group_view.h host.h machine.h)
