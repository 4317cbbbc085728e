#include "commands/evaluate.h"

#include "commands/step.h"
#include "crdt/elements.h"
#include "crdt/liveness.h"
#include "crdt/types/hyperloglog.h"
#include "crdt/types/siblings.h"

namespace distkv::commands {

using crdt::Tag;

KeyView look_at(const crdt::KeyState& state, Hlc now) {
    KeyView key_view{.state = state, .now = now, .header = crdt::header_of(state)};
    key_view.type = crdt::type_at(state, key_view.header, now);
    if (key_view.type == crdt::Type::kSiblings) {
        key_view.type = crdt::Type::kString;
        key_view.has_siblings = true;
    }
    return key_view;
}

model::MaybeBytes KeyView::text() const {
    if (has_siblings) {
        return merged != nullptr ? *merged
                                 : Bytes(crdt::living_siblings(state.group(Tag::kSiblings), header)
                                             .value()
                                             .back()
                                             .value);
    }
    if (type == crdt::Type::kHyperLogLog) {
        // The sketch was validated when it was merged.
        return crdt::sketch_of(state, now).value().to_redis_string();
    }
    return exists() ? crdt::counted_text(state, Tag::kRegister, {}, header) : std::nullopt;
}

namespace {

model::Dot newest_of_string(const crdt::KeyState& state, const crdt::Header& header) {
    model::Dot newest;
    if (const crdt::Effect* const set = crdt::winner(state.group(Tag::kRegister), header)) {
        newest = set->cell.dot;
    }
    const crdt::KeyState::Group amounts = state.group(Tag::kCount);
    for (const crdt::Effect& amount : amounts) {
        if (newest < amount.cell.dot && crdt::unabsorbed(amount, amounts, header)) {
            newest = amount.cell.dot;
        }
    }
    return newest;
}

// Returns a collection's newest dot from its summary, since its elements may not be loaded.
model::Dot newest_counted(const crdt::Summary& summary) {
    model::Dot newest;
    for (const auto& [origin, stamp] : summary.written.entries()) {
        newest = std::max(newest, model::Dot{stamp, origin});
    }
    return newest;
}

}  // namespace

model::Version KeyView::version() const {
    if (!exists()) {
        return {};
    }
    const model::Dot value = type == crdt::Type::kString && !has_siblings
                                 ? newest_of_string(state, header)
                                 : newest_counted(state.summary);
    if (MUTANT(commands_version_ignores_expiry)) {
        return value;
    }
    return std::max(
        {value, header.newest_setting, model::Dot{state.summary.merged, model::kLocalOrigin}});
}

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
        done.reply.version = writer.dot;  // The writer's dot is above every dot of the key.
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
