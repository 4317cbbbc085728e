#include "partition/group_state.h"

#include <string>

namespace distkv::partition {

using base::Errc;
using base::Result;

namespace {

constexpr std::uint8_t kVersion = 4;
constexpr std::uint8_t kHasBranches = 1;
constexpr std::uint8_t kHasStandbys = 2;
constexpr std::uint8_t kNeedsStandby = 4;

}  // namespace

Result<void> GroupState::check_next(const GroupState& next) const {
    if (!next.is_decided() || next.slots.from >= next.slots.until ||
        next.slots.until.value > model::kSlots) {
        return base::fail(Errc::kInvalid, "a partition has a keyspace and at least one slot");
    }
    if (!is_decided()) {
        return {};
    }
    if (next.keyspace != keyspace || next.lineage != lineage) {
        return base::fail(Errc::kInvalid, "this group holds a part of keyspace " +
                                              to_string(keyspace) + ", lineage " +
                                              std::to_string(lineage) + ", and no other");
    }
    if (next.own_space != own_space) {
        return base::fail(Errc::kInvalid, "the rows of this group stay where they are");
    }
    if (next.follows != follows && next.epoch <= epoch) {
        return base::fail(Errc::kInvalid, "who takes writes changes with the epoch only");
    }
    if (sealed && !next.sealed && next.epoch == epoch) {
        return base::fail(Errc::kInvalid,
                          "a sealed group takes writes again with another epoch only");
    }
    if (next.epoch == epoch && next.standbys_version < standbys_version) {
        return base::fail(Errc::kInvalid, "the group knows of later standbys");
    }
    if (next.epoch < epoch || next.policy_version < policy_version) {
        return base::fail(Errc::kInvalid, "epoch " + std::to_string(epoch) + " and policy " +
                                              std::to_string(policy_version) + " do not go back");
    }
    return {};
}

bool GroupState::knows_other_homes() const {
    return after != time::Hlc{} || home_since > 0 || has_branches || has_standbys ||
           needs_standby || standbys_version > 0 || !standbys.empty();
}

bool GroupState::says_more() const {
    const GroupState plain;
    return own_space != plain.own_space || origin != plain.origin ||
           history_ms != plain.history_ms || follows != plain.follows || knows_other_homes();
}

void GroupState::encode(base::Encoder& out) const {
    const std::uint8_t version = limit != model::MemoryLimit{} ? kVersion
                                 : knows_other_homes()         ? 3
                                 : says_more()                 ? 2
                                                               : 1;
    out.fixed(version);
    out.varint(keyspace.value);
    out.varint(policy_version);
    out.varint(lineage);
    out.varint(epoch);
    out.varint(slots.from.value);
    out.varint(slots.until.value);
    out.fixed(static_cast<std::uint8_t>(sealed ? 1 : 0));
    if (version >= 2) {
        out.varint(own_space.value);
        origin.encode(out);
        out.varint(history_ms);
        out.varint(follows.value);
    }
    if (version >= 3) {
        out.varint(after.word);
        out.varint(home_since);
        out.fixed(static_cast<std::uint8_t>((has_branches ? kHasBranches : 0) |
                                            (has_standbys ? kHasStandbys : 0) |
                                            (needs_standby ? kNeedsStandby : 0)));
        out.varint(standbys_version);
        out.varint(standbys.size());
        for (const base::GroupId standby : standbys) {
            out.varint(standby.value);
        }
    }
    if (version >= 4) {
        out.varint(limit.bytes);
        out.fixed(static_cast<std::uint8_t>(limit.eviction));
    }
}

Result<GroupState> GroupState::decode(base::Decoder& in) {
    const std::uint8_t version = TRY(in.version(kVersion));
    GroupState state;
    state.keyspace.value = TRY(in.varint());
    state.policy_version = TRY(in.varint());
    state.lineage = TRY(in.varint());
    state.epoch = TRY(in.varint());
    state.slots.from.value = TRY(in.varint());
    state.slots.until.value = TRY(in.varint());
    const std::uint8_t sealed = TRY(in.fixed<std::uint8_t>());
    if (sealed > 1 || state.keyspace.value > model::kKeyspaceIdMax ||
        state.slots.until.value > model::kSlots || state.slots.from > state.slots.until) {
        return base::fail(Errc::kCorrupt, "no group is in such a state");
    }
    state.sealed = sealed == 1;
    if (version >= 2) {
        state.own_space.value = TRY(in.varint());
        state.origin = TRY(model::Origin::decode(in));
        state.history_ms = TRY(in.varint());
        state.follows.value = TRY(in.varint());
        if (state.own_space.value > model::kSpaceIdMax || (version == 2 && !state.says_more())) {
            return base::fail(Errc::kCorrupt, "no group has its rows there");
        }
    }
    if (version >= 3) {
        state.after.word = TRY(in.varint());
        state.home_since = TRY(in.varint());
        const std::uint8_t flags = TRY(in.fixed<std::uint8_t>());
        state.has_branches = (flags & kHasBranches) != 0;
        state.has_standbys = (flags & kHasStandbys) != 0;
        state.needs_standby = (flags & kNeedsStandby) != 0;
        state.standbys_version = TRY(in.varint());
        for (std::uint64_t left = TRY(in.varint()); left > 0; --left) {
            state.standbys.push_back({TRY(in.varint())});
        }
        if (flags > (kHasBranches | kHasStandbys | kNeedsStandby) ||
            (version == 3 && !state.knows_other_homes())) {
            return base::fail(Errc::kCorrupt,
                              "a group's state has unknown flags, or the wrong version");
        }
    }
    if (version >= 4) {
        state.limit.bytes = TRY(in.varint());
        state.limit.eviction = static_cast<model::Eviction>(TRY(in.fixed<std::uint8_t>()));
        if (state.limit.eviction > model::Eviction::kNone || state.limit == model::MemoryLimit{}) {
            return base::fail(Errc::kCorrupt, "a group's state has no proper memory limit");
        }
    }
    return state;
}

}  // namespace distkv::partition
