// Actions on the text of a string: SET, GET, APPEND, SETRANGE, GETRANGE, STRLEN.

#include "commands/step.h"
#include "crdt/types/string.h"

namespace distkv::commands {

using base::limits::kValueBytesMax;
using model::Lifetime;
using model::MaybeBytes;

Answer read(const model::Get&, const KeyView& key_view) {
    if (!key_view.readable()) {
        return error(kWrongType);
    }
    return key_view.text();
}

Answer read(const model::GetLength&, const KeyView& key_view) {
    if (!key_view.readable()) {
        return error(kWrongType);
    }
    const MaybeBytes text = key_view.text();
    return text ? static_cast<std::int64_t>(text->size()) : 0;
}

// As Redis clamps: an end before the beginning of the string is the beginning, unless both are
// counted from the end and in the wrong order.
Answer read(const model::GetRange& action, const KeyView& key_view) {
    if (!key_view.readable()) {
        return error(kWrongType);
    }
    const Bytes text = key_view.text().value_or(Bytes());
    const auto size = static_cast<std::int64_t>(text.size());
    if (size == 0 || (action.from < 0 && action.to < 0 && action.from > action.to)) {
        return MaybeBytes(Bytes());
    }
    const auto counted = [&](std::int64_t at) {
        return at < 0 ? std::max(size + at, std::int64_t{0}) : at;
    };
    const std::int64_t from = counted(action.from);
    const std::int64_t to = std::min(counted(action.to), size - 1);
    if (from > to) {
        return MaybeBytes(Bytes());
    }
    return MaybeBytes(
        text.substr(static_cast<std::size_t>(from), static_cast<std::size_t>(to - from + 1)));
}

namespace {

bool holds(const model::Set& action, const KeyView& key_view, const MaybeBytes& old) {
    using When = model::Set::When;
    switch (action.when) {
        case When::kAlways:
            break;
        case When::kAbsent:
            return !key_view.exists();
        case When::kPresent:
            return key_view.exists();
        case When::kEquals:
            return old && *old == action.equals;
    }
    return true;
}

// Writes the new text after an APPEND or a SETRANGE. The key keeps its lifetime.
StepResult written(Bytes text, const KeyView& key_view, const crdt::Writer& writer) {
    const auto length = static_cast<std::int64_t>(text.size());
    auto done = TRY(crdt::string_set(key_view.state, std::move(text), {.keeps_ttl = true}, writer));
    return Step{.answer = length, .effects = std::move(done.effects)};
}

}  // namespace

StepResult write(const model::Set& action, const KeyView& key_view, const crdt::Writer& writer) {
    if (action.value.size() > kValueBytesMax) {
        return Step{.answer = error(kTooLong)};
    }
    const bool keeps = action.lifetime.kind == Lifetime::Kind::kKeeps;
    crdt::StringSet options{.keeps_ttl = keeps || MUTANT(commands_set_keeps_expiry),
                            .expires_ms = {}};
    if (!keeps && action.lifetime.kind != Lifetime::Kind::kStays) {
        options.expires_ms = moment_of(action.lifetime, key_view.now_ms());
        if (!options.expires_ms) {
            return Step{.answer = error("ERR invalid expire time in 'set' command")};
        }
    }
    MaybeBytes old;
    if (action.wants_old || action.when == model::Set::When::kEquals) {
        if (!key_view.readable()) {
            return Step{.answer = error(kWrongType)};
        }
        old = key_view.text();
    }
    if (!holds(action, key_view, old)) {
        return Step{.answer = action.wants_old ? std::move(old) : std::nullopt,
                    .did_nothing = true};
    }
    auto done = TRY(crdt::string_set(key_view.state, action.value, options, writer));
    return Step{.answer = action.wants_old ? std::move(old) : std::nullopt,
                .effects = std::move(done.effects),
                .removes = options.expires_ms && has_come(*options.expires_ms, key_view)};
}

StepResult write(const model::Append& action, const KeyView& key_view, const crdt::Writer& writer) {
    if (!key_view.readable()) {
        return Step{.answer = error(kWrongType)};
    }
    Bytes text = key_view.text().value_or(Bytes());
    if (text.size() + action.tail.size() > kValueBytesMax) {
        return Step{.answer = error(kTooLong)};
    }
    if (key_view.exists() && action.tail.empty()) {
        return Step{.answer = static_cast<std::int64_t>(text.size())};
    }
    text += action.tail;
    return written(std::move(text), key_view, writer);
}

StepResult write(const model::SetRange& action, const KeyView& key_view,
                 const crdt::Writer& writer) {
    if (!key_view.readable()) {
        return Step{.answer = error(kWrongType)};
    }
    Bytes text = key_view.text().value_or(Bytes());
    if (action.part.empty()) {
        return Step{.answer = static_cast<std::int64_t>(text.size())};
    }
    if (action.offset > kValueBytesMax || action.offset + action.part.size() > kValueBytesMax) {
        return Step{.answer = error(kTooLong)};
    }
    text.resize(std::max(text.size(), action.offset + action.part.size()));
    text.replace(action.offset, action.part.size(), action.part);
    return written(std::move(text), key_view, writer);
}

}  // namespace distkv::commands
