// Makes an authority and the certificates that it signs, for nodes and for users (tls.h).
#pragma once

#include "time/instant.h"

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
    bool is_for_authority = false;
};

// Returns 64 unpredictable hexadecimal digits. World::rng() is not good for secrets.
std::string random_secret();

std::string make_key();
// Empty if the text has no private key.
std::string public_part_of(const std::string& key);

Credentials make_authority(CertificateWish wish, const std::string& key = make_key());

// A node's certificate is for both sides of a connection, and `name` becomes a DNS name in it. A
// user's is only for a client. Fails with kInvalid if a host is malformed, if `authority` is no
// authority, or if its key does not match its certificate.
Result<Credentials> make_certificate(const Credentials& authority, const CertificateWish& wish);
// The same for a key that its owner keeps.
Result<std::string> certify(const Credentials& authority, const CertificateWish& wish,
                            const std::string& public_key);

// Returns each certificate of a text, as a text of its own.
std::vector<std::string> certificates_in(const std::string& text);

// These look at the first certificate of a text.
struct CertificateFacts {
    std::string name;
    std::string key;  // A digest of its public key.
    bool is_authority = false;
    bool may_sign_authorities = false;
    WallTime begins;
    WallTime expires;
};
Result<CertificateFacts> describe_certificate(const std::string& text);
bool has_signed(const std::string& authority, const std::string& certificate);
bool belong_together(const Credentials& credentials);
bool names_host(const std::string& certificate, const std::string& host);

// Whether a certificate can name this host: an IP address, or a DNS name.
bool is_host(const std::string& host);

// Returns what TlsOptions::fingerprint takes, or nothing if the text has no certificate.
std::string fingerprint_of(const std::string& certificate);

}  // namespace distkv::os
