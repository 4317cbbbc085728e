// The hash chain over the journal of one partition (docs/decisions/0049-trace-and-audit.md).
//
//     hash of a change = SHA-256(hash of the change before, model::Change::encode())
//
// Only some hashes are kept, as *links*. Between two links lies a *segment*, which can be checked
// alone. A segment has no changes, or those of one minute, until old ones are joined.
#pragma once

#include "admin/api/operation.h"
#include "model/journal.h"
#include "wire/crypto.h"
#include "world/world.h"

namespace distkv::audit {

inline constexpr std::size_t kLinksMax = 128;

struct Link {
    Hlc at;  // The next two members cover all changes up to this stamp.
    std::uint64_t changes = 0;
    wire::Digest hash = {};

    void add(ByteView change);
    bool operator==(const Link&) const = default;
};

struct Chain {
    base::ClusterId cluster;
    KeyspaceId keyspace;
    model::SlotRange slots;
    NodeId node;
    std::uint64_t journal_ms = 0;
    // The chain reflects the failovers up to this revision of the directory.
    std::uint64_t checked = 0;
    std::vector<Link> links = {{}, {}};  // At least two. Only the last one advances.

    [[nodiscard]] Bytes encode() const;
    static Result<Chain> decode(ByteView bytes);

    [[nodiscard]] Hlc until() const { return links.back().at; }
    // Returns the stamp before which the journal may already have been trimmed.
    [[nodiscard]] Hlc horizon(Hlc now) const;

    void add(const model::Change& change);
    void pass(Hlc stamp);  // Records that no further change exists up to the stamp.
    void take_back(Hlc kept_until);
    void forget_old(Hlc now);

    bool operator==(const Chain&) const = default;
};

// A key that its node has replaced.
struct FormerKey {
    std::string key;
    std::string signature;
    admin::Fields fields() { return {{"key", key}, {"signature", signature, "Of the next key."}}; }
};

// A chain, signed by its node.
struct Statement {
    NodeId node;
    std::string key;
    std::string chain;
    std::string signature;
    std::optional<std::vector<FormerKey>> former_keys = {};
    admin::Fields fields() {
        return {{"node", node},
                {"key", key, "The node's public key, Ed25519. All three are in base64."},
                {"chain", chain},
                {"signature", signature},
                admin::maybe({"former_keys", former_keys, "The latest first."})};
    }

    static Statement of(const Chain& chain, const wire::Digest& private_key);
    // Fails with kCorrupt unless `key` has signed it.
    [[nodiscard]] Result<Chain> open() const;
};

// The key with which a node signs its statements, stored in signing.key. It never leaves the node.
//
// When the key is replaced, the old one signs the new one. Statements carry those signatures, so
// an anchor that names an old key still leads to what the node signs now.

inline constexpr const char* kKeyFile = "signing.key";

struct SigningKey {
    std::string secret;
    std::uint64_t generation = 0;  // Counts the replacements of the cluster's secrets.
    std::vector<FormerKey> former = {};
    admin::Fields fields() {
        return {{"secret", secret}, {"generation", generation}, {"former", former}};
    }

    // The file is this struct as JSON. Until the first replacement it is just the secret.
    static Task<Result<SigningKey>> read(World& world);

    [[nodiscard]] SigningKey replaced_by(std::string next, std::uint64_t its_generation) const;
    [[nodiscard]] Statement sign(const Chain& chain) const;
};

// Whether the statement is signed by that key, or by a successor that the key has endorsed.
bool is_signed_in_line_of(const Statement& statement, const std::string& key);

}  // namespace distkv::audit
