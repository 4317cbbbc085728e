distkv_module(wire LIBS Boost::json OpenSSL::Crypto)
