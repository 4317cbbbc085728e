#include "commands/evaluate.h"

#include "commands/step.h"

namespace distkv::commands {

namespace {

template <class Action>
concept Reads = requires(const Action& action, const KeyView& key_view) { read(action, key_view); };

model::OpReply read_reply(const model::Action& action, const KeyView& key_view) {
    Answer found = std::visit(
        [&](const auto& each) -> Answer {
            if constexpr (Reads<std::decay_t<decltype(each)>>) {
                return read(each, key_view);
            } else {
                CHECK(false, "a write action was evaluated as a read");
            }
        },
        action);
    return {.answer = std::move(found), .version = key_view.version()};
}

}  // namespace

Result<Evaluated> evaluate(const model::Action& action, const crdt::KeyState& state,
                           const crdt::Writer& writer, const Bytes* merged) {
    KeyView key_view = look_at(state, writer.now);
    key_view.merged = merged;
    Evaluated done;
    if (!model::writes(action)) {
        done.reply = read_reply(action, key_view);
        return done;
    }
    Step step = TRY(std::visit(
        [&](const auto& each) -> StepResult {
            if constexpr (requires { write(each, key_view, writer); }) {
                return write(each, key_view, writer);
            } else {
                CHECK(false, "a read action was evaluated as a write");
            }
        },
        action));
    done.reply.answer = std::move(step.answer);
    done.reply.did_nothing = step.did_nothing;
    done.effects = std::move(step.effects);
    if (done.effects.empty()) {
        done.reply.version = key_view.version();
    } else if (!step.removes) {
        done.reply.version = writer.dot;  // It is above all that is there.
    }
    return done;
}

model::OpReply answer(const model::Action& action, const crdt::KeyState& state, Hlc now) {
    return read_reply(action, look_at(state, now));
}

model::Version version_of(const crdt::KeyState& state, Hlc now) {
    return look_at(state, now).version();
}

}  // namespace distkv::commands
