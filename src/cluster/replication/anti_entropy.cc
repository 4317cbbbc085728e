#include "replication/anti_entropy.h"

#include "commands/active/conflicts.h"
#include "directory/pins.h"
#include "model/slot.h"
#include "partition/state/spans.h"
#include "storage/checksum.h"
#include "storage/key_load.h"

namespace distkv::replication {

namespace {

constexpr Duration kComparedStampAhead = 1500ms;  // All branches hear of it before then.
constexpr Duration kInquiryTimeout = 5s;
constexpr Duration kCompareAgainAfter = 15s;  // While regions differ.
constexpr Duration kRoundForgottenAfter = kRoundKeptFor + 1500ms;
constexpr std::size_t kUnequalKeysOfRound = 64;

std::uint64_t sum_named(const NamedSums& sums, const SumName& name) {
    return sums.contains(name) ? sums.at(name) : 0;
}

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

struct AntiEntropy::Round {
    partition::GroupState state;
    std::vector<GroupId> branches;  // The one that is led here comes first.
    Inquiry inquiry;
    std::vector<NamedSums> sums = {};  // The last answer of each branch.
};

// Returns none unless there is something to compare, and this node is the one to do it.
std::vector<GroupId> AntiEntropy::branches_of(GroupId first) const {
    const directory::State& directory = parts_.directory();
    const directory::Branch* const branch = directory.find(first);
    if (branch == nullptr || !branch->is_home() || !parts_.partitions.replicas.lead_now(first)) {
        return {};
    }
    std::vector<GroupId> all = directory.peers_of(first);
    std::ranges::copy_if(directory.followers_of(first), std::back_inserter(all),
                         [&](GroupId one) { return !directory.is_paused(*directory.find(one)); });
    all.insert(all.begin(), all.empty() ? 0 : 1, first);
    return all;
}

std::set<GroupId> AntiEntropy::alarmed() const {
    std::set<GroupId> all = differing_;
    for (const auto& [id, keyspace] : parts_.directory().contents().keyspaces) {
        for (const SlotId slot : keyspace.differing) {
            if (const auto first = parts_.directory().branch_of(id, slot);
                first && !branches_of(*first).empty()) {
                all.insert(*first);
            }
        }
    }
    return all;
}

// If this fails, the alarm is still raised here, so the next round tries again.
Task<Result<void>> AntiEntropy::note_result(GroupId first, bool differs) {
    const directory::State& directory = parts_.directory();
    const directory::Branch* const branch = directory.find(first);
    if (branch == nullptr || directory.cluster().feature_level < model::kFeatureLevel2 ||
        directory.find(branch->keyspace)->differing.contains(branch->slots.from) == differs) {
        co_return Result<void>();
    }
    const directory::NoteComparison note{branch->keyspace, branch->slots.from, differs};
    co_return co_await parts_.submit(kInquiryTimeout, note);
}

// An operator's comparison can raise the alarm at any time. So this never sleeps until the next
// turn, which may be an hour away: status would say for so long that repaired regions differ.
Task<void> AntiEntropy::run(Duration every) {
    const auto is_not_ours = [this](GroupId group) { return branches_of(group).empty(); };
    Duration until_turn = std::min<Duration>(every, 20min);  // A start is busy.
    for (GroupId last;;) {
        const Duration pause = std::min(until_turn, kCompareAgainAfter);
        co_await parts_.world.sleep_for(pause);
        until_turn -= pause;
        std::erase_if(differing_, is_not_ours);
        std::set<GroupId> due = alarmed();
        if (until_turn == 0s) {
            std::vector<GroupId> ours = parts_.host.groups();
            std::erase_if(ours, is_not_ours);
            if (const auto next = std::ranges::upper_bound(ours, last); !ours.empty()) {
                due.insert(last = next == ours.end() ? ours.front() : *next);
            }
            until_turn = every / std::max<std::int64_t>(1, std::ssize(ours));
        }
        for (const GroupId group : due) {
            // An operator's comparison waits for the same moment, and must not lose each time.
            if (const auto busy = busy_until_.find(group);
                busy != busy_until_.end() && busy->second > parts_.world.mono_now()) {
                co_await parts_.world.sleep_for(kRoundForgottenAfter);
            }
            if (const Result<BranchSums> done = co_await compare(group); !done) {
                parts_.world.log().debug("regions_not_compared",
                                         {{"group", group}, {"why", done.error()}});
            }
        }
    }
}

std::unexpected<Error> AntiEntropy::failure_at(GroupId group, const std::string& why) const {
    const directory::Branch* const branch = parts_.directory().find(group);
    const model::RegionId region = branch == nullptr ? model::RegionId() : branch->region;
    return fail(Errc::kRetry, directory::list_of(parts_.directory(), {region}) + ": " + why);
}

Task<Result<Bytes>> AntiEntropy::ask(GroupId group, Inquiry inquiry) {
    inquiry.group = group;
    const NodeId node = parts_.leader_of(group);
    if (node == NodeId{}) {
        co_return fail(Errc::kRetry, "the region is silent");
    }
    const world::Address at = world::replica_address(parts_.directory(), group, node);
    if (at == parts_.world.address()) {
        co_return co_await sums_.serve(std::move(inquiry));
    }
    co_return co_await parts_.calls.ask(at, peer::Service::kComparisons, encode(inquiry),
                                        kInquiryTimeout, {&group, 1});
}

// Asks all branches until all have their sums. That also makes the fast ones keep their snapshots.
Task<Result<std::set<SumName>>> AntiEntropy::find_unequal(Round& round) {
    CHECK(round.branches.size() >= 2);
    for (;; co_await parts_.world.sleep_for(1s)) {
        round.sums.clear();
        for (const GroupId group : round.branches) {
            const Result<Bytes> answer = co_await ask(group, round.inquiry);
            if (!answer) {
                co_return failure_at(group, answer.error().detail);
            }
            if (!answer->empty()) {
                round.sums.push_back(CO_TRY(decode_named_sums(*answer)));
            }
        }
        if (round.sums.size() == round.branches.size()) {
            break;
        }
    }
    std::set<SumName> unequal;
    for (const NamedSums& other : std::span(round.sums).subspan(1)) {
        std::vector<NamedSums::value_type> odd;
        std::ranges::set_symmetric_difference(round.sums.front(), other, std::back_inserter(odd));
        for (const auto& [name, sum] : odd) {
            unequal.insert(name);
        }
    }
    co_return unequal;
}

Task<Result<AntiEntropy::BranchSums>> AntiEntropy::compare(GroupId first) {
    const auto is_over = [this](const auto& at) { return at.second <= parts_.world.mono_now(); };
    for (;; co_await parts_.world.sleep_for(100ms)) {
        std::erase_if(busy_until_, is_over);
        if (busy_until_.try_emplace(first, MonoTime::max()).second) {
            break;
        }
    }
    Result<BranchSums> sums = co_await compare_now(first);
    busy_until_[first] = parts_.world.mono_now() + kRoundForgottenAfter;
    co_return sums;
}

Task<Result<AntiEntropy::BranchSums>> AntiEntropy::compare_now(GroupId first) {
    partition::LocalReplicas& replicas = parts_.partitions.replicas;
    const Hlc now = std::max(CO_TRY(replicas.lead_now(first))->writes.newest(),
                             Hlc::at(replicas.clock().stamping_wall()));
    Round round{.state = parts_.store.find(first)->now().state, .branches = branches_of(first)};
    if (round.branches.empty()) {
        co_return fail(Errc::kRetry, "the other regions are paused, or have no copy yet");
    }
    if (const auto silent = std::ranges::find(round.branches, NodeId{}, parts_.leader_of);
        silent != round.branches.end()) {
        co_return failure_at(*silent, "the region is silent");
    }
    round.inquiry = {.epoch = round.state.epoch,
                     .policy_version = round.state.policy_version,
                     .at = partition::end_of_tick(
                         now.ahead_by(kComparedStampAhead + 100ms * std::ssize(round.branches)))};
    const std::set<SumName> slots = CO_TRY(co_await find_unequal(round));
    ++(slots.empty() ? counts_.equal : counts_.unequal);
    BranchSums sums;
    for (std::size_t i = MUTANT(replication_omits_its_own_sum) ? 1 : 0; i < round.branches.size();
         ++i) {
        sums[round.branches[i]] = std::move(round.sums[i]);
    }
    if (const Result<void> done = co_await repair_slots(round, slots); !done) {
        parts_.world.log().warn("regions_not_repaired", {{"group", first}, {"why", done.error()}});
    }
    static_cast<void>(co_await note_result(first, !slots.empty()));
    co_return sums;
}

Task<Result<void>> AntiEntropy::repair_slots(Round& round, const std::set<SumName>& slots) {
    const GroupId first = round.branches.front();
    differing_.erase(first);
    round.inquiry.kind = Inquiry::Kind::kKeys;
    for (std::size_t keys = 0; const auto& [slot, none] : slots) {
        differing_.insert(first);
        round.inquiry.slot = slot;
        const std::set<SumName> names = CO_TRY(co_await find_unequal(round));
        for (const SumName& name : names) {
            const Result<void> repaired = co_await repair(round, name);
            const directory::Keyspace* const keyspace =
                parts_.directory().find(round.state.keyspace);
            const bool may_name = keyspace != nullptr && !keyspace->pin.is_set();
            parts_.world.log().error("regions_differ",
                                     {{"group", first},
                                      {"key", may_name ? name.second.substr(0, 256) : "(pinned)"},
                                      {"then", !repaired ? repaired.error().detail
                                               : round.state.rules().merges ? "logged as a conflict"
                                                                            : "written anew"}});
            if (++keys == kUnequalKeysOfRound) {
                co_return Result<void>();
            }
        }
    }
    co_return Result<void>();
}

Task<Result<void>> AntiEntropy::repair(const Round& round, SumName name) {
    CHECK(round.sums.size() == round.branches.size(), "a majority is one of all regions");
    Inquiry asked = round.inquiry;
    asked.kind = round.state.rules().merges ? Inquiry::Kind::kLog : Inquiry::Kind::kDump;
    asked.key = name.second;
    if (round.state.rules().merges) {
        for (const GroupId group : round.branches) {
            static_cast<void>(CO_TRY(co_await ask(group, asked)));
        }
        co_return Result<void>();
    }
    const auto sum_of = [&name](const NamedSums& sums) { return sum_named(sums, name); };
    const auto right = std::ranges::find_if(round.sums, [&](const NamedSums& one) {
        return 2 * std::ranges::count(round.sums, sum_of(one), sum_of) > std::ssize(round.sums);
    });
    if (right == round.sums.end()) {
        co_return fail(Errc::kInvalid, "no majority of regions agrees");
    }
    const Bytes answer = CO_TRY(co_await ask(round.branches[right - round.sums.begin()], asked));
    model::Reply read = CO_TRY(model::decode_reply(answer));
    read.answers.resize(2);
    const auto* const info = std::get_if<model::KeyInfo>(&read.answers[0].answer);
    const auto* const bulk = std::get_if<model::MaybeBytes>(&read.answers[1].answer);
    if (info == nullptr || info->type == 0 || bulk == nullptr || !*bulk) {
        co_return fail(Errc::kInvalid, "the majority has no value to write");
    }
    const Bytes dumped = (*bulk)->substr((*bulk)->find('\n') + 1);
    const model::Call restore{
        .words = {"restore", asked.key, std::to_string(info->expires_ms.value_or(0)),
                  dumped.substr(0, dumped.size() - 2), "REPLACE", "ABSTTL"},
        .writes = true};
    const model::Request request{
        .context = {.keyspace = round.state.keyspace, .write_level = model::WriteLevel::kQuorum},
        .policy_version = asked.policy_version,
        .watched = {{.key = asked.key, .version = read.answers[0].version}},
        .ops = {{asked.key, restore}}};
    const model::Reply reply =
        CO_TRY(co_await parts_.partitions.writes.submit(round.branches[0], request));
    if (reply.watched_changed || std::holds_alternative<Error>(reply.answers.front().answer)) {
        co_return fail(Errc::kRetry, "the home has another version, or refuses the value");
    }
    ++counts_.repaired;
    co_return Result<void>();
}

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
    CHECK(!parts_.partitions.upkeep.held.contains(id), "one comparison holds a branch at a time");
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
            CHECK(parts_.partitions.upkeep.held.contains(asked.group), "nothing was collected");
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
    CHECK(cells.at && cells.as_of, "all regions are summed up as of the same stamp");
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
    CO_TRY(co_await parts_.partitions.proposer.write_merged(asked.group, make));
    co_return Bytes();
}

}  // namespace distkv::replication
