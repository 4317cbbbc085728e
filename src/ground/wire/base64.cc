#include "wire/base64.h"

#include <openssl/evp.h>

namespace distkv::wire {

std::string to_base64(ByteView bytes) {
    std::string text((bytes.size() + 2) / 3 * 4, '\0');  // OpenSSL also writes the final null.
    ::EVP_EncodeBlock(reinterpret_cast<unsigned char*>(text.data()),
                      reinterpret_cast<const unsigned char*>(bytes.data()),
                      static_cast<int>(bytes.size()));
    return text;
}

// OpenSSL forgives blanks and stray bits, and counts the padding as bytes. So its answer is
// ignored: the text is valid only if the bytes encode to it again.
std::optional<Bytes> from_base64(ByteView text) {
    Bytes bytes(text.size(), '\0');
    ::EVP_DecodeBlock(reinterpret_cast<unsigned char*>(bytes.data()),
                      reinterpret_cast<const unsigned char*>(text.data()),
                      static_cast<int>(text.size()));
    bytes.resize(text.substr(0, text.find('=')).size() * 3 / 4);
    return to_base64(bytes) == text ? std::optional(std::move(bytes)) : std::nullopt;
}

}  // namespace distkv::wire
