// What a client carries from one node to another to continue its session. Wherever it reads next,
// it finds its own writes, and nothing older than what it has read. access/tokens.h makes a signed
// text of it.
#pragma once

#include "model/version_vector.h"
#include "time/hlc.h"

namespace distkv::model {

struct SessionToken {
    Hlc seen;                   // The client has seen everything up to this stamp.
    std::uint64_t checked = 0;  // The last loss that it was checked against (Losses).
    Hlc unprotected = {};       // Its last write that did not wait for the standbys.
    Hlc snapshot = {};          // Its snapshots have shown rows up to this stamp.
    RegionStamps regions = {};  // What each region of active keyspaces has shown it.

    bool operator==(const SessionToken&) const = default;
};

// Tells a session, once, that a failover may have lost what it has written or read.
//
// Each loss has the revision at which the directory recorded it. A session carries the last
// revision that it was checked against. It is told when it uses a keyspace that a later loss has
// cut below the session's stamp. The stamp does not say which keys the session has seen, so it may
// be told although none of them was lost.
//
// A region that leaves an active keyspace is a loss too. It concerns the session's stamp of that
// region.
//
// The front checks when a request arrives, and the coordinator before each attempt. A replica
// refuses an attempt if its data comes from a home that the coordinator does not know yet
// (Request::epoch). So no request is carried out on a loss that was not checked.
struct Losses {
    struct Loss {
        std::uint64_t revision = 0;
        std::string keyspace = {};
        Hlc kept_until;
        bool only_quorum = false;       // Only writes at the level quorum may be lost.
        RegionId region = {};           // If not 0, this region was dropped.
        bool writes_elsewhere = false;  // That region is in another active keyspace.
        std::string parent = {};        // Of a child, whose keys clients use under this name.
    };
    std::vector<Loss> all;
    std::uint64_t latest = 0;   // The greatest revision among them.
    std::size_t keyspaces = 0;  // In the cluster.

    // Returns SessionToken::checked, raised to `latest` if no loss concerns the session.
    [[nodiscard]] std::uint64_t checked_for(const SessionToken& session) const;

    // Returns one session that stands for both.
    [[nodiscard]] SessionToken join(SessionToken one, SessionToken other) const;

    // Returns what the session must be told before it uses the keyspace or its children, and
    // updates the session.
    [[nodiscard]] std::optional<std::string> check(SessionToken& session,
                                                   std::string_view keyspace) const;
};

// The kSessionLost that refuses a request with a text of Losses::check().
Error lost_in_failover(std::string_view text);
[[nodiscard]] bool is_lost_in_failover(const Error& error);

}  // namespace distkv::model
