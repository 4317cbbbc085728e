// Makes an authority and the certificates that it signs, for nodes that speak TLS (tls.h).
#pragma once

#include <string>

#include "base/result.h"

namespace distkv::os {

struct Credentials {
    std::string certificate;  // PEM.
    std::string key;          // PEM, not encrypted.
};

struct CertificateWish {
    std::string name;
    unsigned days;  // Valid for this many days. Validity starts an hour ago, since clocks differ.
};

// Returns 64 hexadecimal digits that nobody can guess. World::rng() is not good for secrets.
std::string random_secret();

Credentials make_authority(const CertificateWish& wish);

// Makes a certificate for both sides of a connection; `name` becomes its DNS name. Fails with
// kInvalid if `authority` is no authority, or its key does not match its certificate.
base::Result<Credentials> make_certificate(const Credentials& authority,
                                           const CertificateWish& wish);

}  // namespace distkv::os
