#include "raft/membership.h"

#include "base/fields.h"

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

}  // namespace distkv::raft
