#include "txn/driver.h"

#include "commands/coordination/guard.h"
#include "commands/coordination/sagas.h"
#include "commands/table.h"
#include "txn/snapshot.h"

namespace distkv::txn {

using model::Reply;
using model::Request;

namespace {

constexpr std::size_t kTxnBatchMax = 256;
constexpr std::size_t kTxnBatchBytesMax = std::size_t{1} << 20;  // Or one larger request.
constexpr std::size_t kTxnBatchBytesOfOp = 256;  // At least. So a run does not stall the node.
constexpr std::uint64_t kLargeAtOnceMax = 4;
constexpr Duration kResultKeptFor = std::chrono::seconds(2);
constexpr Duration kProbeTimeout = std::chrono::seconds(1);

std::size_t bytes_of(const Request& request) {
    std::size_t bytes = 0;
    for (const model::Op& op : request.ops) {
        bytes += std::max(model::bytes_of(op), kTxnBatchBytesOfOp);
    }
    return bytes;
}

bool names_many_keys(const Request& request) {
    std::size_t keys = request.watched.size();
    for (const model::Op& op : request.ops) {
        keys += commands::keys_named_by(op).size();
    }
    return keys >= kLargeFromKeys;
}

// Returns the request as the driver runs it. A partition ends the request of a pipeline when it has
// done enough work. A transaction cannot do that, because it runs several times and must cover the
// same operations each time. So the pipeline is cut in advance, and its client sends the rest
// again. If it is large, it is cut after one operation, which then has the limits to itself.
//
// The cut keeps the first write, so that a request that writes still does. Such a request counts as
// repeated, which logs its answer even if nothing changes. Otherwise a late copy of it could run
// the operations that were cut off, in addition to the client's next request.
Request to_drive(Request request, bool is_large) {
    constexpr std::ptrdiff_t kPipelinedMax = 16;
    if (std::exchange(request.is_pipeline, false)) {
        std::vector<model::Op>& ops = request.ops;
        const auto write = std::ranges::find_if(ops, model::writes, &model::Op::action);
        const std::ptrdiff_t kept = std::max(is_large ? 1 : kPipelinedMax,
                                             write == ops.end() ? 0 : write - ops.begin() + 1);
        if (kept < std::ssize(ops)) {
            request.is_repeated = write != ops.end();
            ops.erase(ops.begin() + kept, ops.end());
        }
    }
    return request;
}

bool is_alone(const Member& member) {
    return member.runs_alone || member.is_large;
}

// Whether a refusal must be logged as the request's answer. A large write often outlasts the first
// call of its coordinator, which from then on reports any error as an unknown outcome. An error
// within a logged reply is certain, so the client learns why its command was refused.
bool must_log(const Member& member, const Error& error) {
    const Request& request = member.request;
    return member.is_large && !member.lists_keys && error.code == Errc::kInvalid &&
           request.is_repeated && request.ops.size() == 1 && request.watched.empty() &&
           !request.replay && !commands::is_guarded(request.ops[0]) &&
           !commands::is_failed_step(error);
}

// Whether the result is kept for a retry. That of a successful write is not: its retry finds the
// answer in the partition's log.
bool serves_retries(const Member& member) {
    const Result<Reply>& result = *member.result;
    return result ? !member.request.writes() : result.error().code == Errc::kInvalid;
}

}  // namespace

// A call that waits for a member. The last one to leave a member that is done retires it.
class Driver::Caller {
public:
    Caller(Driver& driver, Member& member) : driver_(driver), member_(member) { ++member.callers; }
    ~Caller() {
        member_.left_at = driver_.parts_.world.mono_now();
        CHECK(member_.callers > 0);
        if (--member_.callers == 0 && member_.result) {
            driver_.retire(member_);
        }
    }
    Caller(const Caller&) = delete;
    Caller& operator=(const Caller&) = delete;

private:
    Driver& driver_;
    Member& member_;
};

Driver::Driver(Parts parts) : parts_(parts) {
    parts_.partitions.replicas.set_driver(
        [this](GroupId decider, const Request& request, Drive how) {
            return request.context.as_of ? read_past(request) : drive(decider, request, how);
        });
}

// A call of drive() points to its member, so it must end first. Most calls belong to tasks that end
// before the driver does. But a request of another reactor belongs to the channels, which outlive
// it.
Driver::~Driver() {
    parts_.partitions.replicas.set_driver({});
    parts_.coordinator.channels().cancel_guests();
    for (const auto& [id, member] : members_) {
        CHECK(member->callers == 0, "a request still waits for a driver that ends");
    }
}

// The past does not change, so it needs no locks.
Task<Driver::Driven> Driver::read_past(const Request& request) {
    const auto budget = time::Budget::starting(parts_.world.mono_now(), time::kDefaultTimeout);
    for (Hlc as_of = *request.context.as_of;;) {
        Snapshot snapshot(parts_, request.context.keyspace, as_of);
        Result<Reply> reply = co_await snapshot.run(request.ops, budget);
        CO_TRY(parts_.coordinator.check_knows_losses(request));
        if (!snapshot.moved_to()) {
            co_return reply;
        }
        as_of = *snapshot.moved_to();
    }
}

// ---- Members

Task<Driver::Driven> Driver::drive(GroupId decider, const Request& request, Drive how) {
    Member& member = *CO_TRY(join(decider, request, how.is_large));
    member.may_return = how.may_return;
    const Caller caller(*this, member);
    while (!member.result) {
        co_await member.answered.wait();
    }
    if (request.context.explanation != nullptr && member.how) {
        request.context.explanation->add(*member.how);
    }
    member.is_taken = true;
    if (how.may_return && member.lists_keys && !*member.result &&
        member.result->error().code == Errc::kInvalid) {
        co_return std::nullopt;
    }
    co_return member.callers == 1 ? std::move(*member.result) : *member.result;
}

Result<model::ProposalId> Driver::new_id() {
    return parts_.coordinator.id_of(TRY(parts_.clock.stamp_now()));
}

Result<Member*> Driver::join(GroupId decider, const Request& request, bool is_large) {
    const model::ProposalId id = request.id.sequence != 0 ? request.id : TRY(new_id());
    if (const auto found = members_.find(id); found != members_.end()) {
        Member& member = *found->second;
        if (member.decider != decider || (member.result && !member.is_kept)) {
            return fail(Errc::kUnknown, "an earlier call of the request is ending");
        }
        member.request.is_repeated = request.writes();
        return &member;
    }
    ++counts_.requests;
    Member& member = *(members_[id] = std::make_unique<Member>(parts_.world, decider,
                                                               to_drive(request, is_large)));
    member.request.id = id;
    member.is_large = is_large || names_many_keys(member.request);
    model::Context& context = member.request.context;
    if (std::exchange(context.explanation, nullptr) != nullptr) {
        member.how.emplace();
    }
    context.certificate = nullptr;
    context.session = nullptr;
    enqueue(member);
    return &member;
}

void Driver::enqueue(Member& member) {
    CHECK(!member.result, "an answered request must not run again");
    const model::ProposalId& id = member.request.id;
    CHECK(members_.contains(id), "a line points only to members that the driver owns");
    const auto [line, is_new] =
        lines_.try_emplace({member.decider, Bytes(member.request.first_key())});
    const bool is_added = line->second.emplace(std::pair(id.sequence, id), &member).second;
    CHECK(is_added, "a request stands in its line once");
    member.queued_at = parts_.world.mono_now();
    if (is_new) {
        tasks_.spawn("line", serve(line->first));
    }
}

void Driver::settle(Member& member, Result<Reply> result) {
    CHECK(!member.result);
    if (!result && must_log(member, result.error())) {
        member.is_large = false;
        member.refusal = std::move(result).error();
        enqueue(member);
        return;
    }
    member.result = std::move(result);
    member.answered.wake_all();
    if (member.callers == 0) {
        retire(member);
    }
}

// Drops a member that has its result. A long run may end after its call has timed out. Its result
// is then kept for a while, or each retry would run the request again, and time out too.
void Driver::retire(Member& member) {
    CHECK(member.result.has_value(), "a line or an attempt still points to it");
    CHECK(member.callers == 0);
    const model::ProposalId id = member.request.id;
    if (member.is_taken || !serves_retries(member)) {
        members_.erase(id);
    } else if (!std::exchange(member.is_kept, true)) {
        tasks_.spawn("keep_result", drop_later(id));
    }
}

Task<void> Driver::drop_later(model::ProposalId id) {
    co_await parts_.world.sleep_for(kResultKeptFor);
    if (const auto found = members_.find(id); found != members_.end() && found->second->is_kept) {
        CHECK(found->second->callers == 0, "a retry takes a kept result without waiting");
        CHECK(found->second->result.has_value(), "a line or an attempt still points to it");
        members_.erase(found);
    }
}

// ---- Lines

// Runs the batches of one line in turn. It waits only until a batch has appended its decision, so
// the next one begins while the last one still waits for its standbys.
Task<void> Driver::serve(LineName name) {
    for (Line& line = lines_.at(name); !line.empty();) {
        const bool takes_turn = line.begin()->second->is_large;
        if (takes_turn) {
            co_await await_turn();
        }
        if (std::vector<Member*> batch = take_batch(line); !batch.empty()) {
            co_await run(std::move(batch));
        }
        if (takes_turn) {
            CHECK(turns_ended_ < turns_drawn_);
            ++turns_ended_;
            turn_ended_.wake_all();
        }
        if (!line.empty()) {
            co_await parts_.world.yield();  // Those that wait for the freed keys go first.
        }
    }
    lines_.erase(name);
}

// A large request takes much memory, and dozens at once would outlast each other's timeouts. A line
// that waits here holds no locks.
Task<void> Driver::await_turn() {
    for (const std::uint64_t turn = turns_drawn_++; turns_ended_ + kLargeAtOnceMax <= turn;) {
        co_await turn_ended_.wait();
    }
}

Task<void> Driver::run(std::vector<Member*> batch) {
    Result<std::unique_ptr<Attempt>> attempt = begin_attempt(batch);
    if (!attempt) {
        for (Member* const member : batch) {
            settle(*member, std::unexpected(attempt.error()));
        }
        co_return;
    }
    const std::optional<Failure> failure = co_await (*attempt)->decide();
    (*attempt)->free_keys(tasks_);
    if (failure) {
        after_failure(**attempt, *failure);
    } else {
        tasks_.spawn("answer", answer(*std::move(attempt)));
    }
}

std::vector<Member*> Driver::take_batch(Line& line) {
    std::vector<Member*> batch;
    for (std::size_t bytes = 0; !line.empty() && batch.size() < kTxnBatchMax;) {
        Member& member = *line.begin()->second;
        bytes += bytes_of(member.request);
        if (!batch.empty() &&
            (bytes > kTxnBatchBytesMax || is_alone(member) || is_alone(*batch.front()))) {
            break;
        }
        line.erase(line.begin());
        if (member.is_given_up(parts_.world.mono_now())) {
            settle(member, fail(Errc::kRetry, "its client has gone"));
        } else if (member.request.writes() &&
                   parts_.partitions.participant.has_run(member.decider, member.request.id)) {
            settle(member, fail(Errc::kUnknown, "another call of the request has run"));
        } else {
            batch.push_back(&member);
        }
    }
    return batch;
}

Result<std::unique_ptr<Attempt>> Driver::begin_attempt(const std::vector<Member*>& batch) {
    CHECK(!batch.empty());
    const KeyspaceId keyspace = batch.front()->request.context.keyspace;
    const auto id = TRY(new_id());
    auto partitions = TRY(parts_.coordinator.partitions_of(keyspace));
    Attempt::Options options{.id = id, .batch = batch, .partitions = std::move(partitions)};
    for (const auto& [its_keyspace, slot] : silent_) {
        if (its_keyspace == keyspace) {
            options.silent.push_back(slot);
        }
    }
    options.leave = [this](Member& member, std::optional<Error> error) {
        error ? settle(member, std::unexpected(*std::move(error))) : enqueue(member);
    };
    ++counts_.attempts;
    if (batch.size() > 1) {
        parts_.world.mark(world::Mark::kTxnBatch);
    }
    return std::make_unique<Attempt>(parts_, counts_, std::move(options));
}

// ---- The end of an attempt

// If the fate of the decision is unknown, the finisher of the decider's leader finds it out.
Task<void> Driver::answer(std::unique_ptr<Attempt> attempt) {
    const std::vector<Member*>& batch = attempt->batch();
    CHECK(attempt->replies().size() == batch.size());
    const std::optional<partition::Decision>& decision = attempt->decision();
    std::optional<partition::CommitWait::Interval> interval;
    if (decision && attempt->has_commit_wait()) {
        interval.emplace(parts_.partitions.replicas.commit_wait());
    }
    Result<void> decided;
    if (decision) {
        decided = co_await attempt->await_decision();
    }
    if (decided) {
        ++counts_.commits;
        retries_.succeeded();
    }
    if (decided && decision) {
        finisher_.finish(batch[0]->decider, batch[0]->request.context.keyspace, *decision);
    }
    // The keys need not stay locked meanwhile: each answer that shows them waits by itself.
    if (decided && attempt->has_commit_wait()) {
        decided = co_await attempt->await_true_time();
    }
    CHECK(decided || decided.error().code == Errc::kUnknown, "the transaction may have committed");
    for (std::size_t i = 0; i < batch.size(); ++i) {
        Member& member = *batch[i];
        Result<Reply>& reply = attempt->replies()[i];
        if (!decided) {
            settle(member, std::unexpected(decided.error()));
        } else if (!decision && reply && member.request.is_repeated) {
            enqueue(member);  // A retry has joined too late for its answer to be logged.
        } else {
            settle(member, std::move(reply));
        }
    }
}

void Driver::after_failure(Attempt& attempt, const Failure& failure) {
    using enum Failure::Kind;
    finisher_.abort(attempt.abort());
    const std::vector<Member*>& batch = attempt.batch();
    CHECK(!batch.empty() || failure.kind == kLocal, "an attempt without requests calls no owner");
    CHECK(failure.kind != kLocal || failure.error.code != Errc::kUnknown, "nothing has happened");
    if (failure.kind == kConflict) {
        ++counts_.conflicts;
        batch.front()->known = batch.front()->is_large ? WantedKeys() : attempt.known();
        tasks_.spawn("pause", enqueue_later(batch));
        return;
    }
    if (failure.kind == kSilence) {
        const model::Request& request = batch.front()->request;
        if (const Partition owner{request.context.keyspace, failure.slot};
            silent_.insert(owner).second) {
            tasks_.spawn("probe", probe(owner, request.id));
        }
    }
    for (Member* const member : batch) {
        if (failure.kind == kLocal || (failure.kind == kRefusal && batch.size() == 1)) {
            settle(*member, std::unexpected(failure.error));
        } else {
            member->runs_alone = member->runs_alone || failure.kind == kRefusal;
            enqueue(*member);
        }
    }
}

Task<void> Driver::enqueue_later(std::vector<Member*> members) {
    co_await parts_.world.sleep_for(members.front()->backoff.next(retries_));
    for (Member* const member : members) {
        enqueue(*member);
    }
}

// A fetch of no keys locks nothing. It fails without waiting while the keyspace has no route, as
// when this node reads the directory again. Repeating it at once would then hold the reactor, and
// the route would never come.
Task<void> Driver::probe(Partition silent, partition::AttemptId id) {
    for (;;) {
        const auto budget = time::Budget::starting(parts_.world.mono_now(), kProbeTimeout);
        const Result<partition::TxnReply> reply = co_await parts_.coordinator.ask_partition(
            {.keyspace = silent.first, .slot = silent.second, .attempt = id}, budget);
        if (reply || reply.error().code != Errc::kRetry) {
            break;
        }
        co_await parts_.world.sleep_until(budget.deadline());
    }
    silent_.erase(silent);
}

}  // namespace distkv::txn
