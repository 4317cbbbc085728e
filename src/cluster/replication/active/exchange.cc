#include "replication/active/exchange.h"

#include "directory/branch.h"
#include "directory/contents.h"
#include "world/deadline.h"

namespace distkv::replication {

using base::limits::kFrameBytesMax;
using model::VersionVector;

namespace {

constexpr Duration kGatherOffersFor = 5ms;
constexpr Duration kStatusEvery = 100ms;
constexpr Duration kOfferTimeout = 5s;
constexpr Duration kDifferencePieceTimeout = 10s;
constexpr Duration kSilentPeerAfter = 3s;
constexpr Duration kStuckAfter = 6s;
static_assert(kOfferTimeout < kStuckAfter, "a lost offer is sent again before a difference is");
// A healthy peer confirms a write within a round trip and one status.
constexpr Duration kRelayOffersAfter = 500ms;
constexpr Duration kRelayOffersFor = 10s;
constexpr std::size_t kOfferBytes = std::size_t{128} << 10;  // Unless one entry is larger.
constexpr std::size_t kOffersBytes = std::size_t{1} << 20;
constexpr std::size_t kWindowBytes = std::size_t{8} << 20;
constexpr std::size_t kWindowCalls = 256;
constexpr int kDifferencesMax = 32;

}  // namespace

void Exchange::Stream::resume_at(std::uint64_t index) {
    CHECK(index <= sent, "a stream goes back, and never skips what it has not sent");
    sent = taken = index;
    unconfirmed.clear();
    ++round;
}

void Exchange::Stream::confirm(const partition::Record& source, MonoTime now) {
    const VersionVector& theirs = status.value().seen;
    const VersionVector ours = partition::shared_part(source.seen);
    for (; !unconfirmed.empty() && theirs.covers(unconfirmed.front().second);
         unconfirmed.pop_front()) {
        taken = unconfirmed.front().first;
    }
    if (theirs.covers(ours)) {
        sent = taken = source.mark.at.index;
        unconfirmed.clear();
    }
    CHECK(taken <= sent, "a peer confirms only what the stream has passed");
    if (theirs.covers(owed)) {
        owed = ours;
        paid_at = now;
    }
    VersionVector common = owed;
    common.meet(theirs);
    if (!paid.covers(common)) {
        paid.join(common);
        paid_at = now;
    }
}

// A silent peer is stuck too. It then catches up from one log, and no write waits for another
// region's stream to bring its dependencies.
void Exchange::Stream::relay_if_stuck(const partition::Record& source, const model::Origin& peer,
                                      MonoTime now) {
    const auto is_to_relay = [&](const VersionVector::Entry& each) {
        return each.origin.is_active() && each.origin.region != source.state.origin.region &&
               each.origin != peer && each.stamp > paid.of(each.origin);
    };
    if (now > paid_at + kRelayOffersAfter &&
        std::ranges::any_of(source.seen.entries(), is_to_relay) &&
        now >= std::exchange(relays_until, now + kRelayOffersFor)) {
        resume_at(taken);  // It has passed over writes since.
    }
}

Exchange::Exchange(const Parts& parts) : parts_(parts), tasks_(parts.world.scheduler()) {
    parts_.calls.serve(peer::Service::kMerges,
                       [this](peer::Call&, Bytes offers) { return serve(std::move(offers)); });
    parts_.calls.serve(peer::Service::kDifferences,
                       [this](peer::Call&, Bytes piece) { return serve_piece(std::move(piece)); });
}

void Exchange::tick() {
    const auto has_work = [](const auto& at) { return at.second.may_have_conflicts(); };
    if (!is_running_ && std::ranges::any_of(parts_.directory().contents().keyspaces, has_work)) {
        is_running_ = true;
        tasks_.spawn("exchange", run());
        tasks_.spawn("collector", parts_.partitions.collector.run());
        tasks_.spawn("counters", parts_.partitions.collector.tend_counters());
    }
    // A node that starts while it is cut off cannot learn what its log of the directory has
    // committed. It must still find its active keyspaces.
    if (const MonoTime now = parts_.world.mono_now(); is_running_ && now >= saves_directory_at_) {
        saves_directory_at_ = now + 1s;
        parts_.host.flush_soon(directory::kDirectoryGroup);
    }
}

std::optional<std::uint64_t> Exchange::behind(GroupId source, GroupId peer) const {
    const partition::StoreMachine* const machine = parts_.store.find(source);
    for (auto at = streams_.lower_bound({.source = source});
         machine != nullptr && at != streams_.end() && at->first.source == source; ++at) {
        if (directory::group_of(at->first.peer) == peer && at->second.status) {
            return std::max(machine->now().mark.at.index, at->second.taken) - at->second.taken;
        }
    }
    return std::nullopt;
}

// ---- Sending

Task<void> Exchange::run() {
    for (;; co_await parts_.world.sleep_for(kGatherOffersFor)) {
        find_streams();
        if (!co_await round()) {
            static_cast<void>(co_await world::with_deadline(
                parts_.world.scheduler(), parts_.world.mono_now() + kStatusEvery,
                partition::woken_by(parts_.store.applied())));
        }
    }
}

// Returns null once this node no longer leads the source, or the peer was dropped.
Exchange::Stream* Exchange::find(const Way& way) {
    const auto leading = parts_.partitions.replicas.lead_now(way.source);
    const auto found = streams_.find(way);
    const bool lasts =
        leading && found != streams_.end() && (*leading)->tenure.life == way.life &&
        (*leading)->tenure.term == way.term &&
        std::ranges::binary_search(parts_.store.find(way.source)->now().state.peers, way.peer);
    return lasts ? &found->second : nullptr;
}

void Exchange::find_streams() {
    std::erase_if(streams_, [this](const auto& at) {
        if (find(at.first) != nullptr) {
            return false;
        }
        parts_.host.keep_log(at.first.source, UINT64_MAX);
        return true;
    });
    for (const auto& [group, machine] : parts_.store.machines()) {
        const multiraft::GroupView* const view =
            machine->now().state.rules().has_peers ? parts_.host.find(group) : nullptr;
        if (view == nullptr || !view->is_leader() || !parts_.partitions.replicas.lead_now(group)) {
            continue;
        }
        std::uint64_t needed = UINT64_MAX;
        for (const model::Origin& peer : machine->now().state.peers) {
            needed = std::min(needed, streams_[{group, peer, view->life, view->core.term()}].taken);
        }
        parts_.host.keep_log(group, needed);
        if (machine->now().peering.needs_draining() && draining_.insert(group).second) {
            tasks_.spawn("drain", drain(group));
        }
    }
}

// Returns whether there may be more to send. Only find_streams() adds and removes streams.
Task<bool> Exchange::round() {
    bool has_more = false;
    std::map<world::Address, OfferBatch> batches;
    // A full window must not always stop the same streams.
    std::vector<std::pair<MonoTime, Way>> due;
    const MonoTime now = parts_.world.mono_now();
    for (auto& [way, stream] : streams_) {
        const partition::Record& source = parts_.store.find(way.source)->now();
        stream.relay_if_stuck(source, way.peer, now);
        const bool lags = stream.status && stream.status->is_whole && !stream.sends_difference &&
                          stream.sent < source.mark.at.index;
        has_more = has_more || lags;
        if (lags || now >= stream.said_at + kStatusEvery) {
            due.emplace_back(stream.said_at, way);
        }
    }
    std::ranges::sort(due);
    for (const auto& [said_at, way] : due) {
        const NodeId node = parts_.leader_of(directory::group_of(way.peer));
        const world::Address at =
            world::replica_address(parts_.directory(), directory::group_of(way.peer), node);
        Stream& stream = streams_.at(way);
        if (node == NodeId{}) {
            stream.status.reset();
        }
        if (node == NodeId{} || windows_[at].calls >= kWindowCalls ||
            windows_[at].bytes >= kWindowBytes) {
            continue;
        }
        auto entries = co_await next_entries(way);
        if (entries && entries->empty() && now < said_at + kStatusEvery) {
            continue;
        }
        stream.said_at = now;
        auto status = entries ? merger_.status(way.source) : std::unexpected(entries.error());
        if (!status) {
            stream.status.reset();
            stream.resume_at(stream.taken);
            continue;
        }
        std::size_t bytes = 0;
        for (const Bytes& entry : *entries) {
            bytes += entry.size();
        }
        OfferBatch& batch = batches[at];
        if (batch.bytes + bytes > kOffersBytes) {
            send(at, std::exchange(batch, {}));
        }
        batch.bytes += bytes;
        batch.rounds.emplace_back(way, stream.round);
        batch.offers.push_back({parts_.store.find(way.source)->now().state.origin,
                                directory::group_of(way.peer), *std::move(status),
                                *std::move(entries)});
    }
    for (auto& [at, batch] : batches) {
        send(at, std::move(batch));
    }
    co_return has_more;
}

Task<Result<std::vector<Bytes>>> Exchange::next_entries(Way way) {
    std::vector<Bytes> entries;
    Stream* const stream = find(way);
    if (stream == nullptr) {
        co_return fail(Errc::kRedirect, "the leader has changed");
    }
    if (!stream->status || !stream->status->is_whole || stream->sends_difference) {
        co_return entries;
    }
    const model::RegionId own = parts_.store.find(way.source)->now().state.origin.region;
    const bool relays = parts_.world.mono_now() < stream->relays_until;
    const std::uint64_t sent = stream->sent;
    const std::uint64_t after =
        std::max(sent, parts_.host.find(way.source)->core.log().cut().index);
    if (sent > 0 && sent < after) {  // No need to wait: the log has lost what the peer lacks.
        stream->paid_at -= kStuckAfter;
    }
    const auto read = CO_TRY(co_await parts_.host.committed(way.source, after, kOfferBytes));
    if (!stream->status || stream->sent != sent || read.empty()) {
        co_return entries;
    }
    VersionVector dots;
    for (std::size_t bytes = 0; const raft::Entry& entry : read) {
        bytes += entry.body.size();
        if (bytes > kOffersBytes && !entries.empty()) {
            break;  // The last entry read may be very large, and is then sent alone.
        }
        CHECK(entry.index == std::max(stream->sent, after) + 1, "a stream skips no entry");
        const ByteView body = entry.kind == raft::EntryKind::kNormal ? entry.body.view() : "";
        const auto bundled = CO_TRY(partition::unbundle(body));
        for (const ByteView one : bundled) {
            const model::Dot dot = CO_TRY(partition::write_in(one));
            if (dot.origin != way.peer && !stream->status->seen.covers(dot)) {
                dots.raise(dot);
                if (relays || dot.origin.region == own) {
                    entries.emplace_back(one);
                }
            }
        }
        stream->sent = entry.index;
    }
    CHECK(stream->unconfirmed.empty() || stream->unconfirmed.back().first < stream->sent);
    stream->unconfirmed.emplace_back(stream->sent, std::move(dots));
    co_return entries;
}

void Exchange::send(world::Address at, OfferBatch batch) {
    if (!batch.offers.empty()) {
        ++windows_[at].calls;
        windows_[at].bytes += batch.bytes;
        tasks_.spawn("offers", deliver(at, std::move(batch)));
    }
}

Task<void> Exchange::deliver(world::Address at, OfferBatch batch) {
    CHECK(batch.offers.size() == batch.rounds.size(), "each reply finds its own stream");
    const MonoTime asked_at = parts_.world.mono_now();
    std::vector<GroupId> about(batch.offers.size());
    std::ranges::transform(batch.offers, about.begin(), &Offer::to);
    Bytes packed = packer_.pack(encode(std::exchange(batch.offers, {})));
    const auto answer = co_await parts_.calls.ask(at, peer::Service::kMerges, std::move(packed),
                                                  kOfferTimeout, about);
    CHECK(windows_[at].calls > 0);
    CHECK(windows_[at].bytes >= batch.bytes);
    --windows_[at].calls;
    windows_[at].bytes -= batch.bytes;
    auto replies = decode_offer_replies(answer.value_or("")).value_or(std::vector<OfferReply>());
    replies.resize(batch.rounds.size());
    for (std::size_t i = 0; i < replies.size(); ++i) {
        take(batch.rounds[i].first, batch.rounds[i].second, std::move(replies[i]), asked_at);
    }
}

void Exchange::take(const Way& way, std::uint64_t round, OfferReply reply, MonoTime asked_at) {
    Stream* const stream = find(way);
    if (stream == nullptr) {
        return;
    }
    if (reply.is_outdated) {
        merger_.declare_outdated(way.source);
        stream->paid_at = parts_.world.mono_now();  // A difference would bring the same writes.
    }
    const MonoTime now = parts_.world.mono_now();
    const partition::Record& record = parts_.store.find(way.source)->now();
    if (reply.status && merger_.hear(way.source, way.peer, *reply.status, asked_at)) {
        if (now > std::exchange(stream->heard_at, now) + kSilentPeerAfter) {
            stream->paid_at = now;  // It was away, and the log may still have all that it lacks.
        }
        stream->status = reply.status;
        stream->confirm(record, now);
        const bool is_stuck = reply.status->is_whole
                                  ? now > stream->paid_at + kStuckAfter
                                  : reply.status->wants_copy && !record.peering.is_outdated;
        if (is_stuck && record.peering.is_whole(record.state) && differences_ < kDifferencesMax &&
            !std::exchange(stream->sends_difference, true)) {
            ++differences_;
            tasks_.spawn("difference", send_difference(way, reply.status->seen));
        }
    }
    if (!reply.is_taken && round == stream->round) {
        stream->status.reset();
        stream->resume_at(stream->taken);
    }
}

Task<void> Exchange::send_difference(Way way, VersionVector since) {
    const GroupId to = directory::group_of(way.peer);
    const auto send_piece = [&](partition::BacklogPiece piece) -> Task<Result<void>> {
        const NodeId node = parts_.leader_of(to);
        if (node == NodeId{} || find(way) == nullptr) {
            co_return fail(Errc::kRetry, "a leader has changed");
        }
        const DifferencePiece sent{parts_.store.find(way.source)->now().state.origin, to,
                                   std::move(piece)};
        static_cast<void>(CO_TRY(co_await parts_.calls.ask(
            world::replica_address(parts_.directory(), to, node), peer::Service::kDifferences,
            packer_.pack(encode(sent)), kDifferencePieceTimeout, {&to, 1})));
        co_return Result<void>();
    };
    const Result<void> done =
        co_await merger_.send_difference(way.source, std::move(since), send_piece);
    parts_.world.log().debug(
        "difference_ended",
        {{"group", way.source}, {"to", to}, {"why", done ? "sent" : done.error().detail}});
    CHECK(differences_ > 0);
    --differences_;
    co_await parts_.world.sleep_for(5 * kStatusEvery);  // Older replies still ask for it.
    if (Stream* const stream = find(way)) {
        stream->sends_difference = false;
        stream->paid_at = parts_.world.mono_now();
        stream->resume_at(stream->taken);
    }
}

// ---- Receiving

Task<void> Exchange::drain(GroupId group) {
    CHECK(draining_.contains(group), "one task drains a backlog");
    if (const Result<void> drained = co_await merger_.drain(group); !drained) {
        parts_.world.log().info("backlog_delayed", {{"group", group}, {"why", drained.error()}});
        co_await parts_.world.sleep_for(1s);
    }
    draining_.erase(group);
}

Task<Result<Bytes>> Exchange::serve(Bytes bytes) {
    std::vector<Offer> offers = CO_TRY(decode_offers(CO_TRY(packer_.unpack(bytes))));
    std::vector<OfferReply> replies(offers.size());
    const auto merge = [this](Offer& offer, OfferReply& reply) -> Task<void> {
        const Result<void> merged =
            co_await merger_.merge(offer.to, offer.from, std::move(offer.entries));
        reply.is_taken = merged.has_value();
        if (!merged) {
            reply.is_outdated = merged.error().code == Errc::kOrphaned;
            parts_.world.log().debug("offer_refused",
                                     {{"group", offer.to}, {"why", merged.error()}});
        }
    };
    std::vector<std::size_t> heard;
    world::Scope all(parts_.world.scheduler());
    for (std::size_t i = 0; i < offers.size(); ++i) {
        if (merger_.hear(offers[i].to, offers[i].from, offers[i].status, std::nullopt)) {
            heard.push_back(i);
            replies[i].is_taken = true;
            if (!offers[i].entries.empty()) {
                all.spawn("offer", merge(offers[i], replies[i]));
            }
        }
    }
    co_await all.join();
    for (const std::size_t i : heard) {
        if (auto status = merger_.status(offers[i].to)) {
            replies[i].status = *std::move(status);
        }
    }
    co_return encode(replies);
}

Task<Result<Bytes>> Exchange::serve_piece(Bytes bytes) {
    DifferencePiece sent = CO_TRY(decode_difference_piece(CO_TRY(packer_.unpack(bytes))));
    CO_TRY(co_await merger_.lay_aside(sent.to, sent.from, std::move(sent.piece)));
    co_return Bytes();
}

void fields(auto& f, base::Like<std::vector<Offer>> auto& offers) {
    f.version(1);
    f.list(offers, directory::kPartitionsMax, "offer", [](auto& f, auto& offer) {
        f(offer.from, offer.to, offer.status);
        f.list(offer.entries, base::kUnbounded, "entry", base::BytesUpTo{kFrameBytesMax});
    });
}

void fields(auto& f, base::Like<std::vector<OfferReply>> auto& replies) {
    f.version(1);
    f.list(replies, directory::kPartitionsMax, "reply", [](auto& f, auto& reply) {
        f.maybe(reply.status, "has a status");
        f.bits(reply.is_taken, reply.is_outdated);
    });
}

void fields(auto& f, base::Like<DifferencePiece> auto& sent) {
    auto& piece = sent.piece;
    f.version(1);
    f(sent.from, sent.to, piece.attempt, piece.number, piece.since, piece.until, piece.is_last);
    f(piece.causes);
    f.bytes(piece.cells, kFrameBytesMax);
}

Bytes encode(const std::vector<Offer>& offers) {
    return base::to_bytes(offers);
}

Result<std::vector<Offer>> decode_offers(ByteView bytes) {
    return base::from_bytes<std::vector<Offer>>(bytes);
}

Bytes encode(const std::vector<OfferReply>& replies) {
    return base::to_bytes(replies);
}

Result<std::vector<OfferReply>> decode_offer_replies(ByteView bytes) {
    return base::from_bytes<std::vector<OfferReply>>(bytes);
}

Bytes encode(const DifferencePiece& sent) {
    return base::to_bytes(sent);
}

Result<DifferencePiece> decode_difference_piece(ByteView bytes) {
    return base::from_bytes<DifferencePiece>(bytes);
}

}  // namespace distkv::replication
