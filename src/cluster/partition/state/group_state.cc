#include "partition/state/group_state.h"

namespace distkv::partition {

Result<void> GroupState::check_next(const GroupState& next) const {
    if (!next.is_decided() || next.slots.from >= next.slots.until ||
        next.slots.until.value > model::kSlots) {
        return fail(Errc::kInvalid, "a partition needs a keyspace and at least one slot");
    }
    if (!is_decided()) {
        return {};
    }
    if (next.keyspace != keyspace || next.lineage != lineage) {
        return fail(Errc::kInvalid,
                    "this group holds a part of keyspace {}, lineage {}, and no other", keyspace,
                    lineage);
    }
    if (next.own_space != own_space) {
        return fail(Errc::kInvalid, "the storage space of a group cannot change");
    }
    if ((next.follows != follows || next.rules().has_peers != rules().has_peers) &&
        next.epoch <= epoch) {
        return fail(Errc::kInvalid, "a change of home or mode needs a new epoch");
    }
    if (next.slots != slots &&
        (next.slots.from < slots.from || next.slots.until > slots.until || next.epoch <= epoch)) {
        return fail(Errc::kInvalid, "a group can only give up slots, and in a new epoch");
    }
    if (sealed && !next.sealed && next.epoch == epoch) {
        return fail(Errc::kInvalid, "unsealing a group needs a new epoch");
    }
    if (next.epoch == epoch && next.standbys_version < standbys_version) {
        return fail(Errc::kInvalid, "the group has a newer set of standbys");
    }
    if (next.epoch < epoch || next.policy_version < policy_version) {
        return fail(Errc::kInvalid, "epoch {} and policy version {} cannot decrease", epoch,
                    policy_version);
    }
    return {};
}

void fields(auto& f, base::Like<GroupState> auto& state) {
    const auto needs_more = [&state] {
        return state.journal_ms > 0 || state.access != model::Access::kReadWrite;
    };
    const auto is_near_a_split = [&state] { return state.has_twins || !state.is_counted(); };
    const auto version = f.version(is_near_a_split()         ? 5
                                   : state.prefixes.is_set() ? 4
                                   : state.is_global         ? 3
                                   : needs_more()            ? 2
                                                             : 1,
                                   5);
    f.derive(state.is_global, version == 3);
    f.number(state.keyspace, model::kKeyspaceIdMax, "keyspace");
    f(state.policy_version, state.lineage, state.epoch);
    f(state.slots.from, state.slots.until);
    f.check(state.slots.from <= state.slots.until && state.slots.until.value <= model::kSlots,
            "the slot range is invalid");
    f(state.sealed);
    f.number(state.own_space, model::kSpaceIdMax, "space");
    f(state.origin, state.history_ms, state.follows);
    f(state.after.word, state.home_since);
    bool bounds_versions = state.versions_behind > 0;
    bool has_peers = !state.peers.empty();
    f.bits(state.has_branches, state.has_standbys, state.needs_standby, state.commit_wait,
           bounds_versions, has_peers, state.is_founder, state.was_active);
    f(state.standbys_version);
    f.list(state.standbys, base::kUnbounded, "standby");
    f(state.limit.bytes);
    f.choice(state.limit.eviction, model::Eviction::kNone, "eviction");
    if (bounds_versions) {
        f.number(state.versions_behind, UINT32_MAX, "versions behind");
        f.check(state.versions_behind > 0, "a bound by versions is at least 1");
    }
    if (has_peers) {
        f.list(state.peers, model::kRegionIdMax, "peer");
        f.check(!state.peers.empty(), "peers are announced, and none follow");
    }
    if (state.rules().has_peers) {
        f.bits(state.is_paused, state.has_idempotency);
        f.bytes(state.merge, base::limits::kMergeCodeBytesMax);
    }
    if (version >= 2) {
        f(state.journal_ms);
        f.choice(state.access, model::Access::kClosed, "access");
        f.check(needs_more() || version > 2, "version 2 has a journal or limited access");
    }
    if (version >= 4) {
        constexpr base::BytesUpTo kPrefix{model::kPrefixBytesMax};
        f(state.is_global);
        kPrefix(f, state.prefixes.own);
        f.list(state.prefixes.ceded, model::kChildrenMax, "prefix", kPrefix);
        f.check(state.prefixes.is_set() || version > 4, "version 4 has prefixes");
    }
    if (version == 5) {
        f(state.has_twins);
        f.maybe(state.uncounted, "is uncounted", [&state](auto& f, auto& uncounted) {
            f(uncounted.slots.from, uncounted.slots.until, uncounted.since);
            f.check(uncounted.slots.from <= state.slots.from &&
                        state.slots.until <= uncounted.slots.until &&
                        uncounted.slots.until.value <= model::kSlots,
                    "a group stores fewer slots than it has");
        });
        f.check(is_near_a_split(), "version 5 has twins, or is uncounted");
    }
}

void GroupState::encode(base::Encoder& out) const {
    base::write_fields(out, *this);
}

Result<GroupState> GroupState::decode(base::Decoder& in) {
    return base::read_fields<GroupState>(in);
}

}  // namespace distkv::partition
