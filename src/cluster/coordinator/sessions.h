// Checks a client's session before each attempt, and adds each answer to it.
//
// A failover may lose writes that a session has made or seen (model/session_token.h). The session
// must hear of that before it gets another answer. So each attempt is checked against the losses in
// this node's copy of the directory, and names the epoch of that copy. A replica with the data of a
// later home refuses the attempt, so a copy that lags cannot hide a loss.
//
// A transaction reaches further partitions by the directory of its driver. So the attempt names the
// latest loss in this node's copy too, and the driver refuses it if its own copy has a later one.
#pragma once

#include "coordinator/router.h"
#include "model/session_token.h"

namespace distkv::coordinator {

class Sessions {
public:
    explicit Sessions(const CoordinatorParts& parts) : parts_(parts) {}

    const model::Losses& losses();
    // Checks the session before an attempt. Returns the last loss that it was checked against.
    Result<std::uint64_t> admit(const model::Context& context);
    // Returns Request::known_loss for a request with an epoch.
    std::uint64_t known_loss();
    // For the driver of a transaction. kRetry: the request's sender does not know of a loss yet
    // that may concern its session.
    Result<void> check_knows_losses(const model::Request& request);
    // Adds the answer of that attempt to the session. Call add_region() first: the region may have
    // been dropped since the attempt was admitted.
    void add_answer(const model::Context& context, std::uint64_t admitted, Hlc at, bool writes);
    static void add_snapshot(const model::Context& context, const model::Reply& reply);
    // For active keyspaces: what the branch must have of other regions, and what it has shown.
    static model::RegionStamps seen_elsewhere(const model::Context& context, const Route& where);
    void add_region(const model::Context& context, const Route& where, Hlc at,
                    const model::RegionStamps& vector = {}) const;
    // Does nothing unless the branch has peers.
    void prepare_for_active(model::Context& context, const Route& where) const;
    // Records the answer's level, age and node in the request's certificate, if it has one.
    void certify(const model::Request& request, GroupId group, NodeId node,
                 const model::Reply& reply);

private:
    const CoordinatorParts& parts_;
    model::Losses losses_;
    std::uint64_t losses_revision_ = 0;  // The directory's revision that `losses_` reflects.
};

}  // namespace distkv::coordinator
