// Operations on many partitions, as a pipeline has them: one request for each partition.
//
// Where this node leads, the first attempt at a write runs inline, without a task of its own.
// Otherwise a pipeline of sixteen writes would keep a hundred coroutine frames until the disk has
// synced. Everything else, and every retry, takes the path of a single request.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/mutant.h"
#include "commands/table.h"
#include "coordinator/coordinator.h"
#include "coordinator/outstanding.h"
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
        model::ProposalId id;  // Set only if the write was tried here.
        std::optional<partition::PendingWrite> pending;
        time::Hlc holds_until = {};  // Of its reply.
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
        if (request.writes()) {
            consistency::make_strong(request.context);
        }
        if (part.route().is_active()) {
            owner.prepare_for_active(request.context, part.route());
        }
        request.epoch = part.route().epoch_for(request.context);
        request.id = part.id;
        request.needs_from = part.id.sequence == 0 ? 0 : first->lowest();
    }

    [[nodiscard]] bool writes_here(const Part& part) const {
        const multiraft::GroupView* const group = owner.parts_.host.find(part.route().group);
        return group != nullptr && group->leads && context.explanation == nullptr &&
               context.certificate == nullptr &&
               std::ranges::any_of(part.places, [this](const Place& one) {
                   return model::writes(ops[one.op].action);
               });
    }

    // kRetry and kRedirect: nothing has happened, and the part takes the path of a single request.
    Result<partition::Attempt> try_here(Part& part) {
        if (!writes_here(part) || !admitted ||
            context.budget.spent(owner.parts_.world.mono_now())) {
            return base::fail(Errc::kRedirect, {});
        }
        const Result<time::Hlc> stamp = owner.parts_.clock.stamp_now();
        if (!stamp) {
            return base::fail(Errc::kRetry, {});
        }
        if (!first) {
            first.emplace(owner.outstanding_, stamp->word);
        }
        part.id = owner.id_of(*stamp);
        Request& request = owner.asked_now_;
        fill(part, request);
        TRY(model::check(request));
        return owner.parts_.partitions.writes.try_write(part.route().group, request);
    }

    void begin(Part& part) {
        Result<partition::Attempt> attempt = try_here(part);
        if (auto* pending =
                attempt ? std::get_if<partition::PendingWrite>(&attempt->result) : nullptr) {
            owner.count_request(context.keyspace, owner.asked_now_.ops);
            part.pending = std::move(*pending);
        } else if (!attempt && (attempt.error().code == Errc::kInvalid ||
                                attempt.error().code == Errc::kFull)) {
            ++owner.counts_.requests;
            settle(part, std::unexpected(attempt.error()));
        } else {
            part.id = {};
            tasks.spawn("part", execute_alone(part, false));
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
        Result<Reply> reply = co_await owner.execute(std::move(request));
        if (reply) {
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

    void settle(Part& part, Result<Reply> reply) {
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
    world::Scope tasks{
        owner.parts_.world.scheduler()};  // Last, so its tasks end before the members they use.
};

Task<std::vector<Result<Done>>> Coordinator::execute_each(model::Context context,
                                                          std::span<const Op> ops) {
    Batch batch{*this, std::move(context), ops};
    // An operation that may leave its partition must keep its order with all others. In an active
    // keyspace none can.
    batch.split(ops.size() > 1 && std::ranges::any_of(ops, Batch::may_leave) &&
                !route(batch.context.keyspace, {}).value_or(Route()).is_active());
    if (const auto active =
            std::ranges::find_if(batch.places, &Route::is_active, &Batch::Place::route);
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
        batch.begin(part);
    }
    const time::MonoTime began = parts_.world.mono_now();
    for (Batch::Part& part : batch.parts) {
        if (!part.pending) {
            continue;
        }
        const base::GroupId group = part.route().group;
        const Result<void> written = co_await world::with_deadline(
            parts_.world.scheduler(),
            std::min(began + timeout_for(group), batch.context.budget.deadline()),
            parts_.partitions.writes.await_write(group, batch.context, *part.pending));
        if (written) {
            retries_.succeeded();
            ++counts_.local;
            add_region(batch.context, part.route(), part.pending->reply.at,
                       part.pending->reply.vector);
            add_answer(batch.context, *batch.admitted, part.pending->reply.at, true);
            batch.settle(part, std::move(part.pending->reply));
        } else {
            ++counts_.retries;
            batch.tasks.spawn("again",
                              batch.execute_alone(part, written.error().code != Errc::kRetry));
        }
    }
    co_await batch.tasks.join();
    co_return std::move(batch.done);
}

}  // namespace distkv::coordinator
