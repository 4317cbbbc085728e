// What the leaders on one node know of transactions, and how the lists of several nodes are joined.
#pragma once

#include "admin/api/transactions.h"
#include "directory/state.h"
#include "partition/partitions.h"

namespace distkv::admin {

// The id of a request or an attempt, as operators see it.
std::string id_text(const model::ProposalId& id);

// Sets `text` if JSON can carry the bytes as they are, else `base64`.
void show_bytes(ByteView bytes, std::optional<std::string>& text,
                std::optional<std::string>& base64);

// Returns null unless the group is a home that is led here. Valid until the caller waits.
const partition::Locks* locks_of_home(partition::LocalReplicas& replicas, GroupId group);

// Returns the transactions at the homes that this reactor leads. The size of the list is bounded,
// whatever limit is asked for.
TransactionList transactions_at(partition::LocalReplicas& replicas, const directory::State& state,
                                const ListTransactions& asked);

// Merges the lists. Attempts with the most waiters come first, then the oldest. Those of which only
// a decision is left come last.
TransactionList joined(std::vector<TransactionList> lists, std::uint64_t limit);

}  // namespace distkv::admin
