// ESTATE key reducer [AT moment]. This node finds the code, and has the partition fold one slice
// after the other, so other requests get their turns in between.
#include "commands/streams/events.h"
#include "consistency/need.h"
#include "model/slot.h"
#include "resp/answer.h"
#include "resp/handlers/handlers.h"
#include "time/text.h"

namespace distkv::resp::answer {

using commands::Fold;

namespace {

// Saves the intermediate states of a fold as snapshots, several in one write. They only speed up
// later folds, so a failure is not reported, and the writes stay out of the client's session.
class StateSaver {
public:
    StateSaver(RespService& service, model::Context context)
        : service_(service), context_(std::move(context)), due_(now() + kSaveEvery) {
        consistency::make_strong(context_);
        context_.session = nullptr;
        context_.certificate = nullptr;
    }

    void add(model::Op save) {
        if (!has_failed_) {
            bytes_ += model::bytes_of(save);
            saves_.push_back(std::move(save));
        }
    }

    Task<void> save_if_due(bool is_last) {
        if (saves_.empty() || (!is_last && bytes_ < kSaveBytes && now() < due_)) {
            co_return;
        }
        model::Context context = context_;
        context.budget =
            time::Budget::starting(now(), std::min(kSaveWithin, context_.budget.left(now())));
        bytes_ = 0;
        const Result<model::Reply> reply = co_await service_.cluster().keys().run(
            std::move(context), std::exchange(saves_, {}), {});
        has_failed_ = !reply;
        for (std::size_t i = 0; reply && i < reply->answers.size(); ++i) {
            service_.counters().states_saved +=
                std::holds_alternative<Error>(reply->answers[i].answer) ? 0 : 1;
        }
        due_ = now() + kSaveEvery;
    }

private:
    // Saving this often lets a fold that times out keep most of its progress for the next attempt.
    static constexpr Duration kSaveEvery = std::chrono::milliseconds(250);
    static constexpr Duration kSaveWithin = std::chrono::seconds(1);
    static constexpr std::size_t kSaveBytes = std::size_t{64} << 10;

    [[nodiscard]] MonoTime now() const { return service_.world().mono_now(); }

    RespService& service_;
    model::Context context_;
    MonoTime due_;
    std::vector<model::Op> saves_;
    std::size_t bytes_ = 0;
    bool has_failed_ = false;
};

Result<Fold> fold_asked_by(const Turn& turn) {
    if (turn.words.size() == 3) {
        return Fold{};
    }
    if (turn.words.size() != 5 || !says(turn.words[3], "AT")) {
        return refuse("ERR syntax error; use ESTATE key reducer [AT moment]");
    }
    return Fold{.until = TRY(time::parse_past(turn.words[4], turn.service.world().wall_now()))};
}

Task<Result<Fold>> fold_stream(Turn& turn) {
    Fold fold = CO_TRY(fold_asked_by(turn));
    const auto found = turn.service.libraries().find_function(turn.words[2]);
    if (!found) {
        co_return refuse("ERR there is no reducer {}; load it with FUNCTION LOAD",
                         commands::in_quotes(turn.words[2]));
    }
    // The code is copied, because the library may be replaced while the fold waits.
    const Bytes sha = found->library->sha;
    const Bytes code = found->library->code;
    const Bytes function = found->function->name;
    const lua::Script reducer{.sha = sha, .code = code, .function = function};
    const ByteView key = turn.words[1];
    std::vector<model::Op> slice(1, commands::fold_slice(key, reducer, fold));
    turn.service.tracking().note_reads(turn.client, slice);
    const model::Context context = CO_TRY(context_of(turn, slice));
    StateSaver saver(turn.service, context);
    for (World& world = turn.service.world();; co_await world.yield()) {
        auto results = co_await turn.service.cluster().keys().run_each(context, slice);
        const model::Done done = CO_TRY(std::move(results.front()));
        learn(turn.client, slice.front().action, model::slot_of(key), done);
        fold = CO_TRY(commands::fold_in(done.reply));
        turn.service.counters().events_folded += fold.events;
        if (fold.is_to_be_saved()) {
            saver.add(commands::save_state(key, reducer, fold));
        }
        co_await saver.save_if_due(fold.is_done());
        if (fold.is_done()) {
            co_return fold;
        }
        if (context.budget.spent(world.mono_now())) {
            co_return fail(Errc::kUnknown, "the time was up at version {} of {}; ask again",
                           fold.version, fold.version_max);
        }
        slice.front() = commands::fold_slice(key, reducer, fold);
    }
}

}  // namespace

Task<Result<void>> estate(Turn& turn) {
    const Fold fold = CO_TRY(co_await fold_stream(turn));
    turn.out.map(2);
    say_values(turn.out, "version", fold.version, "state");
    fold.state.empty() ? turn.out.null() : turn.out.bulk(fold.state);
    co_return Result<void>();
}

}  // namespace distkv::resp::answer
