// Smart pointers for OpenSSL objects, and its errors as text. Only the TLS files include this.
#pragma once

#include <array>
#include <memory>
#include <string>

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "base/digits.h"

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

}  // namespace distkv::os
