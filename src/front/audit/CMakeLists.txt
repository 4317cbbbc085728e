distkv_module(audit
  PUBLIC api.h chain.h notary.h routes.h verify.h)
