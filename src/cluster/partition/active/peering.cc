#include "partition/active/peering.h"

#include "commands/active/merge.h"
#include "consistency/need.h"
#include "model/hidden.h"
#include "partition/state/record.h"

namespace distkv::partition {

using model::Origin;
using model::VersionVector;

namespace {

constexpr std::size_t kStatusesWaitingMax = 16;

// A peer that still takes replication batches from a dropped region could pass on a write that has
// seen less.
bool has_same_members(const GroupState& state, const Origin& peer, const PeerStatus& status) {
    std::vector<Origin> expected = state.peers;
    std::ranges::replace(expected, peer, state.origin);
    std::ranges::sort(expected);
    return status.policy_version == state.policy_version && status.peers == expected;
}

}  // namespace

void fields(auto& f, base::Like<Peering> auto& peering) {
    auto& backlog = peering.backlog;
    f(backlog.kept, backlog.first, backlog.end, backlog.cells_done);
    f.check(backlog.kept <= backlog.first && backlog.first <= backlog.end,
            "the pieces of a backlog are out of order");
    f.maybe(backlog.brings, "is busy");
    f(peering.collected);
    bool has_renewals = peering.renewals > 0;
    bool has_journal = backlog.began != Hlc{} || !backlog.unlabelled.empty();
    f.bits(peering.has_copy, peering.is_outdated, has_renewals, has_journal);
    if (has_journal) {
        f(backlog.began.word);
        f.list(backlog.unlabelled, base::kUnbounded, "key",
               base::BytesUpTo{base::limits::kKeyBytesMax});
        f.bytes(backlog.next_piece, 2 * base::limits::kElementBytesMax);
        f.check(backlog.began != Hlc{} || !backlog.unlabelled.empty(),
                "a backlog announces what the journal needs, and has none of it");
    }
    if (has_renewals) {
        f(peering.renewals);
        f.check(peering.renewals > 0, "renewals are announced, and none follow");
    }
}

void fields(auto& f, base::Like<PeerStatus> auto& status) {
    f(status.policy_version, status.seen, status.collected, status.closed);
    f.list(status.peers, model::kRegionIdMax, "peer");
    f.bits(status.is_whole, status.wants_copy, status.is_current);
    f(status.sealed_in, status.promised.word);
}

void Peering::encode(base::Encoder& out) const {
    base::write_fields(out, *this);
}

Result<Peering> Peering::decode(base::Decoder& in) {
    return base::read_fields<Peering>(in);
}

void PeerStatus::encode(base::Encoder& out) const {
    base::write_fields(out, *this);
}

Result<PeerStatus> PeerStatus::decode(base::Decoder& in) {
    return base::read_fields<PeerStatus>(in);
}

// When too many statuses wait, the newest is replaced. If the oldest were dropped instead, a branch
// that always lags a little would never catch up with any of them.
void PeerNews::add(const Origin& peer, PeerStatus status, std::optional<MonoTime> asked_at) {
    auto& waiting = heard_[peer].waiting;
    if (waiting.size() == kStatusesWaitingMax) {
        waiting.pop_back();
    }
    asked_at = status.is_current ? asked_at : std::nullopt;
    waiting.emplace_back(std::move(status), asked_at);
}

void PeerNews::count(const VersionVector& applied) {
    for (auto& [peer, heard] : heard_) {
        for (; !heard.waiting.empty() && applied.covers(heard.waiting.front().first.seen);
             heard.waiting.pop_front()) {
            heard.counted = std::move(heard.waiting.front().first);
            heard.current_at = std::max(heard.current_at, heard.waiting.front().second);
            closed_.join(heard.counted.closed);
        }
    }
}

bool PeerNews::has_heard_all(const GroupState& state) const {
    return std::ranges::all_of(state.peers,
                               [this](const Origin& peer) { return heard_.contains(peer); });
}

Hlc PeerNews::closed_by_all(const GroupState& state) const {
    Hlc least = time::kHlcMax;
    for (const Origin& peer : state.peers) {
        least = std::min(least, closed_.of(peer.region));
    }
    return least;
}

std::optional<MonoTime> PeerNews::current_at(const GroupState& state, MonoTime now) const {
    std::optional least = now;
    for (const Origin& peer : state.peers) {
        least = std::min(least, current_at(peer));
    }
    return least;
}

bool PeerNews::is_fenced(const GroupState& state) const {
    return std::ranges::all_of(state.peers, [&](const Origin& peer) {
        return heard_.contains(peer) && has_same_members(state, peer, heard_.at(peer).counted);
    });
}

// A branch may have the only copy of what dropped regions have written, so those writes count too.
// Even an empty partition needs a peer that is whole, because only such a one can give a copy.
bool PeerNews::has_delivered(const GroupState& state, const VersionVector& seen) const {
    const auto last_of = [this](const Origin& peer) -> const PeerStatus& {
        const Heard& heard = heard_.at(peer);
        return heard.waiting.empty() ? heard.counted : heard.waiting.back().first;
    };
    VersionVector owed = shared_part(seen);
    for (const Origin& peer : state.peers) {
        owed.forget(peer);
    }
    const auto has_all = [&owed](const PeerStatus& status) { return status.seen.covers(owed); };
    return has_heard_all(state) && std::ranges::all_of(state.peers, has_all, last_of) &&
           std::ranges::any_of(state.peers, &PeerStatus::is_whole, last_of);
}

std::optional<Hlc> PeerNews::sealed_with(const GroupState& state,
                                         const VersionVector& applied) const {
    if (!is_fenced(state)) {
        return std::nullopt;
    }
    Hlc promised;
    for (const Origin& peer : state.peers) {
        const PeerStatus& status = heard_.at(peer).counted;
        if (status.sealed_in != state.epoch || !status.is_whole ||
            status.seen != shared_part(applied)) {
            return std::nullopt;
        }
        promised = std::max(promised, status.promised);
    }
    return promised;
}

VersionVector PeerNews::settled(const GroupState& state, const VersionVector& applied) const {
    if (!is_fenced(state)) {
        return {};
    }
    VersionVector least = shared_part(applied);
    for (const Origin& peer : state.peers) {
        least.meet(heard_.at(peer).counted.seen);
    }
    return least;
}

void ActiveLead::note_changed(const commands::OpenKey& key, const model::VersionVector& seen) {
    if (key.is_active && model::hidden_kind(key.name.key) == model::Hidden::kCounter) {
        escrow.open.try_emplace(key.name.key);
    }
    if (key.is_active && commands::may_have_garbage(key)) {
        littered.join(seen);
    }
}

Result<void> check_serves(const Record& record, const ActiveLead* lead,
                          const model::Context& context, MonoTime now) {
    const GroupState& state = record.state;
    if (state.is_paused) {
        return fail(Errc::kRetry, "this region is paused");
    }
    // Another region may be the only home by now.
    if (state.sealed && !consistency::need_of(context).takes_anything()) {
        return fail(Errc::kRetry, "the mode of the partition is changing");
    }
    if (record.peering.is_outdated) {
        return fail(Errc::kInvalid,
                    "OUTDATED this region has lost data of the keyspace; use another region, and "
                    "see `distkv cluster status`");
    }
    if (!record.peering.is_whole(state)) {
        return fail(Errc::kNotFound, "this region has not finished its initial sync");
    }
    if (record.peering.is_busy() || (lead != nullptr && lead->proposed.is_busy())) {
        return fail(Errc::kRetry, "this region is merging a large batch of writes");
    }
    if (lead != nullptr &&
        (lead->proposed.is_outdated || (now < lead->compares_until && lead->has_stand_in()))) {
        return fail(Errc::kRetry, "this node is comparing its data with the other regions");
    }
    for (const Origin& peer : state.peers) {
        // A write of that region comes after all that its log had before.
        const Hlc has = std::max(record.seen.of(peer),
                                 lead != nullptr ? lead->news.closed().of(peer.region) : Hlc{});
        if (has < context.elsewhere.of(peer.region) && !MUTANT(active_ignores_the_token)) {
            return fail(Errc::kRedirect,
                        "this region lacks what the session has seen in another one; wait, "
                        "or begin a new session");
        }
    }
    if (const Duration age_max = consistency::need_of(context).age_max;
        age_max != consistency::kAnyAge) {
        const auto current_at = lead != nullptr ? lead->news.current_at(state, now) : std::nullopt;
        if (!current_at || now - *current_at > age_max) {
            return fail(Errc::kRedirect,
                        "this region has not heard from all others within the bound");
        }
    }
    return {};
}

}  // namespace distkv::partition
