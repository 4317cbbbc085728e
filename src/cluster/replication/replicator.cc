#include "replication/streams.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/limits.h"
#include "base/mutant.h"
#include "raft/core.h"
#include "world/deadline.h"

namespace distkv::replication {

using base::Errc;
using base::GroupId;
using base::NodeId;
using base::Result;
using partition::Standing;
using world::Task;
using namespace std::chrono_literals;

namespace {

constexpr time::Duration kGather = 5ms;        // New commits are batched for this long.
constexpr time::Duration kQuiet = 50ms;        // The interval of parcels without writes.
constexpr time::Duration kNobody = 500ms;      // The poll interval without any branch to feed.
constexpr time::Duration kAgainAfter = 100ms;  // The pause after a part was not taken.
constexpr time::Duration kSoon = 20ms;
constexpr time::Duration kPatience = 5s;
constexpr time::Duration kGatherForStandby = 1ms;  // Clients wait for these parcels.
constexpr time::Duration kAskAgainAfter = 500ms;
constexpr int kUnderWayMax = 256;  // Parcels in flight to one node; enough to cross an ocean.
constexpr std::size_t kUnderWayBytesMax = std::size_t{16} << 20;
constexpr std::size_t kParcelBytes = std::size_t{1} << 20;  // Unless one entry is larger.

}  // namespace

Streams::Streams(Parts parts)
    : parts_(std::move(parts)),
      history_(parts_),
      relay_(parts_),
      under_way_(parts_.world.scheduler()) {
    parts_.calls.serve(peer::Service::kStreams,
                       [this](world::Address, base::Bytes parcel, time::Budget) {
                           return serve(std::move(parcel));
                       });
    parts_.calls.serve(peer::Service::kCopies,
                       [this](world::Address, base::Bytes piece, time::Budget) {
                           return serve_copy(std::move(piece));
                       });
}

Task<void> Streams::run() {
    under_way_.spawn("relay", relay_.run());
    for (;;) {
        history_.tick();
        const bool is_busy = co_await round();
        begin_copies();
        if (feeds_.empty()) {
            // A branch here may become the home at any time, and its writes wait for the stream.
            const bool may_come = parts_.directory().cluster().regions.size() > 1;
            co_await parts_.world.sleep_for(may_come ? kQuiet : kNobody);
            continue;
        }
        if (!is_busy) {
            // Either answer means: look again.
            static_cast<void>(co_await world::with_deadline(
                parts_.world.scheduler(), parts_.world.mono_now() + kQuiet, something_new()));
        }
        const bool hurries =
            std::ranges::any_of(feeds_, [](const auto& at) { return at.second.is_standby; });
        co_await parts_.world.sleep_for(hurries ? kGatherForStandby : kGather);
    }
}

// Returns the branches whose home is led here and that are due, grouped by their leader's node.
std::map<NodeId, std::vector<GroupId>> Streams::due() {
    std::map<NodeId, std::vector<GroupId>> due;
    std::map<GroupId, Feed> feeds;
    const directory::State& directory = parts_.directory();
    for (const GroupId source : parts_.host.groups()) {
        const multiraft::GroupView* const group = parts_.host.find(source);
        const auto& followers = directory.followers_of(source);
        if (followers.empty() || group == nullptr || !group->is_leader() ||
            parts_.store.find(source) == nullptr) {
            continue;
        }
        // No branch gets a copy before the home's log says that the home needs permission.
        const partition::Record& record = parts_.store.find(source)->now();
        const partition::GroupState& state = record.state;
        if (!state.is_home() || !state.has_branches ||
            history_.of(source) == partition::History::kOutdated) {
            continue;
        }
        for (const GroupId follower : followers) {
            CHECK(follower != source);
            feeds.insert(feeds_.extract(follower));
            Feed& feed = feeds[follower];
            if (feed.term != group->core.term() || feed.life != group->life ||
                feed.epoch != state.epoch) {
                feed = {.source = source,
                        .term = group->core.term(),
                        .life = group->life,
                        .epoch = state.epoch,
                        .current_at = parts_.world.mono_now()};
                parts_.host.keep_log(source, 0);  // Keep all until the branch's position is known.
                histories_.erase(source);
            }
            feed.is_standby = std::ranges::binary_search(state.standbys, follower);
            if (directory.is_paused(*directory.find(follower))) {
                feed.again = parts_.world.mono_now() + kNobody;
            }
            look_who_leads(follower, feed);
            feed.has = feed.leader == NodeId{} ? std::nullopt : feed.has;
            if (feed.leader != NodeId{} && feed.again <= parts_.world.mono_now()) {
                due[feed.leader].push_back(follower);
            }
        }
        histories_[source].add(
            {parts_.world.mono_now(), record.mark.at.index, record.seen.newest()});
    }
    const std::map<GroupId, Feed> ended = std::exchange(feeds_, std::move(feeds));
    for (const auto& [follower, feed] : ended) {  // Removed, or fed by another leader now.
        parts_.partitions.standbys.wake_answers(feed.source);
        const GroupId source = feed.source;
        if (std::ranges::any_of(feeds_,
                                [&](const auto& at) { return at.second.source == source; })) {
            continue;  // Another branch still needs the log.
        }
        parts_.host.keep_log(feed.source, UINT64_MAX);
        parts_.host.pin_log(feed.source, UINT64_MAX);
        histories_.erase(feed.source);
    }
    if (!ended.empty()) {
        keep_logs();
    }
    return due;
}

void Streams::look_who_leads(GroupId follower, Feed& feed) const {
    NodeId leader = parts_.leader_of(follower);
    if (leader != feed.refused) {
        feed.refused = NodeId{};
    } else if (leader != NodeId{}) {
        leader = feed.led_by;
    }
    if (feed.leader != leader) {
        feed.leader = leader;
        feed.asks = false;  // The former leader may never answer.
    }
}

// Wakes run() at once.
void Streams::look_again() {
    parts_.store.applied().wake_all();
}

Task<Result<void>> Streams::something_new() {
    co_await parts_.store.applied().wait();
    co_return Result<void>();
}

// Returns whether there may be more to send.
Task<bool> Streams::round() {
    bool is_busy = false;
    for (const auto& [node, followers] : due()) {
        Way& way = ways_[node];
        if (way.under_way >= kUnderWayMax || way.bytes >= kUnderWayBytesMax) {
            continue;
        }
        const time::MonoTime now = parts_.world.mono_now();
        const auto is_standby = [this](GroupId each) { return feeds_.at(each).is_standby; };
        const bool hurries = way.under_way == 0 && std::ranges::any_of(followers, is_standby);
        if (now < way.sent_at + kGather && !hurries) {
            is_busy = true;
            continue;
        }
        // Read before anything else: "that is all" must be true of a later moment.
        const Moment said = way.said;
        for (Packed& packed : co_await pack(node, followers)) {
            is_busy = true;
            packed.parcel.echo = said;
            ++way.under_way;
            way.bytes += packed.bytes;
            way.sent_at = now;
            under_way_.spawn("parcel", deliver(node, std::move(packed)));
        }
    }
    co_return is_busy;
}

// Packs a part for each branch that has new entries, or has heard nothing for a while. Returns one
// parcel, or more if a large entry would make it exceed a frame.
Task<std::vector<Streams::Packed>> Streams::pack(NodeId node,
                                                 const std::vector<GroupId>& followers) {
    std::vector<Packed> packed;
    std::size_t bytes = 0;
    for (const GroupId follower : followers) {
        std::optional<Part> part =
            co_await next_part(follower, kParcelBytes - std::min(kParcelBytes, bytes));
        const auto feed = feeds_.find(follower);
        if (!part || feed == feeds_.end()) {
            continue;
        }
        const std::optional<time::Hlc> last = vouch(*part);
        const bool says_something = feed->second.asks || part->what.until > part->what.after ||
                                    part->acknowledged > feed->second.acknowledged;
        const time::MonoTime now = parts_.world.mono_now();
        if (!says_something && now < feed->second.said_at + kQuiet) {
            continue;
        }
        feed->second.said_at = now;
        feed->second.acknowledged = part->acknowledged;
        const std::size_t more = bytes_of(*part);
        if (packed.empty() || bytes + more > kPartsBytesMax) {
            packed.emplace_back();
            bytes = 0;
        }
        bytes += more;
        packed.back().bytes = bytes;
        packed.back().sent.push_back({.to = node,
                                      .group = follower,
                                      .source = part->what.source,
                                      .until = part->what.until,
                                      .round = feed->second.round,
                                      .epoch = part->epoch,
                                      .at = now,
                                      .last = last,
                                      .closed = part->closed});
        packed.back().parcel.parts.push_back(*std::move(part));
    }
    co_return packed;
}

// Returns nullopt if nothing can be sent to the branch now.
Task<std::optional<Part>> Streams::next_part(GroupId follower, std::size_t bytes_max) {
    Feed& feed = feeds_.at(follower);
    if (feed.copies || feed.sent == 0) {
        co_return std::nullopt;
    }
    Part part{.group = follower, .what = {.source = feed.source}, .epoch = feed.epoch};
    if (!feed.sent) {
        if (std::exchange(feed.asks, true) &&
            parts_.world.mono_now() < feed.said_at + kAskAgainAfter) {
            co_return std::nullopt;
        }
        co_return part;
    }
    const std::uint64_t after = *feed.sent;
    CHECK(after > 0, "a branch that has nothing gets a copy");
    const std::uint64_t round = feed.round;
    part.what.after = after;
    part.what.until = after;
    const multiraft::GroupView* source = parts_.host.find(feed.source);
    if (source == nullptr) {
        co_return std::nullopt;
    }
    if (source->applied.at.index > after && bytes_max > 0) {
        const auto entries = co_await parts_.host.committed(feed.source, after, bytes_max);
        const auto again = feeds_.find(follower);
        if (again == feeds_.end() || again->second.round != round || again->second.sent != after) {
            co_return std::nullopt;  // A receipt has changed the feed meanwhile.
        }
        if (!entries || entries->empty()) {
            if (!entries && entries.error().code == Errc::kNotFound) {
                again->second.sent = 0;  // The log does not reach back so far.
                co_return std::nullopt;
            }
            again->second.again = parts_.world.mono_now() + kNobody;
            co_return std::nullopt;
        }
        std::size_t bytes = 0;
        for (const raft::Entry& entry : *entries) {
            CHECK(entry.index == part.what.until + 1, "replication skips no entry");
            bytes += entry.body.size();
            if (bytes > kParcelBytes && part.what.until > after) {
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
std::optional<time::Hlc> Streams::vouch(Part& part) {
    CHECK(part.what.entries.size() == part.what.until - part.what.after);
    const GroupId source = part.what.source;
    const partition::StoreMachine* const machine = parts_.store.find(source);
    if (machine == nullptr || machine->now().state.epoch != part.epoch) {
        return std::nullopt;
    }
    const partition::Record& record = machine->now();
    if (part.what.until == 0 && record.state.home_since > 0) {
        part.began = partition::Joined{source, record.state.home_since, record.reigns,
                                       record.state.has_standbys};
    }
    const auto acknowledged = parts_.partitions.standbys.acknowledged_for(source, part.group);
    part.asks_permission = acknowledged.has_value();
    part.acknowledged = acknowledged.value_or(time::Hlc{});
    const bool is_last = record.mark.at.index == part.what.until;
    part.is_all = is_last && parts_.partitions.standbys.has_permission(source) &&
                  parts_.host.is_current(source);
    if (part.is_all) {
        part.closed = parts_.partitions.writes.close(source);
    }
    return is_last ? std::optional(record.seen.newest()) : std::nullopt;
}

Task<void> Streams::deliver(NodeId node, Packed packed) {
    const std::vector<Sent>& sent = packed.sent;
    CHECK(!sent.empty());
    CHECK(sent.size() == packed.parcel.parts.size());
    const auto answer =
        co_await parts_.calls.ask(world::data_address(node), peer::Service::kStreams,
                                  packer_.pack(encode(packed.parcel)), kPatience);
    Result<ParcelReply> receipt =
        answer ? decode_parcel_reply(*answer) : std::unexpected(answer.error());
    Way& way = ways_[node];
    CHECK(way.under_way > 0);
    CHECK(way.bytes >= packed.bytes);
    --way.under_way;
    way.bytes -= packed.bytes;
    if (!receipt || receipt->parts.size() != sent.size()) {
        receipt = ParcelReply{.now = {}, .parts = {}};
        receipt->parts.resize(sent.size());
    }
    const bool is_first = way.said == Moment{} && receipt->now != Moment{};
    way.said = receipt->now;
    if (is_first) {
        look_again();  // From now on the node can be told how old its branches are.
    }
    for (std::size_t i = 0; i < sent.size(); ++i) {
        take(sent[i], receipt->parts[i]);
    }
    keep_logs();
}

void Streams::take(const Sent& sent, const Taken& taken) {
    const auto found = feeds_.find(sent.group);
    if (found == feeds_.end() || found->second.epoch != sent.epoch) {
        return;
    }
    Feed& feed = found->second;
    if (const auto* standing = std::get_if<Standing>(&taken)) {
        if (!history_.agrees(
                sent.source, sent.group, *standing,
                standing->taken == sent.until && sent.until > 0 ? sent.last : std::nullopt)) {
            return;
        }
        note_progress(sent, *standing, feed);
    }
    if (feed.round != sent.round || feed.leader != sent.to) {
        return;
    }
    feed.asks = false;
    if (const auto* why = std::get_if<NotTaken>(&taken)) {
        go_back(sent, *why, feed);
        return;
    }
    const auto& standing = std::get<Standing>(taken);
    // Before home_since, the log here was that of a following branch.
    const partition::StoreMachine* const source = parts_.store.find(feed.source);
    const bool follows_a_home =
        source != nullptr && standing.expects >= source->now().state.home_since;
    feed.has = follows_a_home ? std::optional(standing.taken) : std::nullopt;
    feed.taken = std::max(feed.taken.value_or(0), standing.taken);
    if (standing.expects != sent.until || !feed.sent) {
        feed.sent = follows_a_home ? standing.expects : 0;
        ++feed.round;
    }
}

// What a branch has taken stays taken, so every receipt counts, in whatever order they come.
void Streams::note_progress(const Sent& sent, const Standing& standing, Feed& feed) {
    const partition::StoreMachine* const source = parts_.store.find(sent.source);
    const directory::Branch* const branch = parts_.directory().find(sent.group);
    if (source == nullptr || branch == nullptr ||
        standing.taken < std::max<std::uint64_t>(1, source->now().state.home_since)) {
        return;
    }
    if (sent.last && standing.taken >= sent.until) {
        feed.current_at = std::max(feed.current_at, sent.at);
        feed.caught_up = true;
        feed.closed = std::max(feed.closed, sent.closed);
    }
    feed.closed = std::max(feed.closed, standing.newest);
    parts_.partitions.standbys.take_receipt(
        sent.source, {.epoch = sent.epoch,
                      .follower = sent.group,
                      .region = branch->region,
                      .newest = standing.newest,
                      .permits_until = standing.permits ? sent.at + partition::kStandbyPermission
                                                        : time::MonoTime{}});
    if (feed.is_standby && standing.taken != feed.has) {
        look_again();  // Reads in the other regions wait to hear of it.
    }
}

// Any new leader of the branch has all that was taken before. Only the presumed leader is believed
// when it names another node, or two nodes that name each other would be asked endlessly.
void Streams::go_back(const Sent& sent, const NotTaken& why, Feed& feed) {
    const bool knows = why.leader != NodeId{} && !MUTANT(replication_asks_who_led_before);
    const bool is_new = knows && why.leader == sent.to;  // It has just been elected.
    const bool names_another = knows && !is_new && sent.to == parts_.leader_of(sent.group);
    ++feed.round;
    feed.has = knows ? feed.has : std::nullopt;
    feed.sent = feed.has > std::uint64_t{0} ? feed.has : std::nullopt;
    feed.refused = names_another ? sent.to : NodeId{};
    feed.led_by = names_another ? why.leader : NodeId{};
    feed.again = parts_.world.mono_now() + (names_another ? 0ms : is_new ? kSoon : kAgainAfter);
    look_again();
}

void Streams::keep_logs() {
    struct Needed {
        std::uint64_t kept = UINT64_MAX;
        std::uint64_t pinned = UINT64_MAX;
    };
    std::map<GroupId, Needed> needed;
    for (const auto& [follower, feed] : feeds_) {
        Needed& from = needed[feed.source];
        const std::uint64_t taken = feed.taken.value_or(0);
        from.kept = std::min(from.kept, taken);
        from.pinned = feed.copies ? std::min(from.pinned, taken) : from.pinned;
    }
    for (const auto& [source, from] : needed) {
        CHECK(from.kept <= from.pinned);
        parts_.host.keep_log(source, from.kept);
        parts_.host.pin_log(source, from.pinned);
    }
}

std::optional<partition::Progress> Streams::progress_of(GroupId follower) const {
    const auto found = feeds_.find(follower);
    const multiraft::GroupView* const source =
        found == feeds_.end() ? nullptr : parts_.host.find(found->second.source);
    if (source == nullptr) {
        return std::nullopt;
    }
    const Feed& feed = found->second;
    return partition::Progress{.taken = feed.has,
                               .committed = source->applied.at.index,
                               .lag = parts_.world.mono_now() - feed.current_at,
                               .caught_up = feed.caught_up,
                               .closed = feed.closed};
}

std::optional<partition::Progress> Streams::progress_of(GroupId follower, time::Hlc cut) const {
    std::optional<partition::Progress> progress = progress_of(follower);
    if (!progress || progress->closed <= cut) {
        return progress;
    }
    const auto history = histories_.find(feeds_.at(follower).source);
    const auto step = history == histories_.end() ? std::nullopt : history->second.before(cut);
    if (!step) {
        return std::nullopt;
    }
    progress->taken = std::min(progress->taken, std::optional(step->index));
    progress->lag = std::max(progress->lag, parts_.world.mono_now() - step->at);
    return progress;
}

}  // namespace distkv::replication
