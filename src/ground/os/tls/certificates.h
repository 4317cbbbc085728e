// Makes an authority and the certificates that it signs, for nodes and for users (tls.h).
#pragma once

#include <string>
#include <vector>

#include "base/result.h"

namespace distkv::os {

struct Credentials {
    std::string certificate;  // PEM.
    std::string key;          // PEM, not encrypted.
};

struct CertificateWish {
    std::string name;
    unsigned days;  // Valid for this many days. Validity starts an hour ago, since clocks differ.
    std::vector<std::string> hosts = {};  // The names and addresses at which clients call a node.
    bool is_for_user = false;
};

// Returns 64 unpredictable hexadecimal digits. World::rng() is not good for secrets.
std::string random_secret();

Credentials make_authority(const CertificateWish& wish);

// A node's certificate is for both sides of a connection, and `name` becomes a DNS name in it. A
// user's is only for a client. Fails with kInvalid if a host is malformed, if `authority` is no
// authority, or if its key does not match its certificate.
Result<Credentials> make_certificate(const Credentials& authority, const CertificateWish& wish);

// Whether a certificate can name this host: an IP address, or a DNS name.
bool is_host(const std::string& host);

// Returns what TlsOptions::fingerprint takes, or nothing if the text has no certificate.
std::string fingerprint_of(const std::string& certificate);

}  // namespace distkv::os
