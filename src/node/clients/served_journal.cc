// Says whether a keyspace has a journal, and else what would give it one.
#include "base/format.h"
#include "node/clients/served_cluster.h"

namespace distkv::node {

using base::Errc;
using base::Result;
using model::KeyspaceId;

Result<service::Journal> ServedCluster::journal_of(KeyspaceId chosen) {
    const KeyspaceId id = databases_.known(chosen).value_or(KeyspaceId());
    const directory::Keyspace* const keyspace = copy_.state().find(id);
    if ((keyspace == nullptr || keyspace->journal_ms == 0) &&
        !copy_.was_current_since(time::MonoTime::min())) {
        return base::fail(Errc::kRetry,
                          "this node has just started, and may not know all settings");
    }
    if (keyspace == nullptr) {
        return base::fail(Errc::kNotFound, "the keyspace does not exist, so it has no journal");
    }
    service::Journal journal{id, keyspace->name, copy_.state().revision(),
                             keyspace->is_active || keyspace->has_active()};
    if (journal.is_active) {
        journal.is_kept = consistency::needs_primary("a feed");
    } else if (keyspace->journal_ms == 0) {
        journal.is_kept = base::fail(
            Errc::kInvalid, fmt::format("keyspace '{0}' has no journal; `distkv keyspace set {0} "
                                        "journal=24h` begins one",
                                        keyspace->name));
    }
    return journal;
}

base::ByteView ServedCluster::view_of(KeyspaceId keyspace) {
    const directory::Keyspace* const found = copy_.state().find(keyspace);
    return found == nullptr ? base::ByteView() : found->view;
}

}  // namespace distkv::node
