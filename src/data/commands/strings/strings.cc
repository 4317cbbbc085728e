// Actions on the text of a string: SET, GET, APPEND, SETRANGE, GETRANGE, STRLEN.

#include "commands/step.h"
#include "commands/words.h"
#include "crdt/elements.h"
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

// INCRBY and its relatives, INCRBYFLOAT.

// Increments of regions that do not see each other add up: crdt/types/string.h says how.
StepResult write(const model::Increment& action, const KeyView& key_view,
                 const crdt::Writer& writer) {
    if (!key_view.readable()) {
        return Step{.answer = error(kWrongType)};
    }
    if (key_view.type == crdt::Type::kHyperLogLog) {
        return Step{.answer = error(kNotAnInteger)};
    }
    // Siblings that remain from the time when the keyspace was active.
    if (key_view.has_siblings && writer.may_set_sum()) {
        auto sum = crdt::parse_integer(key_view.text().value());
        if (!sum || __builtin_add_overflow(*sum, action.by, &*sum)) {
            return Step{.answer = error(sum ? "ERR increment or decrement would overflow"
                                            : "ERR value is not an integer or out of range")};
        }
        const Bytes text = std::to_string(*sum);
        auto set = TRY(crdt::string_set(key_view.state, text, {.keeps_ttl = true}, writer));
        return Step{.answer = *sum, .effects = std::move(set.effects)};
    }
    auto done =
        MUTANT(commands_increment_sees_expired)
            ? crdt::add_to_counted(key_view.state, crdt::Tag::kRegister, {}, action.by, writer)
            : crdt::string_increment(key_view.state, action.by, writer);
    if (!done) {
        if (done.error().code != Errc::kInvalid) {
            return std::unexpected(std::move(done).error());
        }
        return Step{.answer = error("ERR " + done.error().detail)};
    }
    return Step{.answer = done->reply, .effects = std::move(done->effects)};
}

// Where only one region writes, the sum is stored as a value, so it has exactly the digits that
// Redis would show. In an active keyspace the increment is stored, so that concurrent ones add up.
StepResult write(const model::IncrementReal& action, const KeyView& key_view,
                 const crdt::Writer& writer) {
    if (!key_view.readable()) {
        return Step{.answer = error(kWrongType)};
    }
    const auto present = parse_real(key_view.text().value_or("0"));
    const auto by = parse_real(action.by);
    if (!present || !by) {
        return Step{.answer = error("ERR value is not a valid float")};
    }
    const long double sum = *present + *by;
    if (!std::isfinite(sum)) {
        return Step{.answer = error("ERR increment would produce NaN or Infinity")};
    }
    if (!writer.may_set_sum()) {
        auto added = crdt::string_add_fraction(key_view.state, static_cast<double>(*by), writer);
        return added ? Step{model::MaybeBytes(std::move(added->reply)), std::move(added->effects)}
                     : Step{.answer = std::move(added).error()};
    }
    Bytes text = print_real(sum);
    auto done = TRY(crdt::string_set(key_view.state, text, {.keeps_ttl = true}, writer));
    return Step{.answer = model::MaybeBytes(std::move(text)), .effects = std::move(done.effects)};
}

}  // namespace distkv::commands
