// Pages of keys, at the leader.
#include <utility>

#include "partition/reads.h"
#include "partition/route.h"
#include "partition/scan_walk.h"

namespace distkv::partition {

using base::GroupId;
using base::Result;
using world::Task;

namespace {

constexpr storage::PageLimit kLookAtOnce{.items = 1000, .looked_at = 2000};

}  // namespace

// Once the read is confirmed, every write acknowledged before the scan is here, and the state only
// gets newer. Only a leader may report a key as expired.
Task<Result<model::ScanPage>> Reads::scan(GroupId id, model::Scan scan) {
    static_cast<void>(CO_TRY(co_await host_.read(id, multiraft::ReadKind::kLease)));
    ScanWalk walk(scan);
    for (int n = 0; n < kAttemptsMax; ++n) {
        Attempt attempt = CO_TRY(try_scan(id, scan, walk));
        if (std::holds_alternative<Scanned>(attempt.result)) {
            if (store_.find(id)->now().state.is_home()) {
                CO_TRY(co_await standbys_.await_standbys(id, walk.page.at));
            }
            co_return std::move(walk.page);
        }
        CO_TRY(co_await replicas_.wait(id, attempt, {}));
    }
    co_return base::fail(base::Errc::kRetry, "the page does not come together");
}

Result<Attempt> Reads::try_scan(GroupId id, const model::Scan& scan, ScanWalk& walk) {
    const LocalReplica replica = TRY(replicas_.here(id));
    Leading* const leading = TRY(replicas_.lead(id, replica));
    const Record& record = replica.machine.now();
    TRY(check_route(record.state, scan.keyspace, scan.policy_version));
    if (scan.keys_min > 0 || record.state.is_home()) {
        TRY(standbys_.check_permission(id, replica));
    }
    TRY(check_slot(record.state, scan.from.slot()));
    if (!record.is_whole()) {
        return base::fail(base::Errc::kRedirect, "the branch here has not received everything yet");
    }
    walk.page.keys_there = static_cast<std::uint64_t>(record.counts.keys);
    if (options_.feature_level() >= 2) {  // An older version could not read the field.
        walk.page.at = record.seen.newest();
        walk.page.usage = {.expiring = static_cast<std::uint64_t>(record.counts.expiring),
                           .bytes = record.counts.size(),
                           .evicted = static_cast<std::uint64_t>(record.counts.evicted)};
    }
    if (scan.keys_min == 0) {
        return Attempt{Scanned{}};
    }
    if (walk.as_of == time::Hlc{}) {
        walk.as_of = replicas_.expiry_time(*leading);
    }
    if (record.counts.expiring > 0 &&
        !replicas_.ceiling_covers(id, replica, *leading, walk.as_of)) {
        return Attempt{AwaitCeiling{walk.as_of}};
    }
    storage::Range rows =
        storage::slots(record.state.space(), {walk.slot(), record.state.slots.until});
    if (!walk.at.empty()) {
        rows.from = walk.at;
    }
    auto found = TRY(storage::scan_keys(store_.engine(), rows, walk.as_of, kLookAtOnce, nullptr));
    bool full = false;
    for (auto key = found.items.begin(); key != found.items.end() && !full; ++key) {
        full = !walk.take(std::move(*key));
    }
    if (full || !found.next) {
        return walk.end() ? Attempt{Scanned{}} : Attempt{Yield{}};
    }
    walk.at = *std::move(found.next);
    return found.missing.from.empty() ? Attempt{Yield{}}
                                      : Attempt{NeedsRows{{std::move(found.missing)}}};
}

}  // namespace distkv::partition
