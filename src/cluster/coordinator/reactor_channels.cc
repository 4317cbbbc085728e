#include "coordinator/reactor_channels.h"

#include "coordinator/retrying_call.h"

namespace distkv::coordinator {

using base::ReactorId;

namespace {

constexpr Duration kLookForLateEvery = std::chrono::milliseconds(100);
constexpr std::size_t kSpareTripsMax = 1024;
constexpr std::size_t kSpareOpsMax = 8;
constexpr std::size_t kSpareOpBytesMax = 2048;

// Another core has written the trips, so their memory is far. Asks early for that of the next two.
void fetch_ahead(std::span<const std::shared_ptr<Trip>> trips, std::size_t now) {
    constexpr std::size_t kCacheLineBytes = 64;
    for (std::size_t at = 0; now + 2 < trips.size() && at < sizeof(Trip); at += kCacheLineBytes) {
        __builtin_prefetch(reinterpret_cast<const char*>(trips[now + 2].get()) + at);
    }
    if (now + 1 < trips.size()) {
        const Trip& next = *trips[now + 1];
        const auto* const request = std::get_if<model::Request>(&next.asked);
        const auto* const reply = next.answer ? std::get_if<model::Reply>(&*next.answer) : nullptr;
        __builtin_prefetch(request != nullptr ? request->ops.data() : nullptr);
        __builtin_prefetch(reply != nullptr ? reply->answers.data() : nullptr);
    }
}

}  // namespace

ReactorChannels::ReactorChannels(World& world, partition::Partitions& partitions,
                                 LeaderOf leader_of)
    : world_(world),
      partitions_(partitions),
      leader_of_(std::move(leader_of)),
      channels_(world.reactor_count()) {
    if (!others_.is_alone()) {
        tasks_.spawn("channels", post_all());
        tasks_.spawn("late_guests", end_late_guests());
    }
}

std::shared_ptr<Trip> ReactorChannels::new_trip() {
    if (spare_.empty()) {
        return std::make_shared<Trip>();
    }
    std::shared_ptr<Trip> trip = std::move(spare_.back());
    spare_.pop_back();
    return trip;
}

void ReactorChannels::recycle(std::shared_ptr<Trip> trip) {
    CHECK(trip->sender == nullptr, "another reactor may still read the trip");
    const auto* const request = std::get_if<model::Request>(&trip->asked);
    const auto is_small = [](const model::Op& op) { return bytes_of(op) <= kSpareOpBytesMax; };
    if (spare_.size() < kSpareTripsMax && request != nullptr && request->watched.empty() &&
        request->ops.size() <= kSpareOpsMax && std::ranges::all_of(request->ops, is_small)) {
        spare_.push_back(std::move(trip));
    }
}

// A full channel refuses a trip here, and never drops or holds one back later. So a trip cannot
// arrive after its sender has moved on to later requests, unless its outcome was unknown.
bool ReactorChannels::send(ReactorId to, const std::shared_ptr<Trip>& trip) {
    CHECK(to != world_.reactor());
    Channel& channel = channels_.at(to.value);
    if (channel.under_way >= base::limits::kReactorInboxMax) {
        return false;
    }
    ++trips_;
    ++channel.under_way;
    channel.out.push_back(trip);
    has_trips_.wake_all();
    return true;
}

// Sends one message to each reactor that has trips waiting. It runs after the tasks that were ready
// when it was woken, so all their trips share that message.
Task<void> ReactorChannels::post_all() {
    for (;; co_await has_trips_.wait()) {
        for (; !leaving_.empty(); leaving_.pop_front()) {
            Guest& guest = leaving_.front();
            guest.attempt.reset();
            send_back(guest.from, std::move(guest.trip), guest.came);
        }
        for (ReactorId to; to.value < channels_.size(); ++to.value) {
            Channel& channel = channels_[to.value];
            if (channel.out.empty() && channel.back.empty()) {
                continue;
            }
            ++messages_;
            others_.tell(to,
                         [from = world_.reactor(), out = std::exchange(channel.out, {}),
                          back = std::exchange(channel.back, {})](ReactorChannels& there) mutable {
                             there.arrive(from, std::move(out), std::move(back));
                         });
        }
    }
}

void ReactorChannels::arrive(ReactorId from, Trips asked, Trips answered) {
    channels_[from.value].under_way -= answered.size();
    for (std::size_t i = 0; i < answered.size(); ++i) {
        fetch_ahead(answered, i);
        if (RetryingCall* const sender = answered[i]->sender) {
            sender->take_back();
        }
    }
    for (std::size_t i = 0; i < asked.size(); ++i) {
        fetch_ahead(asked, i);
        serve(from, std::move(asked[i]));
    }
}

void ReactorChannels::serve(ReactorId from, std::shared_ptr<Trip> trip) {
    const MonoTime came = world_.pass_began();
    if (came >= trip->due) {
        trip->answer =
            fail(Errc::kRetry, "an event loop thread of this node is stuck or overloaded");
    } else if (!read_at_once(partitions_, *trip)) {
        const auto guest = guests_.emplace(guests_.end(), from, std::move(trip), came);
        guest->attempt.emplace(partitions_, *guest->trip, [this, guest] { let_go(guest); });
        has_guests_.wake_all();
        return;
    }
    send_back(from, std::move(trip), came);
}

// The guest's own task may be running, so it is destroyed only later.
void ReactorChannels::let_go(std::list<Guest>::iterator guest) {
    leaving_.splice(leaving_.end(), guests_, guest);
    has_trips_.wake_all();
}

// Each sender has its own timer. This only frees what it has left behind, so it need not be
// punctual.
Task<void> ReactorChannels::end_late_guests() {
    for (;; co_await world_.sleep_aligned(kLookForLateEvery)) {
        const MonoTime now = world_.mono_now();
        for (auto next = guests_.begin(); next != guests_.end();) {
            if (const auto guest = next++; guest->trip->due <= now) {
                guest->attempt.reset();
                guest->trip->answer = fail(Errc::kUnknown, std::string(kNoAnswerInTime));
                let_go(guest);
            }
        }
        if (guests_.empty()) {
            co_await has_guests_.wait();
        }
    }
}

void ReactorChannels::send_back(ReactorId to, std::shared_ptr<Trip> trip, MonoTime came) {
    CHECK(to != world_.reactor());
    if (!trip->answer) {
        trip->leader = leader_of_(trip->group);
    } else if (explanation_of(trip->asked) != nullptr) {
        explain_serving(world_, trip->group, came, trip->how);
    }
    channels_[to.value].back.push_back(std::move(trip));
    has_trips_.wake_all();
}

}  // namespace distkv::coordinator
