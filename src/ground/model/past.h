// The versions that a key has had, newest first, a page at a time.
//
//     question: byte version, 1; varint keyspace, policy version; bytes key; 8 bytes stamp `until`;
//               varint versions at most
//     answer:   byte version, 1; 8 bytes stamp `kept_from`; flag `goes on`; varint count, then of
//               each: 8 bytes stamp, byte type, flag expires, of 1: signed varint milliseconds
//               since 1970; flag has a value, of 1: bytes
#pragma once

#include "model/op.h"
#include "time/hlc.h"

namespace distkv::model {

struct PastQuery {
    KeyspaceId keyspace;
    std::uint64_t policy_version = 0;
    Bytes key;
    Hlc until;  // Versions up to this stamp; 0: up to now.
    std::uint64_t versions_max = 0;

    bool operator==(const PastQuery&) const = default;
};

struct PastVersion {
    Hlc at;            // When this version began.
    KeyInfo info;      // Type 0 means that the key was gone.
    MaybeBytes value;  // Only for a string.

    bool operator==(const PastVersion&) const = default;
};

struct PastPage {
    Hlc kept_from;         // Nothing is known before this stamp. 0 if there was nothing before.
    bool goes_on = false;  // There are older versions.
    std::vector<PastVersion> versions;

    // The page reflects no write later than this stamp and, if it is empty, no later removal.
    [[nodiscard]] Hlc newest() const {
        return std::max(kept_from, versions.empty() ? Hlc{} : versions.front().at);
    }

    bool operator==(const PastPage&) const = default;
};

inline constexpr std::uint64_t kPastVersionsMax = 1000;

Bytes encode(const PastQuery& query);
Result<PastQuery> decode_past_query(ByteView bytes);
Bytes encode(const PastPage& page);
Result<PastPage> decode_past_page(ByteView bytes);

}  // namespace distkv::model
