#include "raft/membership.h"

namespace distkv::raft {

namespace {

using Members = std::vector<Member>;

const Member* find_in(const Members& members, ReplicaId id) {
    const auto found = std::ranges::lower_bound(members, id, {}, &Member::id);
    return found != members.end() && found->id == id ? &*found : nullptr;
}

std::vector<ReplicaId> ids_of(std::initializer_list<const Members*> lists) {
    std::vector<ReplicaId> ids;
    for (const Members* members : lists) {
        for (const Member& member : *members) {
            ids.push_back(member.id);
        }
    }
    std::ranges::sort(ids);
    const auto doubled = std::ranges::unique(ids);
    ids.erase(doubled.begin(), doubled.end());
    return ids;
}

bool is_majority(const Members& voters, const std::function<bool(ReplicaId)>& has) {
    const auto count = std::ranges::count_if(voters, [&](const Member& m) { return has(m.id); });
    return static_cast<std::size_t>(count) > voters.size() / 2;
}

// Returns the highest number that more than half of the voters have reached.
std::uint64_t majority_reached(const Members& voters,
                               const std::function<std::uint64_t(ReplicaId)>& of) {
    if (voters.empty()) {
        return UINT64_MAX;
    }
    std::array<std::uint64_t, kVotersMax> reached{};
    CHECK(voters.size() <= reached.size());
    std::ranges::transform(voters, reached.begin(), [&](const Member& m) { return of(m.id); });
    const std::span numbers(reached.data(), voters.size());
    std::ranges::sort(numbers, std::greater<>());
    return numbers[voters.size() / 2];
}

// Returns the highest number that voters in regions_min regions have reached.
std::uint64_t regions_reached(const Membership& membership,
                              const std::function<std::uint64_t(ReplicaId)>& of) {
    std::vector<std::pair<RegionLabel, std::uint64_t>> best;
    const auto take = [&](const Members& voters) {
        for (const Member& member : voters) {
            auto found = std::ranges::find(best, member.region,
                                           &std::pair<RegionLabel, std::uint64_t>::first);
            if (found == best.end()) {
                best.emplace_back(member.region, of(member.id));
            } else {
                found->second = std::max(found->second, of(member.id));
            }
        }
    };
    take(membership.voters);
    const std::size_t wanted = std::min<std::size_t>(membership.regions_min, best.size());
    if (wanted < 2) {
        return UINT64_MAX;
    }
    std::ranges::sort(best, std::greater<>(), &std::pair<RegionLabel, std::uint64_t>::second);
    return best[wanted - 1].second;
}

void member_fields(auto& f, auto& members, std::size_t count_max) {
    ReplicaId before = kNobody;
    f.list(members, count_max, "member", [&before](auto& f, auto& member) {
        std::uint8_t flags = 0;  // None are defined.
        f(member.id, flags, member.region, member.priority);
        f.check(before < member.id && flags == 0,
                "members must ascend from replica 1, and have no flags");
        before = member.id;
    });
}

void append_text(std::string& out, std::string_view title, const Members& members) {
    if (members.empty()) {
        return;
    }
    out += out.empty() ? "" : ", ";
    out += title;
    for (const Member& member : members) {
        out += ' ';
        out += to_string(member.id);
    }
}

void take_out(Members& members, ReplicaId id) {
    std::erase_if(members, [id](const Member& member) { return member.id == id; });
}

void put(Members& members, const Member& member) {
    take_out(members, member.id);
    members.insert(std::ranges::lower_bound(members, member.id, {}, &Member::id), member);
}

// Counts the voters that are in only one of the two lists.
std::size_t difference(const Members& before, const Members& after) {
    const auto missing = [](const Members& from, const Members& in) {
        return std::ranges::count_if(from, [&in](const Member& member) {
            return std::ranges::find(in, member.id, &Member::id) == in.end();
        });
    };
    return static_cast<std::size_t>(missing(before, after) + missing(after, before));
}

Result<void> check_names(const Change& change, const Membership& now) {
    std::set<ReplicaId> named;
    const auto name = [&named](ReplicaId id) -> Result<void> {
        if (id == kNobody) {
            return fail(Errc::kInvalid, "replicas are numbered from 1");
        }
        if (!named.insert(id).second) {
            return fail(Errc::kInvalid,
                        "replica " + to_string(id) + " is named twice in one change");
        }
        return {};
    };
    for (const Members* members : {&change.add_voters, &change.add_learners}) {
        for (const Member& member : *members) {
            TRY(name(member.id));
        }
    }
    for (const ReplicaId id : change.remove) {
        TRY(name(id));
        if (now.find(id) == nullptr) {
            return fail(Errc::kInvalid,
                        "replica " + to_string(id) + " is no member and cannot be removed");
        }
    }
    return {};
}

Result<Membership> leave(const Change& change, const Membership& now) {
    if (!change.add_voters.empty() || !change.add_learners.empty() || !change.remove.empty() ||
        change.regions_min) {
        return fail(Errc::kInvalid, "to leave the joint membership is a change of its own");
    }
    if (!now.is_joint()) {
        return fail(Errc::kInvalid, "the membership is not joint: nothing to leave");
    }
    Membership next = now;
    next.outgoing.clear();
    return next;
}

Result<void> check_result(const Membership& next, const Membership& now) {
    if (next.voters.empty()) {
        return fail(Errc::kInvalid, "a group needs a voter: none would be left");
    }
    if (next.voters.size() > kVotersMax || next.everyone().size() > kMembersMax) {
        return fail(Errc::kInvalid, "a group has at most " + std::to_string(kMembersMax) +
                                        " members, and " + std::to_string(kVotersMax) + " voters");
    }
    if (next == now) {
        return fail(Errc::kInvalid, "the change alters nothing");
    }
    return {};
}

}  // namespace

bool Membership::is_voter(ReplicaId id) const {
    return find_in(voters, id) != nullptr || find_in(outgoing, id) != nullptr;
}

bool Membership::is_learner(ReplicaId id) const {
    return !is_voter(id) && find_in(learners, id) != nullptr;
}

const Member* Membership::find(ReplicaId id) const {
    for (const Members* members : {&voters, &learners, &outgoing}) {
        if (const Member* found = find_in(*members, id)) {
            return found;
        }
    }
    return nullptr;
}

std::vector<ReplicaId> Membership::everyone() const {
    return ids_of({&voters, &outgoing, &learners});
}

std::vector<ReplicaId> Membership::all_voters() const {
    return ids_of({&voters, &outgoing});
}

bool Membership::is_quorum(const std::function<bool(ReplicaId)>& has) const {
    return is_majority(voters, has) && (outgoing.empty() || is_majority(outgoing, has));
}

std::uint64_t Membership::reached(const std::function<std::uint64_t(ReplicaId)>& of) const {
    return std::min(majority_reached(voters, of), majority_reached(outgoing, of));
}

std::uint64_t Membership::committed(const std::function<std::uint64_t(ReplicaId)>& of) const {
    const std::uint64_t by_majority = reached(of);
    return regions_min < 2 ? by_majority : std::min(by_majority, regions_reached(*this, of));
}

void fields(auto& f, base::Like<Membership> auto& membership) {
    f.version(1);
    member_fields(f, membership.voters, kVotersMax);
    member_fields(f, membership.outgoing, kVotersMax);
    member_fields(f, membership.learners, kMembersMax);
    f(membership.regions_min);
    f.flag(membership.auto_leave, "auto_leave");
    f.check(!membership.voters.empty(), "a membership has at least one voter");
}

Bytes Membership::encode() const {
    return base::to_bytes(*this);
}

Result<Membership> Membership::decode(ByteView bytes) {
    return base::from_bytes<Membership>(bytes);
}

std::string to_string(const Membership& membership) {
    std::string text;
    append_text(text, "voters", membership.voters);
    append_text(text, "outgoing", membership.outgoing);
    append_text(text, "learners", membership.learners);
    return text;
}

// ---- Changes

Result<Membership> apply(const Change& change, const Membership& now) {
    if (change.leave) {
        return leave(change, now);
    }
    if (now.is_joint()) {
        return fail(Errc::kInvalid, "the membership is joint: leave that first, then change again");
    }
    TRY(check_names(change, now));
    Membership next = now;
    for (const Member& member : change.add_voters) {
        take_out(next.learners, member.id);
        put(next.voters, member);
    }
    for (const Member& member : change.add_learners) {
        take_out(next.voters, member.id);
        put(next.learners, member);
    }
    for (const ReplicaId id : change.remove) {
        take_out(next.voters, id);
        take_out(next.learners, id);
    }
    next.regions_min = change.regions_min.value_or(now.regions_min);
    TRY(check_result(next, now));
    // Majorities of two sets that differ by one voter always overlap. Otherwise they may not.
    if (change.joint || difference(now.voters, next.voters) > 1) {
        next.outgoing = now.voters;
    }
    next.auto_leave = change.auto_leave;
    return next;
}

}  // namespace distkv::raft
