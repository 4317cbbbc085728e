#include "replication/relay.h"

#include "world/deadline.h"

namespace distkv::replication {

using partition::Followed;

namespace {

constexpr Duration kEvery = 250ms;
constexpr Duration kSilent = 1s;  // A home counts as silent after this long.
constexpr Duration kGoesOn = 5s;  // Keep asking this long after a relay had newer data.
constexpr Duration kRelayTimeout = 5s;
constexpr Duration kKeep = 30s;                             // This much of a branch's log stays.
constexpr std::size_t kAnswerBytes = std::size_t{1} << 20;  // Unless one entry is larger.

// Adds to `to` the home's entries that these entries of a branch's log contain, up to bytes_max but
// at least one. Returns the index in the branch's log at which to continue.
Result<std::uint64_t> add_followed(const std::vector<raft::Entry>& entries, std::uint64_t index,
                                   std::size_t bytes_max, Followed& to) {
    std::size_t bytes = 0;
    for (const raft::Entry& entry : entries) {
        const std::optional<Followed> next = TRY(partition::followed_in(entry, to.source));
        if (next && next->until > to.until) {
            if (next->after > to.until) {
                break;  // Entries after a gap are useless.
            }
            for (std::uint64_t at = to.until - next->after; at < next->entries.size(); ++at) {
                const Bytes& one = next->entries[static_cast<std::size_t>(at)];
                if (bytes > 0 && bytes + one.size() > bytes_max) {
                    return index;
                }
                bytes += one.size();
                CHECK(next->after + at == to.until, "a relay skips and repeats no entry");
                to.entries.push_back(one);
                ++to.until;
            }
        }
        index = entry.index + 1;
    }
    return index;
}

std::vector<GroupId> sources_of(const std::vector<CatchUpRequest>& lacking) {
    std::vector<GroupId> sources(lacking.size());
    std::ranges::transform(lacking, sources.begin(), &CatchUpRequest::source);
    return sources;
}

}  // namespace

void fields(auto& f, base::Like<std::vector<CatchUpRequest>> auto& lacking) {
    f.version(1);
    f.list(lacking, base::limits::kGroupsMax, "branch",
           [](auto& f, auto& one) { f(one.group, one.source, one.after, one.reign); });
}

void fields(auto& f, base::Like<Relayed> auto& relayed) {
    f.version(1);
    f.list(relayed.ages, base::limits::kGroupsMax, "age",
           [](auto& f, auto& age) { f.number(age, INT64_MAX); });
    f.tail(relayed.batch, decode_batch);
    f.check(relayed.batch.parts.size() == relayed.ages.size(),
            "the numbers of parts and ages differ");
}

Bytes encode(const std::vector<CatchUpRequest>& lacking) {
    return base::to_bytes(lacking);
}

Result<std::vector<CatchUpRequest>> decode_catch_up_requests(ByteView bytes) {
    return base::from_bytes<std::vector<CatchUpRequest>>(bytes);
}

Bytes encode(const Relayed& relayed) {
    return base::to_bytes(relayed);
}

Result<Relayed> decode_relayed(ByteView bytes) {
    return base::from_bytes<Relayed>(bytes);
}

Relay::Relay(Parts parts) : parts_(std::move(parts)), under_way_(parts_.world.scheduler()) {
    parts_.calls.serve(peer::Service::kRelays, [this](peer::Call& call, Bytes question) {
        return serve(call, std::move(question));
    });
}

// ---- Answering

Task<Result<Bytes>> Relay::serve(peer::Call& call, Bytes question) {
    const std::vector<CatchUpRequest> lacking = CO_TRY(decode_catch_up_requests(question));
    CO_TRY(parts_.calls.will_carry(call, sources_of(lacking)));
    Relayed relayed;
    std::size_t bytes = 0;
    for (const CatchUpRequest& one : lacking) {
        const std::set<GroupId> followers = parts_.directory().followers_of(one.source);
        for (const GroupId mine : followers) {
            if (mine == one.group || parts_.host.find(mine) == nullptr) {
                continue;
            }
            // Read the freshness first, so that the part has all that was here at that moment.
            const auto fresh = parts_.partitions.replicas.freshness_of(mine);
            Result<Part> part =
                co_await entries_after(one, mine, kAnswerBytes - std::min(kAnswerBytes, bytes));
            if (!part) {
                continue;
            }
            bytes += bytes_of(*part);
            if (bytes > kPartsBytesMax && !relayed.batch.parts.empty()) {
                break;  // The rest waits for the next question.
            }
            part->is_all = part->is_all && fresh.has_value();
            part->closed = part->is_all ? fresh->closed : Hlc{};
            part->acknowledged = part->is_all ? fresh->acknowledged : Hlc{};
            part->settled = part->is_all ? std::min(fresh->safe, fresh->closed) : Hlc{};
            const bool claims_more = MUTANT(replication_relays_as_current);
            relayed.ages.push_back(part->is_all && !claims_more ? fresh->age : Duration{0});
            relayed.batch.parts.push_back(*std::move(part));
            break;
        }
    }
    CHECK(relayed.ages.size() == relayed.batch.parts.size());
    co_return packer_.pack(encode(relayed));
}

// Returns the entries after the asking branch's position, as many as fit.
Task<Result<Part>> Relay::entries_after(const CatchUpRequest& lacking, GroupId mine,
                                        std::size_t bytes_max) {
    const partition::StoreMachine* const machine = parts_.store.find(mine);
    const multiraft::GroupView* const group = parts_.host.find(mine);
    if (machine == nullptr || group == nullptr ||
        machine->now().followed.source != lacking.source ||
        machine->now().tip().reign != lacking.reign) {
        co_return fail(Errc::kNotFound,
                       "this node has no replica that has the writes of that home region");
    }
    const std::uint64_t life = group->life;
    const std::uint64_t have = machine->now().followed.index;
    Part part{.group = lacking.group,
              .what = {.source = lacking.source, .after = lacking.after, .until = lacking.after},
              .epoch = machine->now().state.epoch};
    if (have > lacking.after && bytes_max > 0) {
        const std::uint64_t index = CO_TRY(co_await find(mine, lacking.source, lacking.after));
        CHECK(index > 0);
        const auto entries = CO_TRY(co_await parts_.host.committed(mine, index - 1, bytes_max));
        const std::uint64_t next = CO_TRY(add_followed(entries, index, bytes_max, part.what));
        resume_points_[lacking.group] = {
            .life = life, .source = lacking.source, .after = part.what.until, .index = next};
    }
    CHECK(part.what.entries.size() == part.what.until - part.what.after);
    part.is_all = part.what.until >= have;
    co_return part;
}

// Finds the entry of the branch's log that continues after this position of the home's log. It uses
// binary search: positions ascend along the log.
Task<Result<std::uint64_t>> Relay::find(GroupId mine, GroupId source, std::uint64_t after) {
    const multiraft::GroupView* const group = parts_.host.find(mine);
    for (const auto& [asks, place] : resume_points_) {
        if (group != nullptr && place.life == group->life && place.source == source &&
            place.after == after && place.index > 0) {
            co_return place.index;
        }
    }
    std::uint64_t below = 0;  // Entries up to here are cut, or already searched.
    std::uint64_t above = group == nullptr ? 0 : group->applied.at.index + 1;
    std::uint64_t found = 0;
    while (below + 1 < above) {
        const std::uint64_t middle = below + (above - below) / 2;
        std::uint64_t index = middle;
        std::optional<Followed> followed;
        while (!followed && index < above) {
            const auto entries = co_await parts_.host.committed(mine, index - 1, 1);
            if (!entries && entries.error().code != Errc::kNotFound) {
                co_return std::unexpected(entries.error());
            }
            if (!entries || entries->empty()) {
                break;
            }
            followed = CO_TRY(partition::followed_in(entries->front(), source));
            index += followed ? 0 : 1;
        }
        if (!followed && index < above) {
            below = middle;  // The log does not reach back so far.
        } else if (followed && followed->after <= after) {
            found = index;
            below = index;
        } else {
            above = middle;
        }
    }
    if (found == 0) {
        co_return fail(Errc::kNotFound, "the log is already truncated there");
    }
    co_return found;
}

// ---- Asking

// Returns the branches led here whose home is silent, grouped by the node to ask.
std::map<world::Address, std::vector<CatchUpRequest>> Relay::silent_ones() {
    std::map<world::Address, std::vector<CatchUpRequest>> silent;
    const directory::State& directory = parts_.directory();
    for (const GroupId group : parts_.host.groups()) {
        const partition::StoreMachine* const machine = parts_.store.find(group);
        const multiraft::GroupView* const here = parts_.host.find(group);
        const directory::Branch* const branch = directory.find(group);
        if (machine == nullptr || !here->is_leader() || machine->now().state.is_home() ||
            !machine->now().is_whole() || branch == nullptr || branch->is_twin() ||
            directory.is_paused(*branch)) {
            continue;
        }
        // A branch that heard more from another one than from the home goes on asking it.
        const auto age = parts_.partitions.replicas.age_of(group);
        const auto relayed = relayed_.find(group);
        const bool is_relayed =
            relayed != relayed_.end() && parts_.world.mono_now() < relayed->second;
        const GroupId source = machine->now().state.follows;
        std::vector<GroupId> others;
        std::ranges::copy_if(directory.followers_of(source), std::back_inserter(others),
                             [&](GroupId other) { return other != group; });
        if (others.empty() || machine->now().followed.source != source ||
            (age && *age < kSilent && !is_relayed)) {
            continue;
        }
        const GroupId other = others[turn_ % others.size()];
        const world::Address at = world::replica_address(directory, other, parts_.leader_of(other));
        if (at.node != NodeId{} && at.node != parts_.world.node() && !asked_.contains(at)) {
            silent[at].push_back(
                {group, source, machine->now().followed.index, machine->now().tip().reign});
        }
    }
    return silent;
}

Task<void> Relay::run() {
    for (;;) {
        co_await parts_.world.sleep_aligned(kEvery);
        ++turn_;
        keep_logs();
        ask_all();
    }
}

// Keeps the last part of each branch's log, because a branch that asks lacks only what was sent
// since the home fell silent. A home's next leader needs it, too.
//
// The part is measured by stamps, so it stays while a region is cut off: it may hold orphans.
void Relay::keep_logs() {
    std::map<GroupId, Kept> all;
    for (const GroupId group : parts_.host.groups()) {
        const partition::StoreMachine* const machine = parts_.store.find(group);
        if (machine == nullptr || !machine->now().state.has_branches) {
            continue;
        }
        const partition::Record& record = machine->now();
        const raft::Core& core = parts_.host.find(group)->core;
        Kept& kept = all[group] = kept_[group];
        if (record.seen.newest() >= kept.newest.ahead_by(kKeep / 2)) {
            kept = {
                .from = kept.next, .next = record.mark.at.index, .newest = record.seen.newest()};
        }
        if (core.role() != raft::Role::kLeader || !record.state.is_home()) {
            parts_.host.keep_log(group, std::max(kept.from, core.log().cut().index));
        }
    }
    kept_ = std::move(all);
}

void Relay::ask_all() {
    for (auto& [at, lacking] : silent_ones()) {
        asked_.insert(at);
        under_way_.spawn("relay", ask(at, std::move(lacking)));
    }
}

Task<void> Relay::ask(world::Address at, std::vector<CatchUpRequest> lacking) {
    CHECK(!lacking.empty());
    CHECK(asked_.contains(at), "one request to a node at a time");
    const MonoTime asked_at = parts_.world.mono_now();
    const auto answer = co_await parts_.calls.ask(at, peer::Service::kRelays, encode(lacking),
                                                  kRelayTimeout, sources_of(lacking));
    Result<bool> has_more;
    if (answer) {
        has_more = co_await take(*answer, asked_at, lacking);
    } else {
        has_more = std::unexpected(answer.error());
    }
    asked_.erase(at);
    if (!has_more) {
        parts_.world.log().debug("relay_failed", {{"node", at.node}, {"why", has_more.error()}});
    } else if (*has_more) {
        ask_all();
    }
}

// Returns whether there is more than fitted into the answer.
Task<Result<bool>> Relay::take(Bytes answer, MonoTime asked_at,
                               const std::vector<CatchUpRequest>& lacking) {
    Relayed relayed = CO_TRY(decode_relayed(CO_TRY(packer_.unpack(answer))));
    bool more = false;
    for (std::size_t i = 0; i < relayed.batch.parts.size(); ++i) {
        Part& part = relayed.batch.parts[i];
        if (std::ranges::find(lacking, part.group, &CatchUpRequest::group) == lacking.end()) {
            co_return fail(Errc::kCorrupt,
                           "the reply names a region's copy that was not requested");
        }
        const auto current_at =
            part.is_all ? std::optional(asked_at - relayed.ages[i]) : std::nullopt;
        const auto age = parts_.partitions.replicas.age_of(part.group);
        const MonoTime before = age ? parts_.world.mono_now() - *age : MonoTime{};
        const std::uint64_t until = part.what.until;
        const bool is_new = until > part.what.after;
        // A branch that cannot take it must not keep the others waiting.
        const auto standing = co_await world::with_deadline(
            parts_.world.scheduler(), parts_.world.mono_now() + kRelayTimeout,
            parts_.partitions.follower.follow(part.group, std::move(part.what),
                                              {.epoch = part.epoch,
                                               .current_at = current_at,
                                               .closed = part.closed,
                                               .acknowledged = part.acknowledged,
                                               .settled = part.settled}));
        more = more || (!part.is_all && is_new && standing && standing->taken >= until);
        if (standing && current_at && before < *current_at) {
            relayed_[part.group] = parts_.world.mono_now() + kGoesOn;
        }
    }
    co_return more;
}

}  // namespace distkv::replication
