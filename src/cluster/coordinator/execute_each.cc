// Operations on many partitions, as a pipeline or an MGET has them. They are split into one request
// for each partition, and their answers are put back in order.
//
// How a pipeline keeps the order of its writes over several partitions (decision 72).
//
// A *stage* is a part of a pipeline that can go to its partitions at once. Either its writes are
// all in one partition, which keeps their order. Or they are a *run* of one command, each perhaps
// with its EXPIRE. A run keeps its order only within a slot, so that bulk loads stay fast. Reads do
// the same, and so never end a stage.
//
// Stages go in turn, and need no locks. The session stamps each above the one before. A pipeline
// with many stages is one transaction instead, which takes two round trips however long it is.

#include "commands/table.h"
#include "coordinator/retrying_call.h"
#include "model/feature_level.h"
#include "model/slot.h"

namespace distkv::coordinator {

using model::Done;
using model::Op;
using model::Reply;
using model::Request;

namespace {

// Where an operation goes.
struct OpTarget {
    GroupId home;  // 0 if the directory knows none. The request then says why.
    std::size_t op = 0;
    SlotId slot;
    bool writes = false;
};

// Messages make no run: a later message could name only one of them as its previous one.
bool are_of_one_run(const Op& one, const Op& other) {
    const auto* const call = std::get_if<model::Call>(&one.action);
    return one.action.index() == other.action.index() &&
           (call == nullptr || (call->words[0] == std::get<model::Call>(other.action).words[0] &&
                                !model::is_message(one)));
}

// Whether it may use a partition besides that of its key. Such an operation is a stage by itself.
// Nothing tells what a script will use.
bool may_leave(const Op& op) {
    if (!model::is_wide(op)) {
        return false;
    }
    const commands::Command* const row = commands::row_for(std::get<model::Call>(op.action).words);
    const auto is_elsewhere = [slot = model::slot_of(op.key)](ByteView key) {
        return model::slot_of(key) != slot;
    };
    return row == nullptr || (row->flags & commands::flag::kAnyKeys) != 0 ||
           std::ranges::any_of(commands::keys_named_by(op), is_elsewhere);
}

// Returns the index after the stage that begins at `from`. Each operation has its target, in order.
std::size_t end_of_stage(std::span<const Op> ops, std::span<const OpTarget> places,
                         std::size_t from) {
    CHECK(places.size() == ops.size());
    CHECK(from <= ops.size());
    const OpTarget* first = nullptr;  // These two are writes.
    const OpTarget* last = nullptr;
    bool is_run = true;
    bool is_in_one_partition = true;
    for (const OpTarget& place : places.subspan(from)) {
        const Op& op = ops[place.op];
        if (may_leave(op)) {
            return std::max(place.op, from + 1);
        }
        if (!place.writes) {
            continue;
        }
        if (first == nullptr) {
            first = last = &place;
            continue;
        }
        is_in_one_partition = is_in_one_partition && place.home == first->home;
        is_run =
            is_run &&
            (are_of_one_run(ops[first->op], op) ||
             (std::holds_alternative<model::Expire>(op.action) && op.key == ops[last->op].key));
        if (!is_run && !is_in_one_partition) {
            return place.op;
        }
        last = &place;
    }
    return places.size();
}

}  // namespace

struct Coordinator::Split {
    struct Part {  // The operations of one request.
        std::span<const OpTarget> places;
        bool writes = false;
        Hlc holds_until = {};  // Of its reply.
    };

    // A command that needs room adds something, and answers with a number or an id.
    static bool has_short_answer(const Op& op) {
        return model::is_message(op) || (model::needs_room(op.action) && !model::is_wide(op));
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

    [[nodiscard]] bool has_transactions() const {
        return owner.router_.route(context.keyspace, {}).value_or(Route()).rules().has_transactions;
    }

    [[nodiscard]] bool has_feature_level_2() const {
        return owner.parts_.directory().cluster().feature_level >= model::kFeatureLevel2;
    }

    // Returns how many operations of a pipeline may go now: those of its first stage, or all as one
    // transaction. A keyspace that is or becomes active keeps only the order of each partition.
    std::size_t keep_order(const directory::Keyspace& keyspace) {
        // Transactions that share a key wait for each other, and stages do not. A keyspace that has
        // not asked for transactions is spared them for the short pipelines of many clients.
        const int stages_max = keyspace.is_atomic ? 3 : 8;
        const std::size_t first = end_of_stage(ops, places, 0);
        CHECK(first > 0 || ops.empty(), "each round of a pipeline makes progress");
        if (first == ops.size() || keyspace.partitions == 1 ||
            !keyspace.strictest_rules().has_transactions ||
            MUTANT(coordinator_sends_stages_at_once)) {
            return ops.size();
        }
        std::size_t end = first;
        for (int stages = 1; stages < stages_max; ++stages) {
            end = end_of_stage(ops, places, end);
        }
        // The messages of a transaction leave through its first partition. Below feature level 2
        // they name no previous one, and would overtake it.
        const bool needs_stages =
            context.goes_in_stages ||
            (!has_feature_level_2() && std::ranges::any_of(ops, model::is_message));
        stays_together = !needs_stages && (stays_together || end < ops.size());
        is_transaction = stays_together;
        return is_transaction ? ops.size() : first;
    }

    // Usually the replica ends the request of a pipeline when it has done enough. It cannot do so
    // in a transaction or a snapshot, nor for a node of release 1.0. The pipeline is cut here then.
    void bound_pipeline(const directory::Keyspace* keyspace) {
        constexpr std::size_t kValuesMax = 16;
        may_end_early = has_feature_level_2() && keyspace != nullptr &&
                        (keyspace->partitions == 1 || !stays_together) &&
                        (!consistency::need_of(context).is_snapshot || !only_reads());
        const bool keeps_long_replies = has_feature_level_2();
        std::size_t taken = 0;
        for (std::size_t values = 0; !may_end_early && taken < ops.size() && values < kValuesMax;) {
            const Op& op = ops[taken++];
            const bool is_short = keeps_long_replies &&
                                  std::holds_alternative<model::Call>(op.action) &&
                                  has_short_answer(op);
            values += may_answer_a_value(op.action) && !is_short ? 1 : 0;
        }
        cut(may_end_early ? ops.size() : taken);
    }

    // Leaves all later operations for another round.
    void cut(std::size_t kept) {
        ops = ops.first(std::min(kept, ops.size()));
        places.resize(ops.size());
    }

    void find_places(bool stay_together) {
        const directory::State& directory = owner.parts_.directory();
        places.clear();
        places.reserve(ops.size());
        for (std::size_t i = 0; i < ops.size(); ++i) {
            const SlotId slot = model::slot_of(ops[stay_together ? 0 : i].key);
            places.push_back({directory.branch_of(context.keyspace, slot).value_or(GroupId()), i,
                              slot, model::writes(ops[i].action)});
        }
    }

    // Whether this node can have the read answered without a call to a far home.
    [[nodiscard]] bool is_near(const OpTarget& read) const {
        const bool needs_home = consistency::need_of(context).needs_home() ||
                                owner.has_strong_script(context, ops.subspan(read.op, 1));
        return !needs_home || owner.router_.likely_leader(read.home) == owner.parts_.world.node();
    }

    // A read that shares a request with a write or a transaction becomes strong, shares its fate,
    // and leaves its answer in the log. So the near reads of a pipeline have a round of their own
    // first, unless an earlier operation may concern their keys. Returns whether there are any.
    bool keep_first_reads() {
        if (std::ranges::all_of(places, &OpTarget::writes) || (only_reads() && !stays_together)) {
            return false;
        }
        std::vector<OpTarget> first;
        std::vector<SlotId> held;
        for (const OpTarget& one : places) {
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

    // Every transaction with a message would lock the key that stands for its channel. So a message
    // takes the key of the first other operation, as in MULTI.
    void place_together() {
        const auto keyed = std::ranges::find_if_not(ops, model::is_message);
        if (is_transaction && std::ranges::any_of(ops, model::is_message)) {
            rekeyed.assign(ops.begin(), ops.end());
            for (Op& op : rekeyed) {
                if (model::is_message(op)) {
                    op.key = (keyed != ops.end() ? *keyed : ops.front()).key;
                }
            }
            ops = rekeyed;
        }
        find_places(true);
    }

    // With atomic=keyspace, the keys of one command make one request, which becomes a transaction
    // if they lie in several partitions. Reads that need no home must not begin to need it for
    // that, so they only prefer a snapshot. Reads of the past, or at a level that has a snapshot,
    // are of one moment anyway.
    void keep_command_atomic() {
        const directory::Keyspace* const keyspace = owner.parts_.directory().find(context.keyspace);
        const consistency::Need need = consistency::need_of(context);
        if (keyspace == nullptr || !keyspace->is_atomic || context.as_of || need.is_snapshot) {
            return;
        }
        prefers_snapshot = only_reads() && !need.needs_home();
        stays_together = stays_together || !prefers_snapshot;
    }

    void split() {
        find_places(false);
        // An operation that may leave its partition must keep its order with all others. In an
        // active keyspace none can.
        stays_together =
            ops.size() > 1 && std::ranges::any_of(ops, may_leave) && has_transactions();
        if (context.is_one_command) {
            keep_command_atomic();
        } else if (context.is_pipeline) {
            const auto* const keyspace = owner.parts_.directory().find(context.keyspace);
            const std::size_t may_go = keyspace != nullptr ? keep_order(*keyspace) : ops.size();
            bound_pipeline(keyspace);
            if (keep_first_reads()) {
                stays_together = is_transaction = false;
            } else {
                cut(may_go);
            }
        }
        if (stays_together) {
            place_together();
        }
        std::ranges::sort(places, {},
                          [](const OpTarget& one) { return std::pair(one.home, one.op); });
        make_parts();
        CHECK(!stays_together || parts.size() <= 1, "only one request is atomic");
    }

    void make_parts() {
        parts.clear();
        parts.reserve(places.size());
        for (auto from = places.begin(); from != places.end();) {
            const auto until = std::find_if(
                from, places.end(), [&](const OpTarget& one) { return one.home != from->home; });
            CHECK(std::ranges::is_sorted(from, until, {}, &OpTarget::op), "they keep their order");
            parts.push_back({{from, until}, std::ranges::any_of(from, until, &OpTarget::writes)});
            from = until;
        }
    }

    [[nodiscard]] bool only_reads() const {
        return std::ranges::none_of(places, &OpTarget::writes);
    }

    // While the mode changes, the primary partitions must treat the client as the active ones do.
    void prepare_if_active() {
        const directory::Keyspace* const keyspace = owner.parts_.directory().find(context.keyspace);
        if (keyspace == nullptr || !keyspace->strictest_rules().has_peers) {
            return;
        }
        for (const Part& part : parts) {
            const Result<Route> where = owner.router_.route_write(context, part.places[0].slot);
            if (where && where->rules().has_peers) {
                return owner.sessions_.prepare_for_active(context, *where);
            }
        }
    }

    // Assigns the operations in place, so that a reused trip allocates nothing.
    std::shared_ptr<Trip> trip_for(const Part& part) {
        std::shared_ptr<Trip> trip = owner.channels_.new_trip();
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
        RetryingCalls calls(owner, wanted, [this](std::size_t number, Result<Answered>&& answer) {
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
                CHECK(!part.writes || model::is_left(done[part.places[0].op]), "it has run");
                calls.submit(trip_for(part), part.places[0].slot, context.budget, number);
            }
        }
        co_await calls.join();
    }

    [[nodiscard]] bool is_too_large() const { return reply_bytes > context.reply_bytes_max; }
    [[nodiscard]] Result<Reply> too_large() const {
        return fail(Errc::kInvalid, model::reply_too_large(context.reply_bytes_max));
    }

    // Reads all parts as of one moment. Each partition answers at its own safe time, and says since
    // when that answer holds. The moment is the least of the safe times. An answer that already
    // held then is kept, and the other partitions are read again as of the moment.
    Task<void> read_at_one_moment() {
        CHECK(only_reads(), "a part may be sent twice");
        CHECK(!parts.empty());
        co_await run([](const Part&) { return true; });
        const Hlc moment = std::ranges::min_element(parts, {}, &Part::holds_until)->holds_until;
        if (moment == Hlc{}) {  // A part has failed, or was downgraded.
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
        // If a partition no longer has that moment, the reads go as one request, and their homes
        // find a moment together. The other operations of a pipeline stay out of it: after a change
        // of mode it is sent again, and a write would take effect twice.
        if (std::ranges::any_of(done, is_too_old) && !prefers_snapshot) {
            context.moment = {};
            reply_bytes = 0;
            std::ranges::sort(places, {}, &OpTarget::op);
            parts.assign(1, Part{.places = places});
            co_await run([](const Part&) { return true; });
        } else if (context.session != nullptr) {  // The client never sees the later answers.
            context.session->snapshot = std::min(context.session->snapshot, moment);
        }
        fail_together();
    }

    // For reads below quorum that should show each transaction whole. The home may be cut off. So
    // if the nearest branches have no snapshot that is recent enough, each answers by itself.
    Task<void> read_snapshot_if_near(consistency::Need need) {
        const model::Context asked = context;
        const model::Certificate certified =
            asked.certificate != nullptr ? *asked.certificate : model::Certificate();
        context.level = need.takes_anything() ? model::Level::kPrefix : model::Level::kCausal;
        context.on_lag = model::OnLag::kFail;
        co_await read_at_one_moment();
        // A part that was read again hides writes. Their stamps do not tell how old they are, since
        // a partition may stamp ahead of the others, as it does after its home has moved.
        const bool may_be_older = context.moment != Hlc{} && need.age_max != consistency::kAnyAge;
        if (done.front() && oldest <= need.age_max && !may_be_older) {
            co_return;
        }
        context = asked;  // The client never sees those answers.
        if (asked.session != nullptr) {
            asked.session->snapshot = asked.snapshot;
        }
        if (asked.certificate != nullptr) {
            *asked.certificate = certified;
        }
        reply_bytes = 0;
        co_await run([](const Part&) { return true; });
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
        CHECK(only_reads(), "these operations may have been sent before");
        std::ranges::sort(places, {}, &OpTarget::op);
        make_parts();
        for (const Part& next : parts) {
            co_await run([&next](const Part& part) { return &part == &next; });
            const Result<Done>& first = done[next.places[0].op];
            context.seen = std::max(context.seen, first ? first->at : Hlc{});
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
        if (!reply && is_transaction &&
            (reply.error().code == Errc::kInvalid || reply.error().code == Errc::kFull)) {
            // It may be too large, or one partition may be full. The others can still go on.
            CHECK(parts.size() == 1, "the operations of another part would run twice");
            std::ranges::fill(done, Done{.is_left = true, .needs_stages = true});
            return;
        }
        part.holds_until = reply ? reply->holds_until : Hlc{};
        if (prefers_snapshot && reply && context.moment == Hlc{}) {
            oldest = std::max<Duration>(
                oldest, reply->age_us ? Duration(std::chrono::microseconds(*reply->age_us))
                                      : consistency::kAnyAge);
        }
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
    std::vector<OpTarget> places{};  // Sorted by request, then by the order of the operations.
    std::vector<Part> parts{};
    std::vector<Op> rekeyed{};
    bool stays_together = false;  // All operations make one request.
    bool is_transaction = false;  // They do so in place of the stages of a pipeline.
    bool may_end_early = false;
    bool prefers_snapshot = false;  // Reads of several partitions take one, if one is nearby.
    Duration oldest{};              // The age of a snapshot.
    std::size_t reply_bytes = 0;    // Of the parts that only read.
};

Task<std::vector<Result<Done>>> Coordinator::execute_each(model::Context context,
                                                          std::span<const Op> ops) {
    Split split{*this, std::move(context), ops};
    split.split();
    split.prepare_if_active();
    const consistency::Need need = consistency::need_of(split.context);
    const bool reads_several = split.parts.size() > 1 && split.only_reads();
    if (reads_several && (split.context.is_causal || need.is_snapshot)) {
        co_await split.read_together();
    } else if (reads_several && split.prefers_snapshot && !need.counts_versions()) {
        co_await split.read_snapshot_if_near(need);  // No snapshot tells how many writes it lacks.
    } else {
        co_await split.run([](const Split::Part&) { return true; });
    }
    co_return std::move(split.done);
}

}  // namespace distkv::coordinator
