// What a call must mind because its keyspace has several partitions, or has come to have them.

#include "coordinator/retrying_call.h"
#include "model/feature_level.h"
#include "model/slot.h"

namespace distkv::coordinator {

namespace {

// For a fetch. Its driver must list the partitions again if this is false.
bool has_all_keys(model::SlotRange slots, const partition::TxnCall& call) {
    const auto* const fetch = std::get_if<partition::Fetch>(&call.step);
    const auto is_there = [slots](const auto& wanted) {
        const SlotId slot = model::slot_of(wanted.first);
        return slots.from <= slot && slot < slots.until;
    };
    return std::ranges::all_of(
        fetch != nullptr ? fetch->keys : std::get<partition::FetchPast>(call.step).keys, is_there);
}

}  // namespace

// A read whose keys have come to lie in two partitions needs their homes, as if it had begun so. A
// write goes on whole and under its id. The partition of its first key makes a transaction of it.
void RetryingCall::follow_split() {
    if (is_nearby_ && request_ != nullptr && owner_.spans_partitions(*request_, slot_)) {
        if (!consistency::need_of(*context_).is_snapshot) {
            consistency::make_strong(*context_);
        }
        needs_homes_ = true;
        is_nearby_ = false;
    }
}

// Transactions stop as soon as a keyspace is to become active, and those under way can end.
Result<RetryingCall::Route> RetryingCall::route_without_level(KeyspaceId keyspace) const {
    const Route home = TRY(owner_.route(keyspace, slot_));
    const auto* const step = std::get_if<partition::TxnCall>(&trip_->asked);
    if (step == nullptr) {
        return home.rules().has_past ? Result<Route>(home)
                                     : consistency::needs_primary("a read of the past");
    }
    const bool begins = std::holds_alternative<partition::Fetch>(step->step) ||
                        std::holds_alternative<partition::FetchPast>(step->step);
    if (begins && (!home.rules().has_transactions ||
                   !owner_.parts_.directory().find(keyspace)->rules().has_transactions)) {
        return consistency::needs_primary(
            "a transaction over several partitions, as for keys or an idempotency key with "
            "different {hash tags},");
    }
    if (begins && failures_ > 0 && !has_all_keys(TRY(owner_.slots_at(keyspace, slot_)), *step)) {
        return fail(Errc::kRetry, "the partition has split");
    }
    return home;
}

// One partition keeps the order of its messages anyway, and the regions of an active keyspace have
// no common stamps. Listeners rely on a message being stamped above the one that it names.
void RetryingCall::name_previous_message() {
    const directory::State& directory = owner_.parts_.directory();
    const directory::Keyspace* const keyspace = directory.find(context_->keyspace);
    if (context_->last_message == nullptr || context_->session == nullptr || keyspace == nullptr ||
        keyspace->partitions == 1 || !keyspace->strictest_rules().has_transactions ||
        directory.cluster().feature_level < model::kFeatureLevel2) {
        return;
    }
    const model::LastMessage& last = *context_->last_message;
    request_->previous_message =
        last.keyspace == context_->keyspace ? last.place : model::MessagePlace();
    context_->seen = std::max(context_->seen, request_->previous_message->at);
}

}  // namespace distkv::coordinator
