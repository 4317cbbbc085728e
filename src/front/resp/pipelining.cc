// How a connection gathers its commands in a pipeline (pipeline.h), and answers them.

#include "consistency/need.h"
#include "resp/answer.h"
#include "resp/session.h"
#include "world/deadline.h"

namespace distkv::resp {

using wire::RespArguments;
using wire::RespWriter;

bool RespSession::can_join_pipeline() const {
    return is_planned(*command_) && !blocks(*command_) && !client_.open &&
           !client_.mute.skips_one() && Pipeline::takes(plan_);
}

// Adds the command to the pipeline. Returns false, without any effect, if it cannot join.
bool RespSession::join_pipeline(const Command& command, RespArguments words) {
    if (pipeline_.is_full()) {
        return false;
    }
    plan_.clear();
    RespWriter out(pipeline_.answered(), client_.version);
    const std::size_t before = out.bytes();
    Turn turn{service_, client_, command, words, out};
    const bool is_ordered = consistency::is_snapshot(level_of(client_));
    const bool is_answered = !is_ordered && answers_get(turn);
    if (!is_answered && (!is_planned(command) || blocks(command) || !make_plan(turn, plan_) ||
                         !Pipeline::takes(plan_) || moved(turn, plan_) ||
                         (is_ordered && !pipeline_.keeps_order_with(plan_.ops.front())) ||
                         (!awaited_.empty() && !may_precede_offer(command)))) {
        return false;
    }
    stopwatch_.count(measured(command));
    begin_command();
    service_.tracking().note_reads(client_, plan_.ops);
    note_command(turn);
    if (!is_answered) {
        add_to_pipeline(turn);
    } else if (out.bytes() >= kRepliesBytesMax) {
        limit_reply(pipeline_.answered(), before, command);
    }
    service_.count_errors(out, &command);
    return true;
}

// Commands that only add take nothing from a waiter, so a pipeline of pushes stays one request.
// Scripts count as such: else one waiting worker would make all scripts of a queue go one by one.
bool RespSession::may_precede_offer(const Command& command) const {
    const model::Op& op = plan_.ops.front();
    const bool may_replace = !std::holds_alternative<model::Call>(op.action) &&
                             std::ranges::find(awaited_, op.key) != awaited_.end();
    return command.group == "scripting" ||
           (model::needs_room(op.action) && !model::is_wide(op) && !may_replace);
}

void RespSession::add_to_pipeline(const Turn& turn) {
    note_level(turn, level_of(client_), plan_.writes());
    service_.waiters().note_awaited(client_.keyspace->id, plan_.ops, awaited_);
    pipeline_.add(plan_, turn.command, service_.statistics().calls_of(turn.command));
}

// A pipeline costs a sync, however long it is. So it takes what else has arrived, but waits for
// nothing. Returns whether there was more. run() notices a broken connection by itself.
Task<bool> RespSession::read_on() {
    may_have_more_ = false;
    World& world = service_.world();
    if (!client_.login.hold_if_free(pipeline_.bytes() + decoder_.pending() + kReadBytes)) {
        co_return false;
    }
    const auto received = co_await world::with_deadline(world.scheduler(), world.mono_now(),
                                                        stream_.read(kReadBytes));
    if (!received || received->empty()) {
        co_return false;
    }
    service_.statistics().traffic.count_read(*received, decoder_.pending());
    may_have_more_ = received->size() == kReadBytes;
    decoder_.feed(*received);
    co_return true;
}

// Returns false if the connection is broken, or is to be closed.
Task<bool> RespSession::answer_pipeline() {
    RespWriter out(replies_, client_.version);
    const Turn first{service_, client_, *command_, {}, out};
    const std::uint64_t rights_version = client_.rights_version;
    while (!pipeline_.is_empty()) {
        // A client that does not read its replies could put off a round for as long as it likes.
        auto context = client_.rights_version == rights_version
                           ? context_of(first, pipeline_.ops())
                           : fail(Errc::kRetry, "the user's rights have changed meanwhile");
        co_await pipeline_.run(service_, std::move(context), client_);
        if (!awaited_.empty() && !pipeline_.needs_round()) {
            co_await service_.waiters().offer(client_.keyspace->id, std::exchange(awaited_, {}));
        }
        std::size_t before = replies_.size();
        while (const auto said = pipeline_.say_next(out)) {
            limit_reply(replies_, before, said->command);
            replies_ += said->behind;
            if (MUTANT(resp_replies_out_of_order)) {
                std::ranges::rotate(replies_,
                                    replies_.begin() + static_cast<std::ptrdiff_t>(before));
            }
            if (replies_.size() >= kRepliesBytesMax && !co_await send()) {
                co_return false;
            }
            before = replies_.size();
        }
    }
    service_.count_errors(out);
    co_return !client_.closing;
}

}  // namespace distkv::resp
