// Smart pointers for OpenSSL objects, and its errors as text. Only the TLS files include this.
#pragma once

#include <ctime>

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "time/instant.h"

namespace distkv::os {

template <auto Function>
struct Free {
    template <class T>
    void operator()(T* object) const {
        Function(object);
    }
};
using Certificate = std::unique_ptr<X509, Free<X509_free>>;

// Returns OpenSSL's reason why the last call failed, and empties its queue of errors.
inline std::string complaint(const std::string& what) {
    std::string text = what;
    while (const unsigned long code = ::ERR_get_error()) {
        std::array<char, 256> line{};
        ::ERR_error_string_n(code, line.data(), line.size());
        text.append(text == what ? ": " : "; ").append(line.data());
    }
    return text;
}

// Keeps OpenSSL from prompting for a password.
inline int no_password(char* /*into*/, int /*size*/, int /*writing*/, void* /*data*/) {
    return -1;
}

// SHA-256, as 64 hexadecimal digits.
inline std::string fingerprint_of(const X509* certificate) {
    std::array<char, EVP_MAX_MD_SIZE> digest{};
    unsigned size = 0;
    ::X509_digest(certificate, ::EVP_sha256(), reinterpret_cast<unsigned char*>(digest.data()),
                  &size);
    return base::hex({digest.data(), size});
}

// The same of the public key in it, which stays when the certificate is renewed.
inline std::string key_of(const X509* certificate) {
    std::array<char, EVP_MAX_MD_SIZE> digest{};
    unsigned size = 0;
    ::X509_pubkey_digest(certificate, ::EVP_sha256(),
                         reinterpret_cast<unsigned char*>(digest.data()), &size);
    return base::hex({digest.data(), size});
}

// A certificate that names no uses is valid for all.
inline bool is_of_node(X509* certificate) {
    return (::X509_get_extended_key_usage(certificate) & XKU_SSL_SERVER) != 0;
}

inline WallTime time_in(const ASN1_TIME* time) {
    std::tm parts{};
    ::ASN1_TIME_to_tm(time, &parts);
    // WallTime ends in the year 2262, and certificates may name 9999.
    constexpr std::time_t kLatest = 9'000'000'000;
    return WallTime(std::chrono::seconds(std::clamp<std::time_t>(::timegm(&parts), 0, kLatest)));
}

// Empty unless it has exactly one: of two, the authority may have checked only the other.
inline std::string common_name_of(const X509* certificate) {
    const X509_NAME* const subject = ::X509_get_subject_name(certificate);
    const int at = ::X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
    if (at < 0 || ::X509_NAME_get_index_by_NID(subject, NID_commonName, at) >= 0) {
        return "";
    }
    unsigned char* text = nullptr;
    const int size = ::ASN1_STRING_to_UTF8(
        &text, ::X509_NAME_ENTRY_get_data(::X509_NAME_get_entry(subject, at)));
    std::string name(text, text + std::max(size, 0));
    OPENSSL_free(text);
    return name;
}

}  // namespace distkv::os
