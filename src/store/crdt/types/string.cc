#include "crdt/types/string.h"

#include "crdt/elements.h"
#include "crdt/types/siblings.h"

namespace distkv::crdt {

namespace {

Effects set_over(const KeyState& state, Bytes value, StringSet options, const Writer& writer) {
    const Header& header = header_of(state);
    if (!state.summary.nothing_lives() && type_at(state, header, writer.now) > Type::kString) {
        if (options.keeps_ttl) {
            options = {.expires_ms = header.expires_ms};
        }
        Effects clearing = clear_key(state, writer);
        Effects then = set_over(cleared(state, clearing), std::move(value), options, writer);
        return combine(std::move(clearing), std::move(then));
    }
    Effects effects;
    effects.reserve(2);
    put_element(state, Tag::kRegister, {}, writer, std::move(value), effects);
    const bool keeps = options.keeps_ttl && type_at(state, header, writer.now) == Type::kString;
    if (keeps && writer.must_repeat_expiry(header)) {
        options.expires_ms = header.expires_ms;
    }
    if (options.expires_ms) {
        effects.push_back(
            set_expiry(state, writer, ExpirySetting::Kind::kExpires, *options.expires_ms));
    } else if (header.any_setting_lives && !keeps) {
        effects.push_back(set_expiry(state, writer, ExpirySetting::Kind::kLifted, 0));
    }
    return effects;
}

// A value without an expiry persists, or it would die with a sibling that has one.
Result<Effects> set_sibling(const KeyState& state, Bytes value, StringSet options,
                            const Writer& writer) {
    using enum ExpirySetting::Kind;
    const Type type = type_at(state, writer.now);
    if (options.keeps_ttl && type != Type::kNone) {
        options.expires_ms = header_of(state).expires_ms;
    }
    Effects clearing =
        type == Type::kNone || type == Type::kSiblings ? Effects() : clear_key(state, writer);
    const KeyState left = cleared(state, clearing);
    Effect sibling = TRY(replace_siblings(left, std::move(value), writer));
    return combine(std::move(clearing),
                   {set_expiry(left, writer, options.expires_ms ? kExpires : kPersists,
                               options.expires_ms.value_or(0)),
                    std::move(sibling)});
}

}  // namespace

Result<Outcome<bool>> string_set(const KeyState& state, Bytes value, StringSet options,
                                 const Writer& writer) {
    TRY(check_value(value));
    if (options.expires_ms && *options.expires_ms <= writer.now.micros() / 1000) {
        return Outcome<bool>{true, std::move(TRY(key_remove(state, writer)).effects)};
    }
    return on_visible(state, writer, [&](const KeyState& visible) -> Result<Outcome<bool>> {
        if (writer.keeps_siblings) {
            return Outcome<bool>{true,
                                 TRY(set_sibling(visible, std::move(value), options, writer))};
        }
        return Outcome<bool>{true, set_over(visible, std::move(value), options, writer)};
    });
}

Result<Outcome<std::int64_t>> string_increment(const KeyState& state, std::int64_t by,
                                               const Writer& writer) {
    return on_typed(state, writer, Type::kString, [&](const KeyState& visible) {
        return add_to_counted(visible, Tag::kRegister, {}, by, writer);
    });
}

// A key that has expired here may have been renewed elsewhere. It must not return after a DEL.
Result<Outcome<bool>> key_remove(const KeyState& state, const Writer& writer) {
    if (type_at(state, writer.now) != Type::kNone) {
        return Outcome<bool>{true, clear_key(state, writer)};
    }
    if (!writer.marks_lives || (type_at(state, {}) == Type::kNone && !has_renewal(state))) {
        return Outcome<bool>{};
    }
    Writer before_expiry = writer;
    before_expiry.now = {};
    return Outcome<bool>{false, clear_key(state, before_expiry)};
}

Result<Outcome<Bytes>> string_add_fraction(const KeyState& state, double by, const Writer& writer) {
    return on_typed(state, writer, Type::kString, [&](const KeyState& visible) {
        return add_fraction(visible, Tag::kRegister, {}, by, writer);
    });
}

// ---- Flags

Result<Outcome<bool>> flag_enable(const KeyState& state, const Writer& writer) {
    return on_typed(state, writer, Type::kFlag,
                    [&](const KeyState& visible) -> Result<Outcome<bool>> {
                        const bool on = shows(visible.group(Tag::kFlag), header_of(visible));
                        return Outcome<bool>{!on, {set_value(visible, Tag::kFlag, {}, writer, {})}};
                    });
}

Result<bool> flag_is_enabled(const KeyState& state, Hlc now) {
    return exists_as(state, Type::kFlag, now);
}

}  // namespace distkv::crdt
