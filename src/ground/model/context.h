// The context of a request. It travels from the client through every layer to the replica that
// answers. Each layer reads its own fields and passes the rest on.
#pragma once

#include "model/event.h"
#include "model/explanation.h"
#include "model/level.h"
#include "model/origin.h"
#include "model/session_token.h"
#include "model/version_vector.h"
#include "time/budget.h"
#include "time/hlc.h"

namespace distkv::model {

// Identifies the client for people. It is recorded with the client's writes.
struct Client {
    Bytes name;       // The name it gives itself, else its address; at most kClientNameBytesMax.
    RegionId region;  // 0 if not known.

    bool operator==(const Client&) const = default;
};
inline constexpr std::size_t kClientNameBytesMax = 64;

struct Context {
    KeyspaceId keyspace;  // At least 1.
    Level level = Level::kStrong;
    std::uint64_t age_max_ms = 0;  // For kBounded.
    Hlc seen;                      // The latest write that the client has made or read.
    Hlc snapshot = {};             // See SessionToken::snapshot.
    Hlc moment = {};               // If not 0, a snapshot is as of this. Else the replica chooses.
    // Also for kBounded. If `versions_max` is not 0, it replaces the age.
    std::uint64_t versions_max = 0;
    bool shows_seen = false;   // The read must keep the promise of kSession too.
    std::optional<Hlc> as_of;  // If set, reads the state as of that moment.
    Client client;
    WriteLevel write_level = WriteLevel::kKeyspace;

    // Not encoded: the node that the client has asked handles them.
    OnLag on_lag = OnLag::kRedirect;
    OnPartition on_partition = OnPartition::kConsistent;
    bool passes_closed = false;  // See Access::kClosed.
    bool is_pipeline = false;    // Each operation is a command of its own, unlike those of an MSET.
    bool goes_in_stages = false;  // The pipeline must not become one transaction (decision 72).
    bool is_one_command = false;  // Like an MSET, which atomic=keyspace makes atomic.

    // If not 0, reads of several partitions fail once their answers together are larger than this.
    // Not encoded.
    std::size_t reply_bytes_max = 0;

    // The deadline of the request. Not encoded: each call between nodes says how much time is left,
    // because their clocks differ.
    time::Budget budget;

    // If not null, layers add what they did to it. Only its presence is encoded. It must live until
    // the request is answered.
    Explanation* explanation = nullptr;

    // If not null, receives the level that the answer reached. Not encoded. It must live until the
    // request is answered.
    Certificate* certificate = nullptr;

    // If not null, the client's session. The coordinator refuses the request if a loss after
    // `cleared` concerns the session (Losses), and adds each answer to it. Not encoded. It must
    // live until the request is answered.
    SessionToken* session = nullptr;
    std::uint64_t cleared = 0;
    // The coordinator keeps this too, unless it or `session` is null. It must live as long.
    LastMessage* last_message = nullptr;

    // Only active keyspaces use the rest, and only the first two are encoded.
    RegionStamps elsewhere = {};  // What other regions have shown the session.
    bool wants_vector = false;    // See Reply::vector.
    bool is_causal = false;  // The session takes that vector in. A read's `level` is then session.
    std::optional<Level> named_level = {};  // By the client. A write's `level` is always strong.
    GroupId branch = {};                    // If not 0, an attempt may have taken effect there.
    bool was_active = false;                // An attempt was routed to an active branch.
    RegionId only_region = {};              // If not 0, no other region may answer, as for a feed.

    bool operator==(const Context& other) const {
        return keyspace == other.keyspace && level == other.level &&
               age_max_ms == other.age_max_ms && seen == other.seen && snapshot == other.snapshot &&
               moment == other.moment && versions_max == other.versions_max &&
               shows_seen == other.shows_seen && as_of == other.as_of && client == other.client &&
               write_level == other.write_level && elsewhere == other.elsewhere &&
               wants_vector == other.wants_vector &&
               (explanation == nullptr) == (other.explanation == nullptr);
    }
};

}  // namespace distkv::model
