// Operations on many partitions, as a pipeline has them: one request for each partition.
//
// Where this node leads, the first attempt at a write goes by a lane (lanes.h), without a task of
// its own. Otherwise a pipeline of sixteen writes would keep a hundred coroutine frames until the
// disk has synced. So does that of a read, if another reactor has the replica. Everything else, and
// every retry, takes the path of a single request.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/mutant.h"
#include "commands/table.h"
#include "coordinator/coordinator.h"
#include "coordinator/outstanding.h"
#include "model/feature_level.h"
#include "model/slot.h"
#include "world/deadline.h"
#include "world/scope.h"

namespace distkv::coordinator {

using base::Errc;
using base::Result;
using model::Done;
using model::Op;
using model::Reply;
using model::Request;
using world::Task;

struct Coordinator::Batch {
    struct Place {
        Route route;
        std::size_t op = 0;
    };
    struct Part {  // The operations on one partition.
        [[nodiscard]] const Route& route() const { return places[0].route; }

        std::span<const Place> places;
        model::ProposalId id;               // Set only if the write was tried on this node.
        std::optional<Route> in_lane = {};  // Set while its trip is under way.
        time::Hlc holds_until = {};         // Of its reply.
    };

    // Whether it may use a partition besides that of its key. Nothing tells what a script will use.
    static bool may_leave(const Op& op) {
        if (!model::is_wide(op)) {
            return false;
        }
        const auto& words = std::get<model::Call>(op.action).words;
        const commands::Command* const row =
            commands::row_for(std::vector<base::ByteView>(words.begin(), words.end()));
        const auto is_elsewhere = [slot = model::slot_of(op.key)](base::ByteView key) {
            return model::slot_of(key) != slot;
        };
        return row == nullptr || (row->flags & commands::flag::kAnyKeys) != 0 ||
               std::ranges::any_of(commands::keys_named_by(op), is_elsewhere);
    }

    void split(bool stay_together) {
        places.reserve(ops.size());
        for (std::size_t i = 0; i < ops.size(); ++i) {
            const model::SlotId slot = model::slot_of(ops[stay_together ? 0 : i].key);
            if (const Result<Route> where = owner.route_write(context, slot)) {
                places.push_back({*where, i});
            } else {
                done[i] = std::unexpected(where.error());
            }
        }
        std::ranges::sort(places, {},
                          [](const Place& one) { return std::pair(one.route.group, one.op); });
        parts.reserve(places.size());
        for (auto from = places.begin(); from != places.end();) {
            const auto until = std::find_if(from, places.end(), [&](const Place& one) {
                return one.route.group != from->route.group;
            });
            parts.push_back({.places = {from, until}});
            from = until;
        }
    }

    // Assigns in place, so that a reused request allocates nothing.
    void fill(const Part& part, Request& request) const {
        request.context = context;
        request.policy_version = part.route().policy_version;
        request.ops.resize(part.places.size());
        for (std::size_t i = 0; i < part.places.size(); ++i) {
            request.ops[i] = ops[part.places[i].op];
        }
        const bool is_write = request.writes();
        if (is_write) {
            consistency::make_strong(request.context);
        }
        request.is_pipeline =
            context.is_pipeline && is_write && request.ops.size() > 1 &&
            owner.parts_.directory().cluster().feature_level >= model::kFeatureLevel2;
        owner.prepare_for_active(request.context, part.route());
        request.epoch = part.route().epoch_for(request.context);
        request.id = part.id;
        request.needs_from = part.id.sequence == 0 ? 0 : first->lowest();
    }

    [[nodiscard]] bool writes(const Part& part) const {
        return std::ranges::any_of(
            part.places, [this](const Place& one) { return model::writes(ops[one.op].action); });
    }

    [[nodiscard]] bool is_plain() const {
        return context.explanation == nullptr && context.certificate == nullptr && admitted &&
               !context.budget.spent(began);
    }

    // Gives a write its id. Returns false if the clock has no stamp now.
    bool name(Part& part) {
        const Result<time::Hlc> stamp =
            first ? owner.parts_.clock.stamp_again() : owner.parts_.clock.stamp_now();
        if (stamp && !first) {
            first.emplace(owner.outstanding_, stamp->word);
        }
        part.id = stamp ? owner.id_of(*stamp) : model::ProposalId();
        return stamp.has_value();
    }

    // Nothing has happened.
    void take_refusal(Part& part, const base::Error& why) {
        if (why.code == Errc::kInvalid || why.code == Errc::kFull) {
            ++owner.counts_.requests;
            settle(part, std::unexpected(why));
        } else {
            part.id = {};
            tasks.spawn("part", execute_alone(part, false));
        }
    }

    void take_answer(Part& part, const Route& where, Reply&& reply) {
        const bool has_written = part.id.sequence != 0;
        owner.retries_.succeeded();
        ++owner.counts_.local;
        owner.add_region(context, where, reply.at, reply.vector);
        owner.add_answer(context, *admitted, reply.at, has_written);
        add_snapshot(context, reply);
        has_written ? settle(part, std::move(reply)) : settle_read(part, std::move(reply));
    }

    // The attempt may have taken effect.
    void try_again(Part& part) {
        ++owner.counts_.retries;
        tasks.spawn("again", execute_alone(part, part.id.sequence != 0));
    }

    // Returns whether a lane has taken the part.
    bool try_lane(Part& part) {
        world::World& world = owner.parts_.world;
        const bool is_write = writes(part);
        const multiraft::GroupView* const here = owner.parts_.host.find(part.route().group);
        const bool is_led_here = is_write && here != nullptr && here->leads;
        if (!is_led_here && world.reactor_count() == 1) {
            return false;
        }
        const bool needs_home = is_write || consistency::need_of(context).needs_home();
        const Result<Route> where =
            needs_home ? part.route()
                       : owner.route_nearby(context, model::slot_of(ops[part.places[0].op].key));
        const auto reactor = is_led_here ? world.reactor()
                             : where     ? owner.sibling_with(where->group)
                                         : std::nullopt;
        if (!reactor || !is_plain() ||
            (needs_home && !is_led_here && owner.likely_leader(where->group) != world.node()) ||
            (is_write && !name(part))) {
            return false;
        }
        std::unique_ptr<Lanes::Trip> trip = owner.lanes_.new_trip();
        fill(part, trip->request);
        if (!model::check(trip->request)) {
            return false;
        }
        if (!sender) {
            due =
                std::min(began + owner.timeout_for(part.route().group), context.budget.deadline());
            sender.emplace(world, [this](Lanes::Trip& back) { take_trip(back); });
        }
        trip->request.context.session = nullptr;
        trip->group = where->group;
        trip->due = due;
        trip->sender = sender->number();
        trip->part = static_cast<std::size_t>(&part - parts.data());
        part.in_lane = *where;
        ++trips;
        owner.lanes_.send(*reactor, std::move(trip));
        return true;
    }

    void take_trip(Lanes::Trip& trip) {
        Part& part = parts[trip.part];
        const Route where = *std::exchange(part.in_lane, std::nullopt);
        const bool is_in_doubt = !trip.reply && (trip.reply.error().code == Errc::kUnknown ||
                                                 trip.reply.error().code == Errc::kCorrupt);
        if (trip.reply || is_in_doubt) {
            owner.count_request(context.keyspace, trip.request.ops);
        }
        if (trip.reply) {
            take_answer(part, where, *std::move(trip.reply));
        } else if (is_in_doubt) {
            try_again(part);
        } else {
            take_refusal(part, trip.reply.error());
        }
        if (--trips == 0) {
            all_back.wake_all();
        }
    }

    Task<Result<void>> await_trips() {
        while (trips > 0) {
            co_await all_back.wait();
        }
        co_return Result<void>();
    }

    // A reactor that is stuck may have lost its leaderships to other nodes.
    void give_up_trips() {
        sender.reset();
        for (Part& part : parts) {
            if (part.in_lane) {
                owner.forget_guess(part.in_lane->group, owner.parts_.world.node());
                try_again(part);
            }
        }
    }

    // A write that was tried here keeps its id, so it takes effect once.
    Task<void> execute_alone(Part& part, bool may_have_happened) {
        CHECK(!may_have_happened || part.id.sequence != 0);
        Request request;
        fill(part, request);
        request.is_repeated = may_have_happened;
        request.context.branch = may_have_happened ? part.route().group : context.branch;
        if (request.writes() || context.reply_bytes_max == 0) {
            settle(part, co_await owner.execute(std::move(request)));
            co_return;
        }
        if (is_too_large()) {
            settle(part, too_large());
            co_return;
        }
        settle_read(part, co_await owner.execute(std::move(request)));
    }

    void settle_read(Part& part, Result<Reply> reply) {
        if (reply && context.reply_bytes_max != 0) {
            for (const model::OpReply& each : reply->answers) {
                reply_bytes += model::bytes_max_of(each);
            }
        }
        settle(part, is_too_large() ? too_large() : std::move(reply));
    }

    [[nodiscard]] bool is_too_large() const { return reply_bytes > context.reply_bytes_max; }
    [[nodiscard]] Result<Reply> too_large() const {
        return base::fail(Errc::kInvalid, model::reply_too_large(context.reply_bytes_max));
    }

    // Each partition answers at its own safe time, and says since when that answer holds. The
    // moment is the least of those times. Only a partition whose answer is later is read again.
    Task<void> read_at_one_moment() {
        co_await read_parts([](const Part&) { return true; });
        const time::Hlc moment =
            std::ranges::min_element(parts, {}, &Part::holds_until)->holds_until;
        if (moment == time::Hlc{}) {  // A part has failed, or was downgraded.
            co_return fail_together();
        }
        const auto is_later = [&](const Part& part) {
            return done[part.places[0].op]->at > moment;
        };
        if (std::ranges::none_of(parts, is_later) || MUTANT(coordinator_mixes_moments)) {
            co_return;
        }
        ++owner.counts_.second_rounds;
        context.moment = moment;
        co_await read_parts(is_later);
        const auto is_too_old = [](const auto& one) {
            return !one && one.error().code == Errc::kInvalid;
        };
        if (std::ranges::any_of(done, is_too_old)) {  // The homes find a moment together.
            context.moment = {};
            places.clear();
            parts.clear();
            split(true);
            co_await read_parts([](const Part&) { return true; });
        } else if (context.session != nullptr) {  // The client never sees the later answers.
            context.session->snapshot = std::min(context.session->snapshot, moment);
        }
        fail_together();
    }

    [[nodiscard]] std::uint64_t mode_changes() const {
        const directory::State& directory = owner.parts_.directory();
        std::uint64_t sum = 0;
        for (const Op& op : ops) {
            if (const auto group = directory.branch_of(context.keyspace, model::slot_of(op.key))) {
                sum += directory.find(*group)->mode_changes;
            }
        }
        return sum;
    }

    // A partition that becomes active meanwhile answers without a moment, so all are read again.
    Task<void> read_together() {
        if (!context.is_causal) {
            const bool needs_causes = context.level == model::Level::kCausal;
            const std::uint64_t before = needs_causes ? mode_changes() : 0;
            co_await read_at_one_moment();
            if (!needs_causes || mode_changes() == before) {
                co_return;
            }
            context.moment = {};
            reply_bytes = 0;
        }
        co_await read_in_order();
    }

    // For causal reads of an active keyspace: each waits for the causes of those before it.
    Task<void> read_in_order() {
        std::ranges::sort(places, {}, &Place::op);
        for (auto from = places.begin(); from != places.end();) {
            const auto until = std::find_if(from, places.end(), [&](const Place& one) {
                return one.route.group != from->route.group;
            });
            Part part{.places = {from, until}};
            co_await execute_alone(part, false);
            context.seen =
                std::max(context.seen, done[from->op] ? done[from->op]->at : time::Hlc{});
            from = until;
        }
    }

    Task<void> read_parts(std::function<bool(const Part&)> is_wanted) {
        reply_bytes = 0;
        for (Part& part : parts) {
            if (is_wanted(part)) {
                tasks.spawn("part", execute_alone(part, false));
            }
        }
        co_await tasks.join();
    }

    void fail_together() {
        const auto failed = std::ranges::find_if_not(done, &Result<Done>::has_value);
        if (failed != done.end()) {
            std::ranges::fill(done, Result<Done>(*failed));
        }
    }

    void settle(Part& part, Result<Reply>&& reply) {
        part.holds_until = reply ? reply->holds_until : time::Hlc{};
        CHECK(!reply || reply->answers.size() == part.places.size());
        if (MUTANT(coordinator_answers_the_neighbour) && reply &&
            std::ranges::all_of(reply->answers, [](const model::OpReply& each) {
                return std::holds_alternative<std::int64_t>(each.answer);
            })) {
            std::ranges::reverse(reply->answers);
        }
        for (std::size_t i = 0; i < part.places.size(); ++i) {
            if (reply) {
                done[part.places[i].op] =
                    Done{std::move(reply->answers[i]), reply->at, reply->age_us, reply->transacted};
            } else {
                done[part.places[i].op] = std::unexpected(reply.error());
            }
        }
    }

    Coordinator& owner;
    model::Context context;
    std::span<const Op> ops;
    Result<std::uint64_t> admitted = owner.admit(context);  // For the writes that are tried here.
    std::vector<Result<Done>> done = std::vector<Result<Done>>(ops.size());
    std::vector<Place> places{};  // Sorted by partition, then by the order of the operations.
    std::vector<Part> parts{};
    std::size_t reply_bytes = 0;         // Of the parts that only read.
    std::optional<Outstanding> first{};  // The first write's number keeps all later answers, too.
    time::MonoTime began = owner.parts_.world.mono_now();
    time::MonoTime due = {};  // When the attempts in lanes are given up.
    std::size_t trips = 0;    // Invariant: the number of parts in a lane.
    world::Signal all_back{owner.parts_.world.scheduler()};
    std::optional<Lanes::Sender> sender{};
    world::Scope tasks{
        owner.parts_.world.scheduler()};  // Last, so its tasks end before the members they use.
};

Task<std::vector<Result<Done>>> Coordinator::execute_each(model::Context context,
                                                          std::span<const Op> ops) {
    Batch batch{*this, std::move(context), ops};
    if (has_strong_script(batch.context, ops)) {
        consistency::make_strong(batch.context);
    }
    // An operation that may leave its partition must keep its order with all others. In an active
    // keyspace none can.
    batch.split(ops.size() > 1 && std::ranges::any_of(ops, Batch::may_leave) &&
                route(batch.context.keyspace, {}).value_or(Route()).rules().has_transactions);
    const auto has_peers = [](const Batch::Place& place) { return place.route.rules().has_peers; };
    if (const auto active = std::ranges::find_if(batch.places, has_peers);
        active != batch.places.end()) {
        prepare_for_active(batch.context, active->route);
    }
    if (batch.parts.size() > 1 &&
        (batch.context.is_causal || consistency::need_of(batch.context).is_snapshot) &&
        std::ranges::none_of(ops, model::writes, &Op::action)) {
        co_await batch.read_together();
        co_return std::move(batch.done);
    }
    for (Batch::Part& part : batch.parts) {
        if (!batch.try_lane(part)) {
            batch.take_refusal(part, {Errc::kRetry, {}});
        }
    }
    if (batch.trips > 0 &&
        !co_await world::with_deadline(parts_.world.scheduler(), batch.due, batch.await_trips())) {
        batch.give_up_trips();
    }
    co_await batch.tasks.join();
    co_return std::move(batch.done);
}

}  // namespace distkv::coordinator
