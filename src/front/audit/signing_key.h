// The key with which a node signs its statements, as the file signing.key has it. It never travels.
//
// When the key is replaced, the old one signs the new one. Statements carry those signatures, so
// an anchor that names an old key still leads to what the node signs now.
#pragma once

#include "audit/chain.h"
#include "world/world.h"

namespace distkv::audit {

inline constexpr const char* kKeyFile = "signing.key";

struct SigningKey {
    std::string secret;
    std::uint64_t generation = 0;  // The replacement of secrets that has drawn it.
    std::vector<FormerKey> former = {};
    admin::Fields fields() {
        return {{"secret", secret}, {"generation", generation}, {"former", former}};
    }

    // The file is this struct as JSON. Until the first replacement it is just the secret.
    static Task<Result<SigningKey>> read(World& world);

    [[nodiscard]] SigningKey replaced_by(std::string next, std::uint64_t its_generation) const;
    [[nodiscard]] Statement sign(const Chain& chain) const;
};

// Whether the statement's key is that one, or has taken its place.
bool is_signed_in_line_of(const Statement& statement, const std::string& key);

}  // namespace distkv::audit
