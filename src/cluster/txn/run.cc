#include "txn/run.h"

#include <utility>

#include "base/limits.h"
#include "base/mutant.h"
#include "model/slot.h"
#include "partition/attempt.h"
#include "partition/write/gone_keys.h"

namespace distkv::txn {

using base::Result;
using model::SlotId;

Run::Run(FetchedKeys& fetched, Start start) : fetched_(fetched) {
    keys_.begin(start.now, start.first, std::move(start.seen));
    keys_.set_notified(start.notified);
}

// Returns whether all are fetched.
bool Run::want_named_keys(const model::Request& request) {
    bool has_all = true;
    const auto want = [&](base::ByteView key) {
        has_all = (key.size() > base::limits::kKeyBytesMax || fetched_.want(key)) && has_all;
    };
    want(request.first_key());
    for (const model::Watched& watched : request.watched) {
        want(watched.key);
    }
    for (const model::Op& op : request.ops) {
        std::ranges::for_each(commands::keys_named_by(op), want);
    }
    return has_all;
}

// Goes on after an operation that misses cells, so that one round fetches for all of them.
Result<model::Reply> Run::add(const model::Request& request) {
    model::Reply reply;
    if (!want_named_keys(request)) {
        return reply;
    }
    for (const model::Watched& watched : request.watched) {
        const commands::OpenKey& key = *TRY(keys_.open(watched.key));
        const partition::FetchedKey& before = fetched_.at(watched.key);
        if ((key.changed && !MUTANT(txn_convoy_ignores_watch)) ||
            !partition::is_as_it_was(watched, *before.core, keys_.now(),
                                     partition::LastWrites(before.last_gone))) {
            reply.watched_changed = true;
            return reply;
        }
    }
    keys_.set_seed(request.id.sequence);
    std::size_t bytes = 0;
    for (const model::Op& op : request.ops) {
        Result<model::OpReply> answer = keys_.run(op);
        fetched_.note_trial(op);
        if (fetched_.missing().empty()) {
            TRY(partition::add_answer(TRY(std::move(answer)), bytes, reply));
        }
    }
    return reply;
}

std::map<SlotId, Share> Run::reads(const PartitionOf& partition_of) {
    std::map<SlotId, Share> shares;
    for (const auto& [name, key] : keys_.keys()) {
        time::Hlc& until = shares[partition_of(key.name.slot)].expired_until;
        until = std::max(until, partition::gone_since(key.header, keys_.now()));
    }
    return shares;
}

Result<std::map<SlotId, Share>> Run::split(const PartitionOf& partition_of, SlotId primary) {
    commands::Written written = TRY(keys_.finish());
    std::map<SlotId, Share> shares = reads(partition_of);
    for (const auto& [name, key] : keys_.keys()) {
        if (key.changed) {
            Share& share = shares[partition_of(key.name.slot)];
            share.keys.all.push_back({name, key.is_gone()});
            share.keys.reap_at_ms = std::min(share.keys.reap_at_ms, key.reap_at_ms());
            share.changes.adds += partition::counted(name, key.core);
            share.changes.adds -= partition::counted(name, *fetched_.at(name).core);
        }
    }
    auto summary = written.summaries.begin();
    auto increment = written.increments.begin();
    for (std::size_t place = 0; place < written.changes.keys.size(); ++place) {
        storage::KeyChange& change = written.changes.keys[place];
        partition::Outcome& changes = shares[partition_of(change.name.slot)].changes;
        if (change.summary) {
            changes.hints.summaries.push_back(std::move(*summary++));
        }
        if (increment != written.increments.end() && increment->place == place) {
            changes.hints.increments.push_back(
                {.place = changes.set.keys.size(), .by = increment->by, .sum = increment->sum});
            ++increment;
        }
        changes.set.keys.push_back(std::move(change));
    }
    // A notification leaves with the change that it tells of, and a message with the decision.
    for (model::Event& event : written.messages) {
        const auto owner = event.kind == model::Event::Kind::kNotified
                               ? shares.find(partition_of(model::slot_of(event.name)))
                               : shares.end();
        const bool has_intent = owner != shares.end() && !owner->second.keys.all.empty();
        (has_intent ? owner->second : shares[primary]).changes.messages.push_back(std::move(event));
    }
    return shares;
}

}  // namespace distkv::txn
