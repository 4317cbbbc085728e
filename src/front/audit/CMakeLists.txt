distkv_module(audit PUBLIC anchor.h api.h chain.h notary.h routes.h signing_key.h verify.h)
