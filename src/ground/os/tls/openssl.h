// Smart pointers for OpenSSL objects, and its errors as text. Only the TLS files include this.
#pragma once

#include <array>
#include <memory>
#include <string>

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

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

}  // namespace distkv::os
