// The settings of a keyspace that one command, SetPolicy, replaces together. A new setting is a
// member here, a part in the list below, and a row in admin/keyspaces/settings.cc.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "base/fields.h"
#include "base/limits.h"
#include "directory/places/rules.h"
#include "directory/protection.h"
#include "model/access.h"
#include "model/level.h"
#include "model/memory_limit.h"
#include "model/prefixes.h"

namespace distkv::directory {

// The history_ms or journal_ms of a keyspace that keeps all.
inline constexpr std::uint64_t kForEver = UINT64_MAX;

inline constexpr std::size_t kViewBytesMax = std::size_t{64} << 10;

struct Policy {
    std::uint64_t replication_factor = 1;
    std::uint64_t history_ms = 0;  // How long replaced versions are kept. 0: a few seconds.
    // The level of reads that name none. Never kBounded: only a read can give the bound.
    model::Level level = model::Level::kStrong;
    bool level_is_named = false;  // By a user, so the level stays when the keyspace spreads.
    Protection protection = {};
    model::MemoryLimit limit = {};  // Each partition has an equal share.
    bool is_atomic = false;         // MSET, MGET, DEL and their kin are not split by partition.
    bool commit_wait = false;       // Stamps follow true time (partition/commit_wait.h).
    model::OnPartition on_partition = model::OnPartition::kConsistent;  // Of reads that name none.
    std::uint64_t versions_behind = 0;  // The writes that a branch may lack. 0: any number.
    bool is_active =
        false;  // Every region writes. Branch::is_active says where that is so already.
    // For its strings. Empty: the last writer wins. Else "siblings", or "lua:" and the code.
    base::Bytes merge = {};
    base::Bytes compensation = {};  // The Lua script of OrphanRule::kSaga.
    std::uint64_t journal_ms = 0;   // How long the journal reaches back. 0: there is none.
    model::Access access = model::Access::kReadWrite;
    bool is_audited = false;  // Nodes sign the journal.
    base::Bytes view = {};    // If not empty, what fills the keyspace (views.h). It never changes.
    // If not empty, the keyspace is global, and its voters span these regions (global.h). The
    // leaders are in the first.
    std::vector<model::RegionId> span = {};
    ModeGoal goal = ModeGoal::kNone;  // Invariant: if there is one, the mode here is primary.
    Pin pin = {};
    // If not 0, this view or list of orphans has data of that keyspace, and so has its pin.
    model::KeyspaceId source = {};
    Tags tags = {};
    Sun sun = {};
    // If not 0, it has the keys of that keyspace that begin with `prefix`. Neither ever changes.
    model::KeyspaceId parent = {};
    base::Bytes prefix = {};

    [[nodiscard]] bool is_global() const { return !span.empty(); }
    // Returns the mode that the user wants.
    [[nodiscard]] std::string_view mode() const {
        return is_active || goal == ModeGoal::kActive     ? "active"
               : is_global() || goal == ModeGoal::kGlobal ? "global"
                                                          : "primary";
    }
    // No cut covers homes in several regions, so a failover with loss would tear transactions.
    [[nodiscard]] bool needs_standby() const {
        return protection.acknowledge == Acknowledge::kSync || !tags.empty();
    }
    bool operator==(const Policy&) const = default;
};

void fields(auto& f, base::Like<Protection> auto& protection) {
    f.choice(protection.acknowledge, Acknowledge::kAsync, Acknowledge::kSync);
    f(protection.standby);
    f.choice(protection.failover, FailoverRule::kLossless, FailoverRule::kManual);
    f(protection.fails_back);
    f.choice(protection.orphans, OrphanRule::kReview, OrphanRule::kSaga);
    f(protection.strong_only);
}

// A part that is zero takes no bytes, so a new one at the end changes no existing encoding.
void fields(auto& f, base::Like<Policy> auto& policy) {
    f.sparse([&policy](auto part) {
        part(policy.history_ms);
        part(policy.level, [](auto& io, auto& level) {
            io.choice(level, model::Level::kStrong, model::kLastLevel);
        });
        part(policy.level_is_named);
        part(policy.protection);
        part(policy.limit, [](auto& io, auto& limit) {
            io(limit.bytes);
            io.choice(limit.eviction, model::Eviction::kVolatileLru, model::Eviction::kNone);
        });
        part(policy.is_atomic);
        part(policy.commit_wait);
        part(policy.on_partition, [](auto& io, auto& choice) {
            io.choice(choice, model::OnPartition::kConsistent, model::OnPartition::kAvailable);
        });
        part(policy.versions_behind);
        part(policy.is_active);
        part(policy.merge, base::BytesUpTo{base::limits::kMergeCodeBytesMax});
        part(policy.compensation, base::BytesUpTo{base::limits::kMergeCodeBytesMax});
        part(policy.journal_ms);
        part(policy.access, [](auto& io, auto& access) {
            io.choice(access, model::Access::kReadWrite, model::Access::kClosed);
        });
        part(policy.is_audited);
        part(policy.view, base::BytesUpTo{kViewBytesMax});
        part(policy.span,
             [](auto& io, auto& span) { io.list(span, model::kRegionIdMax, "region"); });
        part(policy.goal,
             [](auto& io, auto& goal) { io.choice(goal, ModeGoal::kNone, ModeGoal::kGlobal); });
        part(policy.pin);
        part(policy.source);
        part(policy.tags, [](auto& io, auto& tags) {
            io.table(tags, kTagsMax, "tag", base::ByType{}, base::BytesUpTo{kTagBytesMax});
        });
        part(policy.sun);
        part(policy.parent);
        part(policy.prefix, base::BytesUpTo{model::kPrefixBytesMax});
    });
    f(policy.replication_factor);
}

}  // namespace distkv::directory
