#include "resp/pipeline.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "consistency/need.h"
#include "model/slot.h"
#include "resp/answer.h"
#include "resp/error_text.h"
#include "resp/losses.h"
#include "resp/words.h"

namespace distkv::resp {

using base::Errc;
using base::Result;
using model::Done;
using world::Task;

namespace {

// All replies of a pipeline are in memory at once, and so are its operations.
constexpr std::size_t kOpsMax = 256;
constexpr std::size_t kBytesMax = std::size_t{1} << 20;
constexpr std::size_t kValuesMax = 16;
constexpr std::size_t kAnsweredBytesMax = std::size_t{64} << 10;

bool may_answer_a_value(const model::Action& action) {
    const auto* set = std::get_if<model::Set>(&action);
    return set != nullptr ? set->wants_old
                          : std::holds_alternative<model::Get>(action) ||
                                std::holds_alternative<model::Call>(action) ||
                                std::holds_alternative<model::GetRange>(action) ||
                                std::holds_alternative<model::GetAndRemove>(action) ||
                                std::holds_alternative<model::GetAndExpire>(action);
}

bool publishes(const model::Op& op) {
    const auto* const call = std::get_if<model::Call>(&op.action);
    return call != nullptr && (says(call->words[0], "PUBLISH") || says(call->words[0], "SPUBLISH"));
}

}  // namespace

void Pipeline::add(Plan& plan, const Command& command, Statistics::Calls& calls) {
    CHECK(takes(plan) && said_ == 0);
    ops_.push_back(std::move(plan.ops.front()));
    waiting_.push_back(
        {model::slot_of(ops_.back().key), plan.say, &command, &calls, answered_.size()});
    has_wide_ = has_wide_ || model::is_wide(ops_.back());
    bytes_ += model::bytes_of(ops_.back());
    values_ += may_answer_a_value(ops_.back().action) ? 1 : 0;
}

bool Pipeline::holds_back(model::SlotId slot) const {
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

bool Pipeline::would_divert_message(const model::Op& op) const {
    return has_wide_ ? publishes(op) : model::is_wide(op) && std::ranges::any_of(ops_, publishes);
}

bool Pipeline::is_full() const {
    return ops_.size() >= kOpsMax || bytes_ >= kBytesMax || values_ >= kValuesMax ||
           answered_.size() >= kAnsweredBytesMax;
}

Task<void> Pipeline::run(RespService& service, model::Context context, Connection& client) {
    context.is_pipeline = true;
    done_ = co_await service.cluster().run_each(context, ops_);
    CHECK(done_.size() == ops_.size());
    if (!std::ranges::all_of(done_, &Result<Done>::has_value)) {
        co_await repeat_what_needs_no_room(service, context);
    }
    for (std::size_t i = 0; i < ops_.size(); ++i) {
        if (!done_[i] && done_[i].error().code == Errc::kInvalid && ops_.size() > 1) {
            // The operations of one request were too large together, and none has happened.
            if (std::ranges::any_of(ops_, model::writes, &model::Op::action)) {
                consistency::make_strong(context);  // A read must see the writes before it.
            }
            context.budget = service.budget();
            context.snapshot = client.at_stake.snapshot;
            auto alone = co_await service.cluster().run_each(context, {&ops_[i], 1});
            done_[i] = std::move(alone.front());
        }
        if (done_[i]) {
            learn(client, ops_[i].action, waiting_[i].slot, *done_[i]);
            count_lookup(service, client, ops_[i], done_[i]->reply);
            count_guard(service, waiting_[i].say, {&done_[i]->reply, 1});
        }
    }
    for (Result<Done>& each : done_) {
        if (!each) {
            note_failure(service, client, each.error());
        }
    }
}

// A partition without room refuses all its operations together, also the reads and removals.
Task<void> Pipeline::repeat_what_needs_no_room(RespService& service, model::Context context) {
    std::vector<std::size_t> places;
    std::vector<model::Op> ops;
    for (std::size_t i = 0; i < ops_.size(); ++i) {
        if (!done_[i] && done_[i].error().code == Errc::kFull &&
            !model::needs_room(ops_[i].action)) {
            places.push_back(i);
            ops.push_back(ops_[i]);
        }
    }
    if (ops.empty()) {
        co_return;
    }
    auto again = co_await service.cluster().run_each(std::move(context), ops);
    for (std::size_t i = 0; i < places.size(); ++i) {
        done_[places[i]] = std::move(again[i]);
    }
}

std::optional<Pipeline::Said> Pipeline::say_next(wire::RespWriter& out) {
    if (said_ == done_.size()) {
        ops_.clear();
        waiting_.clear();
        done_.clear();
        if (answered_.capacity() > 2 * kAnsweredBytesMax) {
            base::Bytes().swap(answered_);  // There were large values.
        }
        answered_.clear();
        said_ = bytes_ = values_ = 0;
        has_wide_ = false;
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
    return Said{*waiting_[said_ - 1].command, base::ByteView(answered_).substr(from, until - from)};
}

}  // namespace distkv::resp
