#include "txn/run.h"

#include "commands/request.h"
#include "model/scan.h"
#include "model/slot.h"
#include "partition/machine/applied_keys.h"

namespace distkv::txn {

// The digest leaves out the versions of keys, because they differ from run to run.
std::uint64_t digest_of(std::span<const model::OpReply> answers, std::uint64_t before) {
    for (const model::OpReply& each : answers) {
        const model::Reply alone{
            .answers = {{.answer = each.answer, .did_nothing = each.did_nothing}},
            .at = Hlc{before}};
        before = model::scan_hash(model::encode(alone));
    }
    return before;
}

Run::Run(FetchedKeys& fetched, Start start) : fetched_(fetched) {
    keys_.begin(start.now, start.first, std::move(start.seen));
    keys_.set_lag(start.lag);
    keys_.set_notified(start.notified);
    keys_.set_feature_level(start.feature_level);
    if (start.is_large) {
        keys_.set_large();
    }
    if (start.has_journal) {
        keys_.make_labels();
    }
}

Result<model::Reply> Run::add(const model::Request& request) {
    if (!fetched_.want_named_keys(request)) {
        return model::Reply();
    }
    model::Reply reply;
    TRY(commands::evaluate(keys_, request, request.id.sequence, reply));
    if (request.replay && !reply.watched_changed) {
        if (fetched_.is_complete() && digest_of(reply.answers, 0) != request.replay->digest) {
            return model::conflict("a command would now give another reply than it did");
        }
        // The client has them already. Large ones could not be kept for a retry.
        std::ranges::fill(reply.answers, model::OpReply());
    }
    return reply;
}

Result<model::Reply> Run::add(std::span<const model::Op> ops, std::uint64_t seed) {
    model::Reply reply;
    TRY(commands::evaluate(keys_, ops, seed, reply));
    return reply;
}

std::vector<Bytes> Run::opened() {
    std::vector<Bytes> names;
    for (const auto& [name, key] : keys_.keys()) {
        names.push_back(name);
    }
    return names;
}

std::map<SlotId, Share> Run::reads(const PartitionOf& partition_of) {
    std::map<SlotId, Share> shares;
    for (const auto& [name, key] : keys_.keys()) {
        static_cast<void>(keys_.spend(1));  // Only a failed attempt has an error here.
        Hlc& until = shares[partition_of(key.name.slot)].expired_until;
        until = std::max(until, partition::gone_since(key.header, keys_.now()));
    }
    return shares;
}

// A replica does not check a large set when it applies it, because that would hold its reactor
// (storage::add_folded). So the check is made here, where it can pause, and nothing is logged yet.
Result<void> Run::check_changes(std::span<const storage::EncodedChange> changes) {
    constexpr std::uint64_t kRowsOfWork = 8;  // Checking them takes about a microsecond.
    std::uint64_t rows = 0;
    const std::function<Result<void>()> pace = [&] {
        return keys_.is_large() && ++rows % kRowsOfWork == 0 ? keys_.spend(1) : Result<void>();
    };
    for (const storage::EncodedChange& change : changes) {
        Result<void> checked = storage::check_in_steps(change, pace);
        if (!checked && checked.error().code == Errc::kCorrupt) {
            return fail(Errc::kInvalid,
                        "nothing happened, because the request has made malformed data ({}); "
                        "please report this bug",
                        checked.error().detail);
        }
        TRY(std::move(checked));
    }
    return {};
}

Result<std::map<SlotId, Share>> Run::split(const PartitionOf& partition_of, SlotId decider) {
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
    std::vector<storage::EncodedChange> all;
    if (!storage::split_change_set(written.changes, all)) {
        return commands::too_many_changes();  // One of them is larger than any entry.
    }
    if (MUTANT(txn_makes_a_malformed_cell) && !all.empty()) {
        all.back().cells.remove_suffix(1);
    }
    TRY(check_changes(all));
    for (std::size_t place = 0; place < all.size(); ++place) {
        const storage::EncodedChange& change = all[place];
        TRY(keys_.spend(1));
        partition::Outcome& changes = shares[partition_of(change.slot)].changes;
        auto& [count, out] = encoded[partition_of(change.slot)];
        if (change.summary) {
            CHECK(summary != written.summaries.end());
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
    CHECK(summary == written.summaries.end(), "each hint goes with its change");
    CHECK(increment == written.increments.end(), "each hint goes with its change");
    for (auto& [slot, set] : encoded) {
        CHECK(!shares[slot].keys.all.empty(), "an intent locks the keys of its changes");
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
        (has_intent ? owner->second : shares[decider]).changes.messages.push_back(std::move(event));
    }
    return shares;
}

}  // namespace distkv::txn
