#include "resp/pipeline.h"

#include "consistency/need.h"
#include "model/slot.h"
#include "resp/answer.h"
#include "resp/errors.h"

namespace distkv::resp {

using model::Done;

namespace {

// All operations of a pipeline are in memory at once.
constexpr std::size_t kOpsMax = 256;
constexpr std::size_t kBytesMax = std::size_t{1} << 20;
constexpr std::size_t kAnsweredBytesMax = std::size_t{64} << 10;

// A partition refuses a request as a whole: if one operation is wrong, if all together are too
// large, or if one needs room that it lacks. None of them has happened then.
bool may_succeed_alone(const model::Op& op, const Error& why) {
    return why.code == Errc::kInvalid || (why.code == Errc::kFull && !model::needs_room(op.action));
}

// Whether the client may repeat the write, or it may yet happen. Either way it would come after the
// later writes of its pipeline.
bool may_happen_later(const Error& why) {
    const std::string told = error_text(why, true);
    return told.starts_with("TRYAGAIN") || told.starts_with("UNKNOWN");
}

}  // namespace

void Pipeline::add(Plan& plan, const Command& command, Statistics::Calls& calls) {
    CHECK(takes(plan) && said_ == 0);
    ops_.push_back(std::move(plan.ops.front()));
    waiting_.push_back(
        {model::slot_of(ops_.back().key), plan.say, &command, &calls, answered_.size()});
    has_wide_ = has_wide_ || model::is_wide(ops_.back());
    bytes_ += model::bytes_of(ops_.back());
}

bool Pipeline::holds_back(SlotId slot) const {
    return has_wide_ || std::ranges::find(waiting_, slot, &Waiting::slot) != waiting_.end();
}

bool Pipeline::keeps_order_with(const model::Op& op) const {
    const auto is_beside = [slot = model::slot_of(op.key)](const Waiting& one) {
        return one.slot == slot;
    };
    return std::ranges::all_of(waiting_, is_beside) ||
           (!model::writes(op.action) &&
            std::ranges::none_of(ops_, model::writes, &model::Op::action));
}

bool Pipeline::is_full() const {
    return ops_.size() >= kOpsMax || bytes_ >= kBytesMax || answered_.size() >= kAnsweredBytesMax;
}

bool Pipeline::needs_round() const {
    return std::ranges::any_of(done_, model::is_left);
}

bool Pipeline::has_written() const {
    for (std::size_t i = 0; i < ops_.size(); ++i) {
        if (!model::is_left(done_[i]) && model::writes(ops_[i].action)) {
            return true;
        }
    }
    return false;
}

// Returns the indexes of the operations that run in the next round. If large results already wait
// for an earlier reply, only the operations before them run, which bounds the memory.
std::vector<std::size_t> Pipeline::next_round() const {
    CHECK(model::is_left(done_[said_]), "the replies so far are written before the next round");
    std::size_t held = 0;
    for (const Result<Done>& each : std::span(done_).subspan(said_)) {
        held += each && !each->is_left ? model::bytes_max_of(each->reply) : 0;
    }
    std::vector<std::size_t> round;
    round.reserve(ops_.size() - said_);
    round.push_back(said_);
    for (std::size_t i = said_ + 1; i < ops_.size() && !waiting_[said_].runs_alone; ++i) {
        const bool is_left = model::is_left(done_[i]);
        if (is_left ? waiting_[i].runs_alone : held > kBytesMax) {
            break;
        }
        if (is_left) {
            round.push_back(i);
        }
    }
    return round;
}

Task<void> Pipeline::run(RespService& service, Result<model::Context> context, Connection& client) {
    done_.resize(ops_.size(), model::Done{.is_left = true});
    const std::vector<std::size_t> round = next_round();
    const bool is_whole = round.size() == ops_.size();
    std::vector<model::Op> some;
    for (std::size_t at = 0; !is_whole && at < round.size(); ++at) {
        some.push_back(ops_[round[at]]);
    }
    std::vector<Result<Done>> results;
    if (context) {
        context->is_pipeline = true;
        context->goes_in_stages = goes_in_stages_;
        if (has_written()) {
            consistency::make_strong(*context);  // A read must see the writes before it.
        }
        results =
            co_await service.cluster().keys().run_each(*std::move(context), is_whole ? ops_ : some);
    } else {
        results.assign(round.size(), std::unexpected(context.error()));
    }
    CHECK(results.size() == round.size());
    const bool begins_stages =
        !goes_in_stages_ && std::ranges::any_of(results, [](const Result<Done>& done) {
            return done && done->needs_stages;
        });
    goes_in_stages_ = goes_in_stages_ || begins_stages;
    CHECK(begins_stages || !std::ranges::all_of(results, model::is_left),
          "each round makes progress");
    for (std::size_t at = 0; at < round.size(); ++at) {
        const std::size_t i = round[at];
        Result<Done>& done = results[at];
        if (!done && round.size() > 1 && may_succeed_alone(ops_[i], done.error())) {
            waiting_[i].runs_alone = true;
            continue;
        }
        if (done && !done->is_left) {
            learn(client, ops_[i].action, waiting_[i].slot, *done);
            count_lookup(service, client, ops_[i], done->reply);
            count_guard(service, client, waiting_[i].say, {&done->reply, 1});
        }
        done_[i] = std::move(done);
    }
    for (const std::size_t i : round) {
        if (!done_[i]) {
            note_failure(service, client, done_[i].error());
        }
    }
    const auto stops_the_rest = [this](std::size_t i) {
        return !done_[i] && (model::is_lost_in_failover(done_[i].error()) ||
                             (model::writes(ops_[i].action) && may_happen_later(done_[i].error())));
    };
    if (const auto failed = std::ranges::find_if(round, stops_the_rest); failed != round.end()) {
        give_up_after(*failed);
    }
}

// Fails the writes that follow a failed one. Otherwise they would take effect out of order: a job's
// id could be pushed to a queue although the job itself was not stored. After a loss in a failover
// all remaining operations fail, since the client sent them before it knew of the loss.
void Pipeline::give_up_after(std::size_t failed) {
    const bool is_lost = model::is_lost_in_failover(done_[failed].error());
    const Error why =
        is_lost ? done_[failed].error()
                : Error{Errc::kRetry, "an earlier write of the pipeline has not succeeded"};
    for (std::size_t i = is_lost ? said_ : failed; i < ops_.size(); ++i) {
        if (model::is_left(done_[i]) && (is_lost || model::writes(ops_[i].action))) {
            done_[i] = std::unexpected(why);
        }
    }
}

std::optional<Pipeline::Said> Pipeline::say_next(wire::RespWriter& out) {
    if (said_ == done_.size()) {
        ops_.clear();
        waiting_.clear();
        done_.clear();
        if (answered_.capacity() > 2 * kAnsweredBytesMax) {
            Bytes().swap(answered_);  // There were large values.
        }
        answered_.clear();
        said_ = bytes_ = 0;
        has_wide_ = goes_in_stages_ = false;
        return std::nullopt;
    }
    if (model::is_left(done_[said_])) {
        return std::nullopt;
    }
    const Result<Done> done = std::move(done_[said_]);  // Frees it after this call.
    const std::size_t errors = out.errors();
    if (done) {
        waiting_[said_].say({.of = {&done->reply, 1}, .at = done->at}, out);
    } else {
        out.error(error_text(done.error(), model::writes(ops_[said_].action)));
    }
    waiting_[said_].calls->failed += out.errors() > errors ? 1 : 0;
    const std::size_t from = waiting_[said_].answered_from;
    ++said_;
    const bool is_last = said_ == waiting_.size();
    const std::size_t until = is_last ? answered_.size() : waiting_[said_].answered_from;
    return Said{*waiting_[said_ - 1].command, ByteView(answered_).substr(from, until - from)};
}

}  // namespace distkv::resp
