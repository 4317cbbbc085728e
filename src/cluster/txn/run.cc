#include "txn/run.h"

#include <algorithm>
#include <utility>

#include "base/mutant.h"
#include "commands/coordination/guard.h"
#include "commands/evaluate.h"
#include "model/scan.h"
#include "model/slot.h"
#include "partition/attempt.h"
#include "partition/write/gone_keys.h"

namespace distkv::txn {

using base::Result;
using model::SlotId;

// The versions differ from run to run, and are left out.
std::uint64_t digest_of(std::span<const model::OpReply> answers, std::uint64_t before) {
    for (const model::OpReply& each : answers) {
        const model::Reply alone{
            .answers = {{.answer = each.answer, .did_nothing = each.did_nothing}},
            .at = time::Hlc{before}};
        before = model::scan_hash(model::encode(alone));
    }
    return before;
}

Run::Run(FetchedKeys& fetched, Start start) : fetched_(fetched) {
    keys_.begin(start.now, start.first, std::move(start.seen));
    keys_.set_lag(start.lag);
    keys_.set_notified(start.notified);
    if (start.is_large) {
        keys_.set_large();
    }
    if (start.has_journal) {
        keys_.make_labels();
    }
}

// An earlier request of the convoy may have changed it too.
Result<bool> Run::is_unchanged(const model::Watched& watched, bool is_replay) {
    commands::OpenKey& open = *TRY(keys_.open(watched.key));
    if (open.changed && !MUTANT(txn_convoy_ignores_watch)) {
        return false;
    }
    const partition::FetchedKey& key = fetched_.at(watched.key);
    if (is_replay && !model::is_absence(watched.version)) {
        const model::Version version = commands::version_of(*key.core, keys_.now());
        // A field expires without a write, so the version does not show it.
        return version != model::Version() && version.hlc <= watched.version.hlc &&
               !TRY(keys_.has_lost_fields_since(open, watched.version.hlc));
    }
    return partition::is_as_it_was(watched, *key.core, keys_.now(),
                                   partition::LastWrites(key.last_gone));
}

Result<model::Reply> Run::add(const model::Request& request) {
    if (!fetched_.want_named_keys(request)) {
        return model::Reply();
    }
    for (const model::Watched& watched : request.watched) {
        if (!TRY(is_unchanged(watched, request.replay.has_value()))) {
            // The client of a COMMIT has its replies already, and they rest on the watched keys.
            if (!request.replay && TRY(commands::has_used_key(keys_, request.ops))) {
                break;
            }
            return model::Reply{.watched_changed = true};
        }
    }
    if (!request.replay) {
        return add(request.ops, request.id.sequence);
    }
    // All its keys are watched, so no key or field has expired since that time.
    const time::Hlc now = keys_.now();
    keys_.set_now(request.replay->as_of);
    Result<model::Reply> reply = add(request.ops, request.replay->seed);
    keys_.set_now(now);
    if (reply && fetched_.missing().empty() &&
        digest_of(reply->answers, 0) != request.replay->digest) {
        return model::conflict("a command would now give another reply than it did");
    }
    if (reply) {  // The client has them already. Large ones could not be kept for a retry.
        std::ranges::fill(reply->answers, model::OpReply());
    }
    return reply;
}

// Goes on after an operation that misses cells, so that one round fetches for all of them.
Result<model::Reply> Run::add(std::span<const model::Op> ops, std::uint64_t seed) {
    model::Reply reply;
    std::size_t bytes = 0;
    for (const model::Op& op : ops) {
        keys_.set_seed(seed++);
        Result<model::OpReply> answer = keys_.run(op);
        fetched_.note_trial(op);
        if (fetched_.missing().empty() ||
            (!answer && answer.error().code == base::Errc::kInvalid)) {
            TRY(partition::add_answer(TRY(std::move(answer)), bytes, reply));
        }
    }
    return reply;
}

std::vector<base::Bytes> Run::opened() {
    std::vector<base::Bytes> names;
    for (const auto& [name, key] : keys_.keys()) {
        names.push_back(name);
    }
    return names;
}

std::map<SlotId, Share> Run::reads(const PartitionOf& partition_of) {
    std::map<SlotId, Share> shares;
    for (const auto& [name, key] : keys_.keys()) {
        static_cast<void>(keys_.spend(1));  // Only a failed attempt has an error here.
        time::Hlc& until = shares[partition_of(key.name.slot)].expired_until;
        until = std::max(until, partition::gone_since(key.header, keys_.now()));
    }
    return shares;
}

Result<std::map<SlotId, Share>> Run::split(const PartitionOf& partition_of, SlotId primary) {
    commands::Written written = TRY(keys_.finish());
    std::map<SlotId, Share> shares = reads(partition_of);
    for (const auto& [name, key] : keys_.keys()) {
        TRY(keys_.spend(key.changed ? 3 : 1));
        if (key.changed) {
            Share& share = shares[partition_of(key.name.slot)];
            if (written.labels) {
                share.changes.labels.emplace();
            }
            share.keys.all.push_back({name, key.is_gone()});
            share.keys.reap_at_ms = std::min(share.keys.reap_at_ms, key.reap_at_ms());
            share.changes.adds += partition::counted(name, key.core);
            share.changes.adds -= partition::counted(name, *fetched_.at(name).core);
        }
    }
    std::map<SlotId, std::pair<std::size_t, base::Encoder>> encoded;  // With a count of changes.
    auto summary = written.summaries.begin();
    auto increment = written.increments.begin();
    for (std::size_t place = 0; place < written.changes.keys.size(); ++place) {
        const storage::KeyChange change = std::move(written.changes.keys[place]);
        TRY(keys_.spend(1 + change.effects.size()));
        partition::Outcome& changes = shares[partition_of(change.name.slot)].changes;
        auto& [count, out] = encoded[partition_of(change.name.slot)];
        if (change.summary) {
            changes.hints.summaries.push_back(std::move(*summary++));
        }
        if (increment != written.increments.end() && increment->place == place) {
            changes.hints.increments.push_back(
                {.place = count, .by = increment->by, .sum = increment->sum});
            ++increment;
        }
        out.raw(count++ == 0 ? storage::kChangeSetHead : "");
        storage::encode_change(change, out);
    }
    for (auto& [slot, set] : encoded) {
        shares[slot].changes.encoded_set = std::move(set.second).take();
    }
    for (commands::Label& label :
         std::move(written.labels).value_or(std::vector<commands::Label>())) {
        Share& share = shares[partition_of(model::slot_of(label.key))];
        share.changes.labels.value().push_back(std::move(label));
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
