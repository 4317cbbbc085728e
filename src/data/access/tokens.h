// Texts that the cluster gives to clients, and that they can neither forge nor change.
//
//     base64url, without padding, of:
//     byte      the purpose
//     the body
//     16 bytes  BLAKE2b of the cluster's id and all that stands before, keyed by the cluster's key
//
// The founder draws the key, and the directory keeps it. So every node accepts the tokens of every
// other, also while it is cut off. A token is signed, not encrypted.
//
// When the key is replaced, nodes switch at different moments. So all of them first learn the next
// key, and accept it. A session token logs no client in, so it outlasts the key that signed it.
#pragma once

#include "model/session_token.h"
#include "model/shared_settings.h"

namespace distkv::access {

// The shared settings that hold the keys. The former ones are separated by spaces.
inline constexpr ByteView kKeySetting = "access:key";
inline constexpr ByteView kNextKeySetting = "access:key:next";
inline constexpr ByteView kFormerKeysSetting = "access:key:former";

// Counts the revoked certificates of users. A change ends all logins that a certificate has given.
inline constexpr ByteView kRevocationsSetting = "access:revocations";

// A user's name follows. The text changes whenever that user is turned on again. Login tokens are
// bound to it, so those from before stay ended.
inline constexpr ByteView kEnabledSetting = "access:enabled:";
// Exists while a deleted user may have tokens that have not expired. It has kExpiringPrefix.
inline constexpr ByteView kDeletionSetting = "access:until:deleted:user";

// The text of a setting with this prefix begins with a stamp's word and a space. It is removed
// after that moment.
inline constexpr ByteView kExpiringPrefix = "access:until:";
// The kind of those that revoke a key: "access:until:revoked:KEY". They name its certificate.
inline constexpr ByteView kRevokedKey = "revoked";

// A token for one purpose is refused for any other.
enum class Purpose : std::uint8_t { kSession = 1, kLogin = 2, kJoin = 3, kInternal = 4 };

// Refers to the settings, so it is valid until the caller waits.
class Signer {
public:
    Signer(base::ClusterId cluster, const model::SharedSettings& settings)
        : cluster_(cluster), settings_(&settings), key_(settings.text_of(kKeySetting)) {}

    [[nodiscard]] std::string sign(Purpose purpose, ByteView body) const;
    // Returns the body, or nullopt unless sign() of this cluster has made `text` for this purpose.
    [[nodiscard]] std::optional<Bytes> verify(Purpose purpose, ByteView text) const;
    // Returns the signer with the key that verify() accepts for `text`, or else this one.
    [[nodiscard]] Signer of(Purpose purpose, ByteView text) const;

    // Returns 16 bytes that depend on all of `bytes`, and that only the cluster can compute.
    [[nodiscard]] Bytes digest(Purpose purpose, ByteView bytes) const;

private:
    [[nodiscard]] std::optional<Bytes> verify_by_own_key(Purpose purpose, ByteView text) const;

    base::ClusterId cluster_;
    const model::SharedSettings* settings_;
    ByteView key_;
};

std::string to_token(const Signer& signer, const model::SessionToken& session);
// Fails with kInvalid, saying why.
Result<model::SessionToken> parse_token(const Signer& signer, ByteView text);

}  // namespace distkv::access
