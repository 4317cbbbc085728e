// Texts that the cluster gives to clients, and that they can neither forge nor change.
//
//     base64url, without padding, of:
//     byte      the purpose
//     the body
//     16 bytes  BLAKE2b of the cluster's id and all that stands before, keyed by the cluster's key
//
// The founder draws the key, and the directory keeps it. So every node accepts the tokens of every
// other, also while it is cut off. A token is signed, not encrypted.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/bytes.h"
#include "base/id.h"
#include "base/result.h"
#include "model/session_token.h"
#include "model/shared_settings.h"

namespace distkv::access {

// The shared setting that holds the key.
inline constexpr ByteView kKeySetting = "access:key";

// A token for one purpose is refused for any other.
enum class Purpose : std::uint8_t { kSession = 1, kLogin = 2, kJoin = 3, kInternal = 4 };

// Refers to the settings, so it is valid until the caller waits.
class Signer {
public:
    Signer(base::ClusterId cluster, const model::SharedSettings& settings)
        : cluster_(cluster), key_(settings.text_of(kKeySetting)) {}

    [[nodiscard]] std::string sign(Purpose purpose, ByteView body) const;
    // Returns the body, or nullopt unless sign() of this cluster has made `text` for this purpose.
    [[nodiscard]] std::optional<Bytes> verify(Purpose purpose, ByteView text) const;

    // Returns 16 bytes that depend on all of `bytes`, and that only the cluster can compute.
    [[nodiscard]] Bytes digest(Purpose purpose, ByteView bytes) const;

private:
    base::ClusterId cluster_;
    ByteView key_;
};

std::string to_token(const Signer& signer, const model::SessionToken& session);
// Fails with kInvalid, saying why.
Result<model::SessionToken> parse_token(const Signer& signer, ByteView text);

}  // namespace distkv::access
