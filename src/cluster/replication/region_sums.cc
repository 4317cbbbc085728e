#include "replication/region_sums.h"

#include "base/fields.h"
#include "commands/active/conflicts.h"
#include "model/slot.h"
#include "storage/checksum.h"
#include "storage/version_walk.h"

namespace distkv::replication {

namespace {

constexpr Duration kStampClosedWithin = 6s;  // Then a region is taken to be silent.
constexpr Duration kRestWhileSumming = 2ms;
constexpr std::size_t kNamedSumsBytesMax = std::size_t{8} << 20;

using SumList = std::vector<std::pair<SumName, std::uint64_t>>;
constexpr auto kSumListFields = [](auto& f, auto& sums) {
    f.version(1);
    f.until_end(sums, [](auto& f, auto& one) {
        f.number(one.first.first, model::kSlots - 1, "slot");
        f.bytes(one.first.second, base::limits::kKeyBytesMax);
        f.fixed(one.second);
    });
};

}  // namespace

void fields(auto& f, base::Like<Inquiry> auto& inquiry) {
    f.version(1);
    f.choice(inquiry.kind, Inquiry::Kind::kLog, "kind");
    f(inquiry.group, inquiry.epoch, inquiry.policy_version, inquiry.at);
    f.number(inquiry.slot, model::kSlots - 1, "slot");
    f.bytes(inquiry.key, base::limits::kKeyBytesMax);
}

Bytes encode(const Inquiry& inquiry) {
    return base::to_bytes(inquiry);
}

Result<Inquiry> decode_inquiry(ByteView bytes) {
    return base::from_bytes<Inquiry>(bytes);
}

Result<NamedSums> decode_named_sums(ByteView bytes) {
    const SumList list = TRY(base::from_bytes<SumList>(bytes, {}, kSumListFields));
    return NamedSums(list.begin(), list.end());
}

RegionSums::RegionSums(const Parts& parts) : parts_(parts), tasks_(parts.world.scheduler()) {
    parts_.calls.serve(peer::Service::kComparisons,
                       [this](peer::Call& call, Bytes bytes) -> Task<Result<Bytes>> {
                           Inquiry asked = CO_TRY(decode_inquiry(bytes));
                           CO_TRY(parts_.calls.will_carry(call, {&asked.group, 1}));
                           co_return co_await serve(std::move(asked));
                       });
}

// A branch that has not joined its home may hold lost writes, and a busy one has half a backlog.
Result<partition::Leading*> RegionSums::lead(const Inquiry& asked) {
    partition::Leading* const leading = TRY(parts_.partitions.replicas.lead_now(asked.group));
    const partition::Record& record = parts_.store.find(asked.group)->now();
    const partition::GroupState& state = record.state;
    const partition::Peering& peering = leading->active.proposed;
    const bool is_whole =
        state.rules().has_peers
            ? peering.is_whole(state) && !peering.is_busy() && !peering.is_outdated
            : state.is_home() || record.followed.source == state.follows;
    if (!state.is_decided() || !is_whole || state.epoch != asked.epoch ||
        state.policy_version != asked.policy_version) {
        return fail(Errc::kRetry, "this region's copy is changing");
    }
    return leading;
}

Task<Result<Bytes>> RegionSums::serve(Inquiry asked) {
    static_cast<void>(CO_TRY(lead(asked)));
    if (!rounds_.contains(asked.group)) {
        tasks_.spawn("region_sums", keep(rounds_[asked.group] = {asked}));
    }
    Round& round = rounds_.at(asked.group);
    if (round.first.at != asked.at || (asked.kind != Inquiry::Kind::kSlots && !round.cells.at)) {
        co_return fail(Errc::kRetry, "this region's copy is in another comparison");
    }
    round.asked_at = parts_.world.mono_now();
    if (asked.kind == Inquiry::Kind::kSlots) {
        co_return round.slots;
    }
    partition::CellRange slot = round.cells;
    slot.rows = storage::slots(round.space, {asked.slot, {asked.slot.value + 1}});
    auto answering = asked.kind == Inquiry::Kind::kKeys   ? sum(std::move(slot), true)
                     : asked.kind == Inquiry::Kind::kDump ? dump(asked)
                                                          : log(asked);
    co_return co_await std::move(answering);
}

Task<void> RegionSums::keep(Round& round) {
    const GroupId id = round.first.group;
    parts_.partitions.upkeep.held[id] = round.first.at;
    const Result<void> taken = co_await take_snapshot(round);
    parts_.partitions.upkeep.held.erase(id);
    if (taken) {
        round.slots = co_await sum(round.cells, false);
    } else {
        round.slots = std::unexpected(taken.error());
    }
    do {
        co_await parts_.world.sleep_for(1s);
    } while (parts_.world.mono_now() < round.asked_at + kRoundKeptFor);
    rounds_.erase(id);
}

// A difference brings only the newest version of each cell, so the past before it cannot be read.
Task<Result<void>> RegionSums::take_snapshot(Round& round) {
    const Inquiry& asked = round.first;
    const partition::Leading* leading = CO_TRY(lead(asked));
    const auto began = std::pair(leading->tenure, leading->active.proposed.backlog.end);
    if (leading->writes.newest() > asked.at) {
        co_return fail(Errc::kRetry, "the timestamp has passed");
    }
    for (const auto due = parts_.world.mono_now() + kStampClosedWithin;
         parts_.world.mono_now() < due;) {
        co_await parts_.world.sleep_for(100ms);
        leading = CO_TRY(lead(asked));
        if (began != std::pair(leading->tenure, leading->active.proposed.backlog.end)) {
            break;
        }
        const partition::StoreMachine& machine = *parts_.store.find(asked.group);
        const partition::GroupState& state = machine.now().state;
        const auto report = parts_.partitions.recency.report(asked.group);
        if (report && leading->active.news.is_fenced(state) &&
            std::min(report->fresh.safe, leading->active.news.closed_by_all(state)) >= asked.at) {
            CO_TRY(machine.check_past(asked.at));
            round.space = state.space();
            round.cells = partition::CellRange::all_of(parts_.store, asked.group);
            model::VersionVector& as_of = round.cells.as_of.emplace();
            for (const auto& [origin, stamp] : machine.now().seen.entries()) {
                as_of.raise({asked.at, origin});
            }
            co_return Result<void>();
        }
    }
    co_return fail(Errc::kRetry,
                   "this region's copy has not reached the timestamp through its log");
}

Task<Result<Bytes>> RegionSums::sum(partition::CellRange cells, bool by_key) {
    SumList sums;
    SumName name;
    storage::Summer summer;
    std::size_t bytes = 0;
    const auto end_sum = [&] {
        if (const storage::Checksum one = std::exchange(summer, {}).finish(); one.keys > 0) {
            bytes += sizeof(storage::Checksum) + name.second.size();
            sums.emplace_back(name, one.low);
        }
    };
    const auto each = [&](const storage::VersionKey& row, ByteView value) -> Result<void> {
        if (row.name.slot != name.first || (by_key && row.name.key != name.second)) {
            end_sum();
            name = {row.name.slot, by_key ? row.name.key : ""};
        }
        // A cell that cannot be read is left out, and so makes a difference.
        if (auto cell =
                row.is_summary() ? fail(Errc::kNotFound, "") : storage::decode_effect(row, value)) {
            summer.add(storage::key_prefix(row.name), *std::move(cell));
        }
        return bytes < kNamedSumsBytesMax ? Result<void>()
                                          : fail(Errc::kInvalid, "a slot has too many keys");
    };
    const auto rest = [this]() -> Task<Result<void>> {
        co_await parts_.world.sleep_for(kRestWhileSumming);
        co_return Result<void>();
    };
    CO_TRY(co_await partition::walk_cells(parts_.store, std::move(cells), each, rest));
    end_sum();
    co_return base::to_bytes(sums, kSumListFields);
}

Task<Result<Bytes>> RegionSums::dump(Inquiry asked) {
    const model::Request request{
        .context = {.keyspace = parts_.store.find(asked.group)->now().state.keyspace,
                    .level = model::Level::kEventual},
        .policy_version = asked.policy_version,
        .ops = {{asked.key, model::Look{}},
                {asked.key, model::Call{.words = {"dump", asked.key}}}}};
    co_return model::encode(CO_TRY(co_await parts_.partitions.reads.read(asked.group, request)));
}

Task<Result<Bytes>> RegionSums::log(Inquiry asked) {
    const auto make = [&asked](commands::Workspace& keys, partition::Merged&) {
        return commands::log_difference(keys, asked.key);
    };
    const partition::GroupState& state = parts_.store.find(asked.group)->now().state;
    if (!state.rules().merges || !state.holds(model::slot_of(asked.key))) {
        co_return fail(Errc::kInvalid, "this region's copy has no conflict log for that key");
    }
    CO_TRY(co_await parts_.partitions.writes.write_merged(asked.group, make));
    co_return Bytes();
}

}  // namespace distkv::replication
