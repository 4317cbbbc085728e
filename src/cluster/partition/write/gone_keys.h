// Tracks when keys that no longer exist were last written. A transaction that watches a missing key
// must notice if the key came and went, but the store keeps nothing of such a key.
//
// This lives in the memory of the leader that saw the keys go. It assumes that any earlier key went
// just when it began to lead. Keys share hash buckets, so a transaction may be refused needlessly.
// Its client then retries, as it must be prepared to anyway.
#pragma once

#include "crdt/header.h"

namespace distkv::partition {

// An upper bound on when each key was last written. Keys share buckets, so the size is fixed.
class LastWrites {
public:
    LastWrites() = default;
    explicit LastWrites(Hlc all_before) : all_(all_before) {}

    void add(ByteView key, Hlc written);
    void add_all(Hlc written) { all_ = written; }

    // Returns a stamp no earlier than the last write that was added for the key.
    [[nodiscard]] Hlc last_written(ByteView key) const;

private:
    static constexpr std::size_t kPlaces = 1024;  // 8 KiB, once a key was added.

    Hlc all_;
    std::vector<Hlc> places_;
};

// Returns when the key expired, if it has by `now`; zero if it lives or never existed. Reporting an
// expiry binds all later leaders: none may judge expiry by an earlier time. If only some fields
// have expired, the header does not say when the last did, so the answer is `now`.
Hlc gone_since(const crdt::Header& header, Hlc now);

}  // namespace distkv::partition
