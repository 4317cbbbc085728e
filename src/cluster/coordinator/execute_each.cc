// Operations on many partitions, as a pipeline or an MGET has them. They are split into one request
// for each partition, and their answers are put back in order.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/mutant.h"
#include "commands/table.h"
#include "coordinator/errand.h"
#include "model/feature_level.h"
#include "model/slot.h"
namespace distkv::coordinator {

using model::Done;
using model::Op;
using model::Reply;
using model::Request;

struct Coordinator::Split {
    struct Place {
        base::GroupId home;  // 0 if the directory knows none. The request then says why.
        std::size_t op = 0;
        model::SlotId slot;
        bool writes = false;
    };
    struct Part {  // The operations of one request.
        std::span<const Place> places;
        bool writes = false;
        time::Hlc holds_until = {};  // Of its reply.
    };

    // Whether it may use a partition besides that of its key. Nothing tells what a script will use.
    static bool may_leave(const Op& op) {
        if (!model::is_wide(op)) {
            return false;
        }
        const commands::Command* const row =
            commands::row_for(std::get<model::Call>(op.action).words);
        const auto is_elsewhere = [slot = model::slot_of(op.key)](ByteView key) {
            return model::slot_of(key) != slot;
        };
        return row == nullptr || (row->flags & commands::flag::kAnyKeys) != 0 ||
               std::ranges::any_of(commands::keys_named_by(op), is_elsewhere);
    }

    static bool may_answer_a_value(const model::Action& action) {
        const auto* set = std::get_if<model::Set>(&action);
        return set != nullptr ? set->wants_old
                              : std::holds_alternative<model::Get>(action) ||
                                    std::holds_alternative<model::Call>(action) ||
                                    std::holds_alternative<model::GetRange>(action) ||
                                    std::holds_alternative<model::GetAndRemove>(action) ||
                                    std::holds_alternative<model::GetAndExpire>(action);
    }

    // An operation that may leave its partition must keep its order with all others. In an active
    // keyspace none can.
    [[nodiscard]] bool must_stay_together() const {
        return ops.size() > 1 && std::ranges::any_of(ops, may_leave) &&
               owner.route(context.keyspace, {}).value_or(Route()).rules().has_transactions;
    }

    // Usually the replica ends the request of a pipeline when it has done enough. It cannot do so
    // in a transaction or a snapshot, nor for a node of release 1.0. The pipeline is cut here then.
    void bound_pipeline() {
        constexpr std::size_t kValuesMax = 16;
        const directory::State& directory = owner.parts_.directory();
        const directory::Keyspace* const keyspace = directory.find(context.keyspace);
        may_end_early = directory.cluster().feature_level >= model::kFeatureLevel2 &&
                        keyspace != nullptr &&
                        (keyspace->partitions == 1 || !must_stay_together()) &&
                        (!consistency::need_of(context).is_snapshot ||
                         std::ranges::any_of(ops, model::writes, &Op::action));
        std::size_t taken = 0;
        for (std::size_t values = 0; !may_end_early && taken < ops.size() && values < kValuesMax;) {
            values += may_answer_a_value(ops[taken++].action) ? 1 : 0;
        }
        ops = may_end_early ? ops : ops.first(taken);
    }

    void find_places(bool stay_together) {
        const directory::State& directory = owner.parts_.directory();
        places.clear();
        places.reserve(ops.size());
        for (std::size_t i = 0; i < ops.size(); ++i) {
            const model::SlotId slot = model::slot_of(ops[stay_together ? 0 : i].key);
            places.push_back({directory.branch_of(context.keyspace, slot).value_or(base::GroupId()),
                              i, slot, model::writes(ops[i].action)});
        }
    }

    // Whether this node can have the read answered without a call to a far home.
    [[nodiscard]] bool is_near(const Place& read) const {
        const bool needs_home = consistency::need_of(context).needs_home() ||
                                owner.has_strong_script(context, ops.subspan(read.op, 1));
        return !needs_home || owner.likely_leader(read.home) == owner.parts_.world.node();
    }

    // A read that shares a request with a write or a transaction becomes strong, shares its fate,
    // and leaves its answer in the log. So the near reads of a pipeline have a round of their own
    // first, unless an earlier operation may concern their keys. Returns whether there are any.
    bool keep_first_reads(bool stays_together) {
        if (std::ranges::all_of(places, &Place::writes) || (only_reads() && !stays_together)) {
            return false;
        }
        std::vector<Place> first;
        std::vector<model::SlotId> held;
        for (const Place& one : places) {
            const bool may_go =
                !one.writes && std::ranges::count(held, one.slot) == 0 && is_near(one);
            const bool is_last = may_leave(ops[one.op]);
            if (may_go && (!is_last || one.op == 0)) {
                first.push_back(one);
            }
            if (is_last) {
                break;
            }
            held.insert(held.end(), may_go ? 0 : 1, one.slot);
        }
        if (first.empty()) {
            return false;
        }
        places = std::move(first);
        return true;
    }

    void split() {
        const bool stays_together = must_stay_together();
        find_places(false);
        if (!(context.is_pipeline && keep_first_reads(stays_together)) && stays_together) {
            find_places(true);
        }
        std::ranges::sort(places, {}, [](const Place& one) { return std::pair(one.home, one.op); });
        make_parts();
    }

    void make_parts() {
        parts.clear();
        parts.reserve(places.size());
        for (auto from = places.begin(); from != places.end();) {
            const auto until = std::find_if(
                from, places.end(), [&](const Place& one) { return one.home != from->home; });
            parts.push_back({{from, until}, std::ranges::any_of(from, until, &Place::writes)});
            from = until;
        }
    }

    [[nodiscard]] bool only_reads() const { return std::ranges::none_of(places, &Place::writes); }

    // While the mode changes, the primary partitions must treat the client as the active ones do.
    void prepare_if_active() {
        const directory::Keyspace* const keyspace = owner.parts_.directory().find(context.keyspace);
        if (keyspace == nullptr || !keyspace->strictest_rules().has_peers) {
            return;
        }
        for (const Part& part : parts) {
            const Result<Route> where = owner.route_write(context, part.places[0].slot);
            if (where && where->rules().has_peers) {
                return owner.prepare_for_active(context, *where);
            }
        }
    }

    // Assigns the operations in place, so that a reused trip allocates nothing.
    std::shared_ptr<Trip> trip_for(const Part& part) {
        std::shared_ptr<Trip> trip = owner.lanes_.new_trip();
        auto& request = std::get<Request>(trip->asked);
        request = {.context = context, .ops = std::move(request.ops)};
        request.ops.resize(part.places.size());
        for (std::size_t i = 0; i < part.places.size(); ++i) {
            request.ops[i] = ops[part.places[i].op];
        }
        request.is_pipeline = may_end_early && request.ops.size() > 1;
        return trip;
    }

    Task<void> run(auto is_wanted) {
        const auto wanted = std::max<std::size_t>(std::ranges::count_if(parts, is_wanted), 1);
        Errands errands(owner, wanted, [this](std::size_t number, Result<Answered>&& answer) {
            settle(parts[number], answer_to<Request>(std::move(answer)));
        });
        for (std::size_t number = 0; number < parts.size(); ++number) {
            Part& part = parts[number];
            if (!is_wanted(part)) {
                continue;
            }
            if (!part.writes && is_too_large()) {
                settle(part, too_large());
            } else {
                errands.submit(trip_for(part), part.places[0].slot, context.budget, number);
            }
        }
        co_await errands.join();
    }

    [[nodiscard]] bool is_too_large() const { return reply_bytes > context.reply_bytes_max; }
    [[nodiscard]] Result<Reply> too_large() const {
        return base::fail(Errc::kInvalid, model::reply_too_large(context.reply_bytes_max));
    }

    // Each partition answers at its own safe time, and says since when that answer holds. The
    // moment is the least of those times. Only a partition whose answer is later is read again.
    Task<void> read_at_one_moment() {
        co_await run([](const Part&) { return true; });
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
        reply_bytes = 0;
        co_await run(is_later);
        const auto is_too_old = [](const auto& one) {
            return !one && one.error().code == Errc::kInvalid;
        };
        if (std::ranges::any_of(done, is_too_old)) {  // The homes find a moment together.
            context.moment = {};
            reply_bytes = 0;
            find_places(true);
            make_parts();
            co_await run([](const Part&) { return true; });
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
        may_end_early = false;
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
        make_parts();
        for (const Part& next : parts) {
            co_await run([&next](const Part& part) { return &part == &next; });
            const Result<Done>& first = done[next.places[0].op];
            context.seen = std::max(context.seen, first ? first->at : time::Hlc{});
        }
    }

    void fail_together() {
        const std::span sent(done.data(), ops.size());
        const auto failed = std::ranges::find_if_not(sent, &Result<Done>::has_value);
        if (failed != sent.end()) {
            std::ranges::fill(sent, Result<Done>(*failed));
        }
    }

    void settle(Part& part, Result<Reply>&& reply) {
        if (reply && !part.writes && context.reply_bytes_max != 0) {
            for (const model::OpReply& each : reply->answers) {
                reply_bytes += model::bytes_max_of(each);
            }
            if (is_too_large()) {
                reply = too_large();
            }
        }
        part.holds_until = reply ? reply->holds_until : time::Hlc{};
        if (MUTANT(coordinator_answers_the_neighbour) && reply &&
            std::ranges::all_of(reply->answers, [](const model::OpReply& each) {
                return std::holds_alternative<std::int64_t>(each.answer);
            })) {
            std::ranges::reverse(reply->answers);
        }
        const std::size_t settled = reply ? reply->answers.size() : part.places.size();
        CHECK(settled == part.places.size() || (may_end_early && settled < part.places.size()));
        for (std::size_t i = 0; i < settled; ++i) {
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
    std::vector<Result<Done>> done =
        std::vector<Result<Done>>(ops.size(), model::Done{.is_left = true});
    std::vector<Place> places{};  // Sorted by request, then by the order of the operations.
    std::vector<Part> parts{};
    bool may_end_early = false;
    std::size_t reply_bytes = 0;  // Of the parts that only read.
};

Task<std::vector<Result<Done>>> Coordinator::execute_each(model::Context context,
                                                          std::span<const Op> ops) {
    Split split{*this, std::move(context), ops};
    if (split.context.is_pipeline) {
        split.bound_pipeline();
    }
    split.split();
    split.prepare_if_active();
    if (split.parts.size() > 1 && split.only_reads() &&
        (split.context.is_causal || consistency::need_of(split.context).is_snapshot)) {
        co_await split.read_together();
    } else {
        co_await split.run([](const Split::Part&) { return true; });
    }
    co_return std::move(split.done);
}

}  // namespace distkv::coordinator
