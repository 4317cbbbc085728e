#include "coordinator/lanes.h"

#include "base/limits.h"

namespace distkv::coordinator {

using base::Errc;
using base::ReactorId;
using base::Result;
using world::Task;

namespace {

constexpr time::Duration kLookForLateEvery = std::chrono::milliseconds(100);
constexpr std::size_t kSpareTripsMax = 1024;
constexpr std::size_t kSpareOpsMax = 8;
constexpr std::size_t kSpareOpBytesMax = 2048;
constexpr std::size_t kPlainGetsBytesMax = std::size_t{1} << 20;

// Another core has written the trips, so their memory is far. Asks early for that of the next two.
void fetch_ahead(std::span<const std::unique_ptr<Lanes::Trip>> trips, std::size_t now) {
    constexpr std::size_t kCacheLineBytes = 64;
    for (std::size_t at = 0; now + 2 < trips.size() && at < sizeof(Lanes::Trip);
         at += kCacheLineBytes) {
        __builtin_prefetch(reinterpret_cast<const char*>(trips[now + 2].get()) + at);
    }
    if (now + 1 < trips.size()) {
        const Lanes::Trip& next = *trips[now + 1];
        __builtin_prefetch(next.request.ops.data());
        __builtin_prefetch(next.reply ? next.reply->answers.data() : nullptr);
    }
}

// The short way of GET (resp::answer_plain_get), for a request that has nothing else.
bool answer_plain_gets(partition::Reads& reads, Lanes::Trip& trip) {
    const model::Request& request = trip.request;
    const model::Context& context = request.context;
    if (context.was_active || consistency::is_snapshot(context.level)) {
        return false;
    }
    model::Reply reply{.at = context.seen, .transacted = context.seen};
    std::size_t bytes = 0;
    for (const model::Op& op : request.ops) {
        const auto value = std::holds_alternative<model::Get>(op.action) &&
                                   !model::is_hidden(op.key) && bytes < kPlainGetsBytesMax
                               ? reads.get_now(trip.group, request.policy_version, request.epoch,
                                               context, model::slot_of(op.key), op.key)
                               : std::nullopt;
        if (!value) {
            return false;
        }
        bytes += value->bytes.size();
        reply.at = std::max(reply.at, value->version.hlc);
        reply.answers.push_back(
            value->is_missing ? model::OpReply()
                              : model::OpReply{model::MaybeBytes(value->bytes), value->version});
    }
    trip.reply = std::move(reply);
    return true;
}

}  // namespace

Lanes::Lanes(world::World& world, partition::Partitions& partitions)
    : world_(world), partitions_(partitions), lanes_(world.reactor_count()) {
    tasks_.spawn("late_writes", end_late_writes());
    if (!others_.is_alone()) {
        tasks_.spawn("lanes", post_all());
    }
}

std::unique_ptr<Lanes::Trip> Lanes::new_trip() {
    if (spare_.empty()) {
        return std::make_unique<Trip>();
    }
    std::unique_ptr<Trip> trip = std::move(spare_.back());
    spare_.pop_back();
    return trip;
}

// A trip is refused here or not at all, so none can arrive after its sender has moved on to later
// requests, unless its outcome was unknown.
void Lanes::send(ReactorId to, std::unique_ptr<Trip> trip) {
    if (to == world_.reactor()) {
        serve(to, std::move(trip));
        return;
    }
    Lane& lane = lanes_.at(to.value);
    if (lane.under_way >= base::limits::kReactorInboxMax) {
        trip->reply = base::fail(Errc::kRetry, {});
        end(std::move(trip));
        return;
    }
    ++trips_;
    ++lane.under_way;
    lane.out.push_back(std::move(trip));
    has_trips_.wake_all();
}

// It runs after the tasks that were ready when it was woken.
Task<void> Lanes::post_all() {
    for (;; co_await has_trips_.wait()) {
        for (ReactorId to; to.value < lanes_.size(); ++to.value) {
            Lane& lane = lanes_[to.value];
            if (lane.out.empty() && lane.back.empty()) {
                continue;
            }
            ++messages_;
            others_.tell(to, [from = world_.reactor(), out = std::exchange(lane.out, {}),
                              back = std::exchange(lane.back, {})](Lanes& there) mutable {
                there.arrive(from, std::move(out), std::move(back));
            });
        }
    }
}

void Lanes::arrive(ReactorId from, Trips asked, Trips answered) {
    lanes_[from.value].under_way -= answered.size();
    for (std::size_t i = 0; i < answered.size(); ++i) {
        fetch_ahead(answered, i);
        end(std::move(answered[i]));
    }
    for (std::size_t i = 0; i < asked.size(); ++i) {
        fetch_ahead(asked, i);
        serve(from, std::move(asked[i]));
    }
}

void Lanes::serve(ReactorId from, std::unique_ptr<Trip> trip) {
    const bool writes = trip->request.id.sequence != 0;
    if (writes && world_.pass_began() < trip->due) {
        const auto writing = writing_.emplace(writing_.end(), from, std::move(trip));
        partitions_.writes.enqueue(writing->write.emplace(
            partitions_.replicas, writing->trip->group, writing->trip->request,
            [this, writing](Result<model::Reply>&& reply) {
                end_write(writing, std::move(reply));
            }));
        has_writes_.wake_all();
        return;
    }
    trip->reply = base::fail(Errc::kRetry, {});
    if (!writes && !answer_plain_gets(partitions_.reads, *trip)) {
        if (auto read = partitions_.reads.read_now(trip->group, trip->request); read && *read) {
            trip->reply = *std::move(read);
        }
    }
    send_back(from, std::move(trip));
}

void Lanes::end_write(std::list<Writing>::iterator writing, Result<model::Reply>&& reply) {
    writing->trip->reply = std::move(reply);
    writing->write.reset();
    send_back(writing->from, std::move(writing->trip));
    writing_.erase(writing);
}

// Each sender has its own timer. This only frees what it has left behind, so it need not be
// punctual.
Task<void> Lanes::end_late_writes() {
    for (;; co_await world_.sleep_for(kLookForLateEvery)) {
        const time::MonoTime now = world_.mono_now();
        for (auto next = writing_.begin(); next != writing_.end();) {
            if (const auto one = next++; one->trip->due <= now) {
                end_write(one, base::fail(Errc::kUnknown, "the deadline passed before an answer"));
            }
        }
        if (writing_.empty()) {
            co_await has_writes_.wait();
        }
    }
}

void Lanes::send_back(ReactorId to, std::unique_ptr<Trip> trip) {
    if (to == world_.reactor()) {
        end(std::move(trip));
        return;
    }
    lanes_[to.value].back.push_back(std::move(trip));
    has_trips_.wake_all();
}

void Lanes::end(std::unique_ptr<Trip> trip) {
    if (auto* const sender = static_cast<Sender*>(world_.pending_calls().find(trip->sender))) {
        sender->take(*trip);
    }
    const std::vector<model::Op>& ops = trip->request.ops;
    const auto is_small = [](const model::Op& op) { return bytes_of(op) <= kSpareOpBytesMax; };
    if (spare_.size() < kSpareTripsMax && ops.size() <= kSpareOpsMax &&
        std::ranges::all_of(ops, is_small)) {
        trip->reply = {};
        spare_.push_back(std::move(trip));
    }
}

}  // namespace distkv::coordinator
