#include "replication/replicator.h"

#include "world/deadline.h"

namespace distkv::replication {

using partition::BranchStatus;

namespace {

constexpr Duration kGather = 5ms;        // New commits are batched for this long.
constexpr Duration kQuiet = 50ms;        // The interval of batches without writes.
constexpr Duration kIdlePoll = 500ms;    // The poll interval without any branch to feed.
constexpr Duration kAgainAfter = 100ms;  // The pause after a part was not taken.
constexpr Duration kSoon = 20ms;
constexpr Duration kBatchTimeout = 5s;
constexpr Duration kGatherForStandby = 1ms;  // Clients wait for these batches.
constexpr Duration kAskAgainAfter = 500ms;
constexpr int kInFlightMax = 256;  // Batches in flight to one node; enough to cross an ocean.
constexpr std::size_t kInFlightBytesMax = std::size_t{16} << 20;
constexpr std::size_t kBatchBytes = std::size_t{1} << 20;  // Unless one entry is larger.

// A branch with a copy could take over, so it gets none until the home's log says that the home
// needs permission. A twin checks that each write continues the one before, so it gets no copy
// until the log says that writes name their predecessors.
std::vector<GroupId> followers_to_feed(const directory::State& directory, GroupId home,
                                       const partition::GroupState& state) {
    std::vector<GroupId> all;
    if (state.is_home() && state.has_branches) {
        std::ranges::copy(directory.followers_of(home), std::back_inserter(all));
    }
    if (state.is_home() && state.has_twins) {
        std::ranges::copy(directory.twins_of(home), std::back_inserter(all));
    }
    return all;
}

constexpr Duration kCopyAgainAfter = 100ms;
// A lost piece holds up its copy, and in sync mode the writes, so a small one gets less time.
constexpr Duration kPieceTimeout = 10s;
constexpr Duration kTimeForFullPiece = 20s;                // On top of that.
constexpr std::size_t kPieceBytes = std::size_t{1} << 20;  // One piece per copy is in flight.
constexpr int kCopiesMax = 16;

}  // namespace

Replicator::Replicator(Parts parts)
    : parts_(std::move(parts)),
      history_(parts_),
      relay_(parts_),
      under_way_(parts_.world.scheduler()) {}

Task<void> Replicator::run() {
    under_way_.spawn("relay", relay_.run());
    for (;;) {
        history_.tick();
        exchange_.tick();
        const bool is_busy = co_await round();
        begin_copies();
        if (targets_.empty()) {
            // A branch here may become the home at any time, and its writes wait for replication.
            const bool may_come = parts_.directory().cluster().regions.size() > 1;
            co_await parts_.world.sleep_aligned(may_come ? kQuiet : kIdlePoll);
            continue;
        }
        if (!is_busy) {
            const Result<void> is_new = co_await world::with_deadline(
                parts_.world.scheduler(), parts_.world.next_multiple(kQuiet),
                partition::woken_by(parts_.store.applied()));
            if (!is_new) {
                continue;  // There is nothing to gather.
            }
        }
        const bool hurries =
            std::ranges::any_of(targets_, [](const auto& at) { return at.second.is_standby; });
        co_await parts_.world.sleep_for(hurries ? kGatherForStandby : kGather);
    }
}

// Returns the branches whose home is led here and that are due, grouped by their leader's node.
std::map<world::Address, std::vector<GroupId>> Replicator::due() {
    std::map<world::Address, std::vector<GroupId>> due;
    std::map<GroupId, Target> targets;
    bool frees_log = false;
    const directory::State& directory = parts_.directory();
    for (const GroupId source : parts_.host.groups()) {
        const multiraft::GroupView* const group = parts_.host.find(source);
        if (group == nullptr || !group->is_leader() || parts_.store.find(source) == nullptr) {
            continue;
        }
        const partition::Record& record = parts_.store.find(source)->now();
        const partition::GroupState& state = record.state;
        const std::vector<GroupId> followers = followers_to_feed(directory, source, state);
        if (followers.empty() || history_.of(source) == partition::History::kOutdated) {
            continue;
        }
        for (const GroupId follower : followers) {
            CHECK(follower != source);
            targets.insert(targets_.extract(follower));
            Target& target = targets[follower];
            if (target.term != group->core.term() || target.life != group->life ||
                target.epoch != state.epoch) {
                target = {.source = source,
                          .term = group->core.term(),
                          .life = group->life,
                          .epoch = state.epoch,
                          .current_at = parts_.world.mono_now(),
                          .is_twin = directory.find(follower)->is_twin(),
                          .heard_at = parts_.world.mono_now()};
                parts_.host.keep_log(source, 0);  // Keep all until the branch's position is known.
                histories_.erase(source);
            }
            CHECK(target.source == source, "positions belong to the log of one home");
            target.is_standby = std::ranges::binary_search(state.standbys, follower);
            if (!state.is_counted()) {  // It sends no copy yet, so a twin has nothing to answer.
                target.heard_at = parts_.world.mono_now();
            }
            if (directory.is_paused(*directory.find(follower))) {
                target.again = parts_.world.mono_now() + kIdlePoll;
            }
            if (record.mark.at.index > target.taken.value_or(0) + target.pinned_lag_max) {
                frees_log |= std::exchange(target.pinned_lag_max, 0) > 0;
            }
            find_leader(follower, target);
            target.has = target.leader == NodeId{} ? std::nullopt : target.has;
            if (target.leader != NodeId{} && target.again <= parts_.world.mono_now()) {
                due[world::replica_address(directory, follower, target.leader)].push_back(follower);
            }
        }
        histories_[source].add(
            {parts_.world.mono_now(), record.mark.at.index, record.seen.newest()});
    }
    const std::map<GroupId, Target> ended = std::exchange(targets_, std::move(targets));
    for (const auto& [follower, target] : ended) {  // Removed, or served by another leader now.
        parts_.partitions.standbys.wake_answers(target.source);
        const GroupId source = target.source;
        if (std::ranges::any_of(targets_,
                                [&](const auto& at) { return at.second.source == source; })) {
            continue;  // Another branch still needs the log.
        }
        parts_.host.keep_log(target.source, UINT64_MAX);
        parts_.host.pin_log(target.source, UINT64_MAX);
        histories_.erase(target.source);
    }
    if (frees_log || !ended.empty()) {
        keep_logs();
    }
    return due;
}

void Replicator::find_leader(GroupId follower, Target& target) const {
    NodeId leader = parts_.leader_of(follower);
    if (leader != target.refused) {
        target.refused = NodeId{};
    } else if (leader != NodeId{}) {
        leader = target.led_by;
    }
    if (target.leader != leader) {
        target.leader = leader;
        target.asks = false;  // The former leader may never answer.
    }
}

// Wakes run() at once.
void Replicator::wake() {
    parts_.store.applied().wake_all();
}

// Returns whether there may be more to send.
Task<bool> Replicator::round() {
    bool is_busy = false;
    for (const auto& [at, followers] : due()) {
        Window& window = windows_[at];
        if (window.in_flight >= kInFlightMax || window.bytes >= kInFlightBytesMax) {
            continue;
        }
        const MonoTime now = parts_.world.mono_now();
        const auto is_standby = [this](GroupId each) { return targets_.at(each).is_standby; };
        const bool hurries = window.in_flight == 0 && std::ranges::any_of(followers, is_standby);
        if (now < window.sent_at + kGather && !hurries) {
            is_busy = true;
            continue;
        }
        // The branch will take this reading of its clock as the time at which it had everything. So
        // it is read before the parts are packed, and "that is all" is true of a later moment.
        const Moment said = window.said;
        auto batches = co_await pack(at, followers);
        for (Packed& packed : batches) {
            // After a batch without entries, an idle home would look for more in vain.
            const auto has_entries = [](const Part& part) { return !part.what.entries.empty(); };
            if (std::ranges::any_of(packed.batch.parts, has_entries)) {
                is_busy = true;
                window.sent_at = now;
            }
            packed.batch.echo = said;
            ++window.in_flight;
            window.bytes += packed.bytes;
            under_way_.spawn("batch", deliver(at, std::move(packed)));
        }
    }
    co_return is_busy;
}

// Packs a part for each branch that has new entries, or has heard nothing for a while. Returns one
// batch, or more if a large entry would make it exceed a frame.
Task<std::vector<Replicator::Packed>> Replicator::pack(world::Address at,
                                                       const std::vector<GroupId>& followers) {
    std::vector<Packed> packed;
    std::size_t bytes = 0;
    for (const GroupId follower : followers) {
        std::optional<Part> part =
            co_await next_part(follower, kBatchBytes - std::min(kBatchBytes, bytes));
        const auto target = targets_.find(follower);
        if (!part || target == targets_.end()) {
            continue;
        }
        CHECK(part->epoch == target->second.epoch, "a receipt counts in the epoch of its part");
        const std::optional<Hlc> last = add_promises(*part);
        const bool says_something = target->second.asks || part->what.until > part->what.after ||
                                    part->acknowledged > target->second.acknowledged;
        const MonoTime now = parts_.world.mono_now();
        if (!says_something &&
            now.time_since_epoch() / kQuiet == target->second.said_at.time_since_epoch() / kQuiet) {
            continue;
        }
        // A branch that lags by more could not use a promise, and would only slow the home down.
        if (part->is_all && !target->second.is_twin &&
            now - target->second.current_at < consistency::kPromiseLasts) {
            part->versions_behind = parts_.partitions.standbys.promise(part->what.source, follower,
                                                                       windows_[at].heard_at);
        }
        target->second.said_at = now;
        target->second.acknowledged = part->acknowledged;
        const std::size_t more = bytes_of(*part);
        if (packed.empty() || bytes + more > kPartsBytesMax) {
            packed.emplace_back();
            bytes = 0;
        }
        bytes += more;
        packed.back().bytes = bytes;
        packed.back().sent.push_back({.to = at.node,
                                      .group = follower,
                                      .source = part->what.source,
                                      .until = part->what.until,
                                      .round = target->second.round,
                                      .epoch = part->epoch,
                                      .at = now,
                                      .last = last,
                                      .closed = part->closed});
        packed.back().batch.parts.push_back(*std::move(part));
    }
    co_return packed;
}

// Returns nullopt if nothing can be sent to the branch now.
Task<std::optional<Part>> Replicator::next_part(GroupId follower, std::size_t bytes_max) {
    Target& target = targets_.at(follower);
    if (target.copies || target.sent == 0) {
        co_return std::nullopt;
    }
    Part part{.group = follower, .what = {.source = target.source}, .epoch = target.epoch};
    if (!target.sent) {
        if (std::exchange(target.asks, true) &&
            parts_.world.mono_now() < target.said_at + kAskAgainAfter) {
            co_return std::nullopt;
        }
        co_return part;
    }
    const std::uint64_t after = *target.sent;
    CHECK(after > 0, "a branch that has nothing gets a copy");
    const std::uint64_t round = target.round;
    part.what.after = after;
    part.what.until = after;
    const multiraft::GroupView* source = parts_.host.find(target.source);
    if (source == nullptr) {
        co_return std::nullopt;
    }
    if (source->applied.at.index > after && bytes_max > 0) {
        const auto entries = co_await parts_.host.committed(target.source, after, bytes_max);
        const auto again = targets_.find(follower);
        if (again == targets_.end() || again->second.round != round ||
            again->second.sent != after) {
            co_return std::nullopt;  // A receipt has changed the target meanwhile.
        }
        if (!entries || entries->empty()) {
            if (!entries && entries.error().code == Errc::kNotFound) {
                again->second.sent = 0;  // The log does not reach back so far.
                co_return std::nullopt;
            }
            again->second.again = parts_.world.mono_now() + kIdlePoll;
            co_return std::nullopt;
        }
        std::size_t bytes = 0;
        for (const raft::Entry& entry : *entries) {
            CHECK(entry.index == part.what.until + 1, "replication skips no entry");
            bytes += entry.body.size();
            if (bytes > kBatchBytes && part.what.until > after) {
                break;  // The last entry read may be very large, and is then sent alone.
            }
            part.what.entries.emplace_back(
                entry.kind == raft::EntryKind::kNormal ? entry.body.view() : "");
            part.what.until = entry.index;
        }
        again->second.sent = part.what.until;
    }
    co_return part;
}

// Adds what the home can promise about a part. If the part ends where the log does, returns the
// stamp of the last write.
std::optional<Hlc> Replicator::add_promises(Part& part) {
    CHECK(part.what.entries.size() == part.what.until - part.what.after);
    const GroupId source = part.what.source;
    const partition::StoreMachine* const machine = parts_.store.find(source);
    if (machine == nullptr || machine->now().state.epoch != part.epoch) {
        return std::nullopt;
    }
    const partition::Record& record = machine->now();
    CHECK(record.state.is_home(), "only the log of a home is sent");
    if (part.what.until == 0 && record.state.home_since > 0) {
        part.began = partition::Joined{source, record.state.home_since, record.reigns,
                                       record.state.has_standbys};
    }
    const auto acknowledged = parts_.partitions.standbys.acknowledged_for(source, part.group);
    part.asks_permission = acknowledged.has_value();
    part.acknowledged = acknowledged.value_or(Hlc{});
    const bool is_last = record.mark.at.index == part.what.until;
    // After a start on an old disk, the branch may have other writes up to the same position. A
    // part without writes does not show that, so the branch would believe that it has all of ours,
    // and date its loss too late if it takes over. So promise nothing until a receipt has agreed.
    const Target& target = targets_.at(part.group);
    const bool has_agreed = target.caught_up || target.closed == record.seen.newest();
    part.is_all = is_last && has_agreed && parts_.partitions.standbys.has_permission(source) &&
                  parts_.host.is_current(source);
    if (part.is_all) {
        const partition::Recency::Closing closing = parts_.partitions.recency.close(source);
        part.closed = closing.closed;
        part.settled = closing.settled;
    }
    return is_last ? std::optional(record.seen.newest()) : std::nullopt;
}

Task<void> Replicator::deliver(world::Address at, Packed packed) {
    const std::vector<Sent>& sent = packed.sent;
    CHECK(!sent.empty());
    CHECK(sent.size() == packed.batch.parts.size());
    std::vector<GroupId> about(sent.size());
    std::ranges::transform(sent, about.begin(), &Sent::source);
    const auto answer =
        co_await parts_.calls.ask(at, peer::Service::kReplicationBatches,
                                  packer_.pack(encode(packed.batch)), kBatchTimeout, about);
    Result<BatchReceipt> receipt =
        answer ? decode_batch_receipt(*answer) : std::unexpected(answer.error());
    Window& window = windows_[at];
    CHECK(window.in_flight > 0);
    CHECK(window.bytes >= packed.bytes);
    --window.in_flight;
    window.bytes -= packed.bytes;
    if (!receipt || receipt->parts.size() != sent.size()) {
        receipt = BatchReceipt{.now = {}, .parts = {}};
        receipt->parts.resize(sent.size());
    }
    const bool is_first = window.said == Moment{} && receipt->now != Moment{};
    window.said = receipt->now;
    if (window.said != Moment{}) {
        window.heard_at = parts_.world.mono_now();
    }
    if (is_first) {
        wake();  // From now on the node can be told how old its branches are.
    }
    for (std::size_t i = 0; i < sent.size(); ++i) {
        take(sent[i], receipt->parts[i]);
    }
    keep_logs();
}

void Replicator::take(const Sent& sent, const Taken& taken) {
    const auto found = targets_.find(sent.group);
    if (found == targets_.end() || found->second.epoch != sent.epoch) {
        return;
    }
    Target& target = found->second;
    if (const auto* standing = std::get_if<BranchStatus>(&taken)) {
        if (!history_.agrees(
                sent.source, sent.group, *standing,
                standing->taken == sent.until && sent.until > 0 ? sent.last : std::nullopt)) {
            return;
        }
        note_progress(sent, *standing, target);
    }
    if (target.round != sent.round || target.leader != sent.to) {
        return;
    }
    target.asks = false;
    if (const auto* why = std::get_if<NotTaken>(&taken)) {
        rewind(sent, *why, target);
        return;
    }
    const auto& standing = std::get<BranchStatus>(taken);
    // Before home_since, the log here was that of a following branch.
    const partition::StoreMachine* const source = parts_.store.find(target.source);
    const bool follows_a_home =
        source != nullptr && standing.expects >= source->now().state.home_since;
    target.has = follows_a_home ? std::optional(standing.taken) : std::nullopt;
    target.taken = std::max(target.taken.value_or(0), standing.taken);
    if (standing.expects != sent.until || !target.sent) {
        target.sent = follows_a_home ? standing.expects : 0;
        ++target.round;
    }
}

// What a branch has taken stays taken, so every receipt counts, in whatever order they come.
void Replicator::note_progress(const Sent& sent, const BranchStatus& standing, Target& target) {
    const partition::StoreMachine* const source = parts_.store.find(sent.source);
    const directory::Branch* const branch = parts_.directory().find(sent.group);
    if (source == nullptr || branch == nullptr ||
        standing.taken < std::max<std::uint64_t>(1, source->now().state.home_since)) {
        return;
    }
    if (sent.last && standing.taken >= sent.until && standing.newest >= *sent.last) {
        target.current_at = std::max(target.current_at, sent.at);
        target.caught_up = true;
        target.pinned_lag_max = 0;
        target.closed = std::max(target.closed, sent.closed);
    }
    target.closed = std::max(target.closed, standing.newest);
    target.heard_at = parts_.world.mono_now();
    if (target.is_twin && !MUTANT(replication_counts_twins)) {
        return;  // It may be in the home's region, and is dropped when the home is lost.
    }
    parts_.partitions.standbys.take_receipt(
        sent.source,
        {.epoch = sent.epoch,
         .follower = sent.group,
         .region = branch->region,
         .newest = standing.newest,
         .permits_until = standing.permits ? sent.at + partition::kStandbyPermission : MonoTime{}});
    if (target.is_standby && standing.taken != target.has) {
        wake();  // Reads in the other regions wait to hear of it.
    }
}

// Any new leader of the branch has all that was taken before. Only the presumed leader is believed
// when it names another node, or two nodes that name each other would be asked endlessly.
void Replicator::rewind(const Sent& sent, const NotTaken& why, Target& target) {
    const bool knows = why.leader != NodeId{} && !MUTANT(replication_asks_who_led_before);
    const bool is_new = knows && why.leader == sent.to;  // It has just been elected.
    const bool names_another = knows && !is_new && sent.to == parts_.leader_of(sent.group);
    ++target.round;
    target.has = knows ? target.has : std::nullopt;
    target.sent = target.has > std::uint64_t{0} ? target.has : std::nullopt;
    target.refused = names_another ? sent.to : NodeId{};
    target.led_by = names_another ? why.leader : NodeId{};
    target.again = parts_.world.mono_now() + (names_another ? 0ms : is_new ? kSoon : kAgainAfter);
    wake();
}

// ---- The log that a home keeps for its branches, and what it reports of them

void Replicator::keep_logs() {
    struct Needed {
        std::uint64_t kept = UINT64_MAX;
        std::uint64_t pinned = UINT64_MAX;
    };
    std::map<GroupId, Needed> needed;
    for (const auto& [follower, target] : targets_) {
        Needed& from = needed[target.source];
        const std::uint64_t taken = target.taken.value_or(0);
        from.kept = std::min(from.kept, taken);
        // A twin that fell behind the log of a busy home would be copied for ever. If it is silent,
        // or the disk gets low, the split is given up (control/failover/split.cc).
        if (target.copies || target.pinned_lag_max > 0 || target.is_twin) {
            from.pinned = std::min(from.pinned, taken);
        }
    }
    for (const auto& [source, from] : needed) {
        CHECK(from.kept <= from.pinned);
        parts_.host.keep_log(source, from.kept);
        parts_.host.pin_log(source, from.pinned);
    }
}

std::optional<partition::Progress> Replicator::progress_of(GroupId follower) const {
    const auto found = targets_.find(follower);
    const multiraft::GroupView* const source =
        found == targets_.end() ? nullptr : parts_.host.find(found->second.source);
    if (source == nullptr) {
        return std::nullopt;
    }
    const Target& target = found->second;
    return partition::Progress{.taken = target.has,
                               .committed = source->applied.at.index,
                               .lag = parts_.world.mono_now() - target.current_at,
                               .caught_up = target.caught_up,
                               .closed = target.closed,
                               .silence = target.copies && target.leader != NodeId{}
                                              ? 0s
                                              : parts_.world.mono_now() - target.heard_at};
}

std::optional<partition::Progress> Replicator::progress_of(GroupId follower, Hlc cut) const {
    std::optional<partition::Progress> progress = progress_of(follower);
    if (!progress || progress->closed <= cut) {
        return progress;
    }
    const auto history = histories_.find(targets_.at(follower).source);
    const auto step = history == histories_.end() ? std::nullopt : history->second.before(cut);
    if (!step) {
        return std::nullopt;
    }
    progress->taken = std::min(progress->taken, std::optional(step->index));
    progress->lag = std::max(progress->lag, parts_.world.mono_now() - step->at);
    return progress;
}

// ---- Full copies, for a branch that cannot continue from the log

void Replicator::begin_copies() {
    for (auto& [follower, target] : targets_) {
        if (target.sent == 0 && !target.copies && copying_ < kCopiesMax &&
            target.again <= parts_.world.mono_now()) {
            target.copies = true;
            ++copying_;
            under_way_.spawn("copy", copy(follower, target));
        }
    }
}

Task<void> Replicator::copy(GroupId follower, Target began) {
    CHECK(began.copies);
    CHECK(began.sent == 0, "a branch that can go on from the log gets no copy");
    CHECK(copying_ <= kCopiesMax);
    const Result<std::uint64_t> copied = co_await copy_all(follower, began);
    CHECK(copying_ > 0);
    --copying_;
    const auto found = targets_.find(follower);
    if (found == targets_.end() || found->second.term != began.term ||
        found->second.epoch != began.epoch) {
        co_return;
    }
    Target& target = found->second;
    target.copies = false;
    ++target.round;
    // All that was written during a long copy may be more than the log keeps for a laggard. Without
    // those entries the branch would need the next copy at once, and so on for ever. A branch that
    // is dead, or slower than the writers, must not fill the disk, so its lag may only double.
    const multiraft::GroupView* const source = parts_.host.find(began.source);
    target.pinned_lag_max = copied && source != nullptr
                                ? 2 * (std::max(source->applied.at.index, *copied) - *copied)
                                : 0;
    keep_logs();
    if (copied) {
        target.sent = *copied;
        target.heard_at = parts_.world.mono_now();
        parts_.world.log().info("branch_copied", {{"group", follower}, {"as_of", *copied}});
        co_return;
    }
    target.sent.reset();
    target.again = parts_.world.mono_now() + kCopyAgainAfter;
    parts_.world.log().debug("branch_copy_failed",
                             {{"group", follower}, {"why", to_string(copied.error())}});
}

// Returns the position in the home's log that the copy is as of.
Task<Result<std::uint64_t>> Replicator::copy_all(GroupId follower, const Target& began) {
    const GroupId source = began.source;
    const multiraft::GroupView* const group = parts_.host.find(source);
    if (group == nullptr) {
        co_return fail(Errc::kRetry, "the replica was removed");
    }
    partition::Copied piece{
        .source = source, .index = group->applied.at.index, .attempt = parts_.world.rng().next()};
    if (const auto target = targets_.find(follower); target != targets_.end()) {
        target->second.taken = piece.index;  // The branch will need the entries after it.
        keep_logs();
    }
    std::size_t bytes = 0;
    const auto pass_on = [&]() -> Task<Result<void>> {
        partition::Copied next{.source = source,
                               .index = piece.index,
                               .attempt = piece.attempt,
                               .number = piece.number + 1};
        bytes = 0;
        co_return co_await send({follower, std::exchange(piece, std::move(next)), began.epoch});
    };
    const auto take = [&](partition::Copied::Row row) -> Task<Result<void>> {
        const std::size_t more = row.name.size() + row.value.size();
        if (bytes + more > kPieceBytes && !piece.rows.empty()) {
            CO_TRY(co_await pass_on());
        }
        bytes += more;
        piece.rows.push_back(std::move(row));
        co_return Result<void>();
    };
    const partition::StoreMachine::Copy copy =
        CO_TRY(co_await parts_.partitions.replicas.copy(source, take));
    CHECK(copy.record.mark.at.index == piece.index, "the log goes on exactly where the copy ends");
    CHECK(copy.record.state.is_home(), "only a home is copied");
    Bytes record = partition::encode(copy.record);
    CHECK(!record.empty());  // The record marks the last piece.
    if (bytes + record.size() > kPieceBytes && !piece.rows.empty()) {
        CO_TRY(co_await pass_on());
    }
    piece.record = std::move(record);
    piece.past_from = copy.past_from;
    const std::uint64_t index = piece.index;
    CO_TRY(co_await pass_on());
    co_return index;
}

Task<Result<void>> Replicator::send(Piece piece) {
    const auto target = targets_.find(piece.group);
    const NodeId leader = target == targets_.end() ? NodeId{} : target->second.leader;
    if (leader == NodeId{}) {
        co_return fail(Errc::kRetry, "the region's copy has no known leader");
    }
    const Bytes bytes = encode(piece);
    const auto size = static_cast<std::int64_t>(std::min(bytes.size(), kPieceBytes));
    const Duration timeout =
        kPieceTimeout + kTimeForFullPiece * size / static_cast<std::int64_t>(kPieceBytes);
    static_cast<void>(CO_TRY(co_await parts_.calls.ask(
        world::replica_address(parts_.directory(), target->first, leader), peer::Service::kCopies,
        packer_.pack(bytes), timeout, {&piece.group, 1})));
    co_return Result<void>();
}

// ---- PositionHistory

void PositionHistory::add(const Step& step) {
    constexpr std::size_t kStepsMax = 512;
    CHECK(steps_.empty() || steps_.back().at <= step.at);
    if (!steps_.empty() && steps_.back().newest == step.newest) {
        steps_.pop_back();
    }
    steps_.push_back(step);
    if (steps_.size() < kStepsMax) {
        return;
    }
    // The gap after a step may grow to an eighth of its age.
    std::size_t kept = 1;
    for (std::size_t i = 1; i + 1 < steps_.size(); ++i) {
        const MonoTime next = steps_[i + 1].at;
        if (next - steps_[kept - 1].at > (step.at - next) / 8) {
            steps_[kept++] = steps_[i];
        }
    }
    steps_.resize(kept);
    steps_.push_back(step);
}

std::optional<PositionHistory::Step> PositionHistory::before(Hlc stamp) const {
    const auto later = std::ranges::upper_bound(steps_, stamp, {}, &Step::newest);
    return later == steps_.begin() ? std::nullopt : std::optional(*std::prev(later));
}

}  // namespace distkv::replication
