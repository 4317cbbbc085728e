// What a node knows as the leader of a group, for one tenure. None of it is durable: the next
// leader begins from the applied state and the group's ceiling.
//
// Each part below names its owner, and only the owner changes it. The parts without one change only
// through their methods.
#pragma once

#include "consistency/backlog.h"
#include "consistency/freshness.h"
#include "model/entry_header.h"
#include "model/request.h"
#include "partition/active/peering.h"
#include "partition/machine/applied_keys.h"
#include "partition/replica/cache.h"
#include "partition/replica/locks.h"
#include "partition/state/group_state.h"
#include "partition/state/loss.h"
#include "raft/entry.h"

namespace distkv::partition {

// A sample of the requests that a leader serves. It tells whether a split would help (decision 76).
class Traffic {
public:
    // One operation in so many is looked at. It is prime, so that clients that take keys in turn do
    // not always show the same one.
    static constexpr std::uint64_t kSampledEvery = 31;

    struct Sample {
        std::array<std::uint64_t, 2> keys{};  // Those in the lower half, and in the upper one.
        std::uint64_t writes = 0;
        // The writes that a split would make transactions, or pipelines of several stages.
        std::uint64_t crossing = 0;

        [[nodiscard]] std::uint64_t all_keys() const { return keys[0] + keys[1]; }
        Sample& operator+=(const Sample& more);
    };

    void note(model::SlotRange slots, SlotId slot) {
        if (to_skip_-- == 0) {
            to_skip_ = kSampledEvery - 1;
            add(slots, slot);
        }
    }
    void note(model::SlotRange slots, const model::Request& request) {
        if (to_skip_ < request.ops.size()) {
            add(slots, request);
        }
        to_skip_ -= request.ops.size();
    }
    // Returns the sample since the last call.
    Sample take() { return std::exchange(sample_, {}); }

private:
    void add(model::SlotRange slots, SlotId slot);
    void add(model::SlotRange slots, const model::Request& request);

    std::uint64_t to_skip_ = 0;
    Sample sample_;
};

// The entries that this leader has appended. They may not be applied yet.
class Proposals {
public:
    // The last entry that may change keys; 0 if there is none.
    [[nodiscard]] std::uint64_t last_index() const { return last_index_; }
    void note_data(std::uint64_t index) {
        CHECK(index >= last_index_);
        CHECK(index > state_index_, "a write joins no entry before a change of the state");
        last_index_ = index;
    }

    // The state of the group that is proposed and not applied yet, and the index of its entry.
    [[nodiscard]] const std::optional<GroupState>& state() const { return state_; }
    [[nodiscard]] std::uint64_t state_index() const { return state_index_; }
    void note_state(const GroupState& state, std::uint64_t index);

    void note_applied(std::uint64_t index) {
        if (state_index_ <= index) {
            state_.reset();
        }
    }

private:
    std::uint64_t last_index_ = 0;
    std::optional<GroupState> state_;
    std::uint64_t state_index_ = 0;
};

// What the next write builds on. Owner: Proposer.
class WritesInFlight {
public:
    WritesInFlight() = default;
    explicit WritesInFlight(const model::VersionVector& applied)
        : seen_(applied), gone_(applied.newest()), removed_(applied.newest()) {}

    // seen(), newest(), gone() and removed() cover the pending writes as well as the applied ones.
    // gone() bounds the last write of each key that no longer exists.
    [[nodiscard]] const model::VersionVector& seen() const { return seen_; }
    [[nodiscard]] Hlc newest() const { return seen_.newest(); }
    [[nodiscard]] const LastWrites& gone() const { return gone_; }
    // Like gone(), but reaping and a Clear count as writes too.
    [[nodiscard]] const LastWrites& removed() const { return removed_; }

    // These two tell of entries that are not applied yet. Their keys are in the buffer pool.
    [[nodiscard]] std::optional<std::uint64_t> index_of(const model::ProposalId& id) const;
    [[nodiscard]] std::optional<std::uint64_t> pending_clear(std::uint64_t applied) const {
        return clear_index_ > applied ? std::optional(clear_index_) : std::nullopt;
    }

    void note_applied(std::uint64_t index) {
        while (!requests_.empty() && requests_.front().index <= index) {
            requests_.pop_front();
        }
    }

private:
    friend class Proposer;
    struct Bundle {
        raft::Position at;
        std::size_t bytes = 0;
    };

    struct Request {
        model::ProposalId id;
        std::uint64_t index = 0;
        std::uint64_t sequence_max = 0;  // Of this request and those before it.
    };

    void note_request(std::uint64_t index, const model::ProposalId& id);

    std::deque<Request> requests_;  // Those of the pending entries, in their order.
    model::VersionVector seen_;
    LastWrites gone_;
    LastWrites removed_;
    Bundle bundle_;                  // The last entry of requests. More may join it.
    std::uint64_t clear_index_ = 0;  // The last Clear. Nothing is evaluated before it is applied.
    bool has_begun_tenure_ = false;  // An entry says so (state/reigns.h).
};

// What this leader has told readers and other branches about stamps. It outlasts a change of epoch.
class Promises {
public:
    // A reader has been shown the past up to the floor, or a session has seen that stamp. A new
    // write at or below it would change what they saw, so all writes are stamped above it.
    [[nodiscard]] Hlc floor() const { return floor_; }
    void raise_floor(Hlc to) { floor_ = std::max(floor_, to); }

    // Every write that will ever be stamped up to this is applied here. It only grows, except when
    // a failover with loss takes writes back: those above the cut are then no longer here.
    [[nodiscard]] Hlc closed() const { return closed_; }
    void raise_closed(Hlc to) { closed_ = std::max(closed_, to); }
    void cut_closed(Hlc to) { closed_ = std::min(closed_, to); }

    // Keys were judged to have expired as of this time, so they must stay expired.
    [[nodiscard]] Hlc expired_until() const { return expired_until_; }
    void raise_expired_until(Hlc to) { expired_until_ = std::max(expired_until_, to); }

private:
    Hlc floor_;
    Hlc closed_;
    Hlc expired_until_;
};

// The group's time. Owner: LocalReplicas.
class LeaderClock {
    friend class LocalReplicas;

    Hlc base_;  // expiry_time() counts on from this value, which it had at `base_at_`.
    MonoTime base_at_{};
    Hlc ceiling_wanted_;           // The last ceiling that was requested in advance.
    MonoTime winds_down_until_{};  // See LocalReplicas::wind_down().
};

// What a branch has answered to a replication batch of its home.
struct Receipt {
    std::uint64_t epoch = 0;
    GroupId follower;
    model::RegionId region;
    Hlc newest;
    MonoTime permits_until{};
};

// How far the standbys have come. Owner: StandbyGate.
class Acknowledgements {
public:
    // The standbys have every write up to this. It never decreases, not even with a new epoch.
    [[nodiscard]] Hlc until() const { return until_; }

    void inherit(const Acknowledgements& before) { until_ = before.until_; }

private:
    friend class StandbyGate;

    Hlc until_;
    std::map<GroupId, Receipt> receipts_;  // At a home: each branch's best, of this epoch.
};

// How a branch stands to its home. Owner: Follower.
class Following {
public:
    Following() = default;
    // An earlier leader may have heard the home, and given permission, until `now`.
    explicit Following(MonoTime now) : permitted_at_(now), heard_at_(now) {}

    // The branch has all that its home had then; nullopt if that is not known.
    [[nodiscard]] std::optional<MonoTime> current_at() const { return current_at_; }

    // Returns how many acknowledged writes the branch may lack. The caller must have the lease.
    [[nodiscard]] std::uint64_t versions_behind(MonoTime now) const {
        return now < promised_until_ ? promised_ : consistency::kAnyVersions;
    }

    void inherit(const Following& before);

private:
    friend class Follower;

    // The last Followed entry. Once it is applied, the record says the same.
    struct Appended {
        std::uint64_t index = 0;  // In this group's log.
        std::uint64_t until = 0;  // In the home's log.
        Hlc newest;               // The last write up to there.
    };
    Appended appended_;
    std::uint64_t closed_index_ = 0;  // The last Closed entry. At most one is pending.
    std::optional<MonoTime> current_at_;
    std::uint64_t promised_ = consistency::kAnyVersions;  // By the home (consistency/backlog.h).
    MonoTime promised_until_{};
    MonoTime permitted_at_{};     // The branch gave no permission after this.
    MonoTime heard_at_{};         // It got no news after this.
    bool is_verified_ = false;    // It has had the home's whole log under this leader.
    std::optional<Loss> loss_;    // The last loss that was found.
    std::optional<Loss> listed_;  // The last that was listed. While they differ, it takes no copy.
};

// When to look for expired keys again. Owner: Upkeep; writes report expiries.
class ReapSchedule {
public:
    void note_expiry(std::uint64_t at_ms) { next_expiry_ms_ = std::min(next_expiry_ms_, at_ms); }

private:
    friend class Upkeep;

    std::uint64_t next_expiry_ms_ = 0;  // No key expires before this. 0: not known.
    MonoTime again_{};                  // No walk through the keys begins before this.
};

// LocalReplicas::lead() makes one for each tenure.
struct Leading {
    Tenure tenure;
    std::uint64_t requests = 0;  // Reads and writes in this tenure, for balancing the load.
    Traffic traffic;
    Proposals proposals;
    WritesInFlight writes;
    Promises promises;
    LeaderClock clock;
    Acknowledgements acknowledgements;
    Following following;
    consistency::SafeTime safe_time;
    consistency::Backlog backlog;
    ReapSchedule reaping;
    Locks locks;
    Cache cache;  // Only used under a memory limit.
    ActiveLead active;
    // Under a memory limit, while it has twins: the bytes of its larger half. Owner: Upkeep.
    std::optional<std::uint64_t> larger_half;
    // One of its twins has long been behind, so its writes take rests. Owner: control::split().
    bool twin_lags = false;
    // After a split it has found other keys than its log has counted. Owner: Upkeep.
    bool is_damaged = false;

    // The age is that of a following branch. A home does not know its own by this alone.
    [[nodiscard]] consistency::Freshness freshness(MonoTime now) const;
};

}  // namespace distkv::partition
