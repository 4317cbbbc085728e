// The keys with one prefix may live in a keyspace of their own, a *child* (decision 52). Clients
// name only the *parent*. No prefix begins with another one, so each key has one keyspace.
#pragma once

#include "model/hidden.h"
#include "model/scan.h"

namespace distkv::model {

inline constexpr std::size_t kPrefixBytesMax = 64;

// The cursor of a scan names the child in the four bits that scan_hash() leaves free. 0 is the
// parent.
inline constexpr unsigned kChildShift = ScanPlace::kHashBits - 4;
inline constexpr std::uint64_t kChildrenMax = 15;

// Returns the name whose prefix places the key. It is empty for what a keyspace keeps for itself.
[[nodiscard]] inline ByteView placing_name(ByteView key) {
    const auto kind = hidden_kind(key);
    if (!kind) {
        return key;
    }
    return is_copied(key) && kind != Hidden::kIdempotency ? name_in(key) : ByteView();
}

inline std::unexpected<Error> crosses_prefixes() {
    return fail(Errc::kInvalid,
                "CROSSPREFIX the keys of a command, script or transaction must be in one "
                "keyspace, and a prefix has put one into another; nothing happened");
}

// The keys that a keyspace takes.
struct Prefixes {
    Bytes own = {};                 // Of a child.
    std::vector<Bytes> ceded = {};  // By a parent.

    [[nodiscard]] bool is_set() const { return !own.empty() || !ceded.empty(); }
    [[nodiscard]] Result<void> check(ByteView key) const {
        const ByteView name = placing_name(key);
        const auto has = [name](const Bytes& prefix) { return name.starts_with(prefix); };
        return name.empty() || (has(own) && std::ranges::none_of(ceded, has)) ? Result<void>()
                                                                              : crosses_prefixes();
    }
    bool operator==(const Prefixes&) const = default;
};

}  // namespace distkv::model
