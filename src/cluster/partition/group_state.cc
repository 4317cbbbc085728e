#include "partition/group_state.h"

#include <string>

#include "base/fields.h"

namespace distkv::partition {

using base::Errc;
using base::Result;

namespace {

std::uint8_t state_version(const GroupState& state) {
    return state.limit != model::MemoryLimit{} ? 4
           : state.knows_other_homes()         ? 3
           : state.says_more()                 ? 2
                                               : 1;
}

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

void fields(auto& f, base::Like<GroupState> auto& state) {
    const std::uint8_t version = f.version(state_version(state), 4);
    f.number(state.keyspace, model::kKeyspaceIdMax, "keyspace");
    f(state.policy_version, state.lineage, state.epoch);
    f(state.slots.from, state.slots.until);
    f.check(state.slots.from <= state.slots.until && state.slots.until.value <= model::kSlots,
            "no group has such slots");
    f(state.sealed);
    if (version >= 2) {
        f.number(state.own_space, model::kSpaceIdMax, "space");
        f(state.origin, state.history_ms, state.follows);
    }
    if (version >= 3) {
        f(state.after.word, state.home_since);
        f.bits(state.has_branches, state.has_standbys, state.needs_standby);
        f(state.standbys_version);
        f.list(state.standbys, base::kUnbounded, "standby");
    }
    if (version >= 4) {
        f(state.limit.bytes);
        f.choice(state.limit.eviction, model::Eviction::kNone, "eviction");
    }
    f.check(version == state_version(state), "a group's state has the wrong version");
}

void GroupState::encode(base::Encoder& out) const {
    base::write_fields(out, *this);
}

Result<GroupState> GroupState::decode(base::Decoder& in) {
    return base::read_fields<GroupState>(in);
}

}  // namespace distkv::partition
