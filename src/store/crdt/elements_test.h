// Commands on strings and single elements of a key that is wholly in memory, for tests of what
// regions agree on. They write with the functions that commands::Collection writes with, and keep
// no index.
#pragma once

#include "crdt/elements.h"
#include "crdt/types/string.h"
#include "crdt/writer.h"

namespace distkv::crdt {

using Elements = std::map<Bytes, Bytes>;

// Returns the elements that show, with their values. A score is written as std::to_string does.
inline Elements elements_of(const KeyState& state, Tag tag, Hlc now) {
    Elements all;
    const Header header = header_of(state);
    for (const auto& [field, cell] : state.all()) {
        if (type_at(state, now) != type_of(tag) || type_of(field.tag) != type_of(tag) ||
            !shows(state, tag, field.element, header)) {
            continue;
        }
        all[field.element] =
            tag == Tag::kScore      ? std::to_string(*score_in(state, field.element, header))
            : tag == Tag::kMapField ? *counted_text(state, tag, field.element, header)
                                    : winner(state.group(tag, field.element), header)->cell.value;
    }
    return all;
}

inline auto setting(const Bytes& value, StringSet options = {}) {
    return [=](const KeyState& state, const Writer& writer) {
        return string_set(state, value, options, writer);
    };
}

// `write` adds the effects. The reply says whether the element showed before.
auto on_element(Tag tag, const Bytes& element, auto write) {
    return [=](const KeyState& state, const Writer& writer) {
        return on_typed(
            state, writer, type_of(tag), [&](const KeyState& visible) -> Result<Outcome<bool>> {
                Outcome<bool> done{.reply = shows(visible, tag, element, header_of(visible))};
                TRY(write(visible, writer, done.effects));
                return done;
            });
    };
}

inline auto putting(Tag tag, const Bytes& element, const Bytes& value = {}) {
    return on_element(
        tag, element,
        [=](const KeyState& state, const Writer& writer, Effects& fx) -> Result<void> {
            put_element(state, tag, element, writer, value, fx);
            return {};
        });
}

inline auto removing(Tag tag, const Bytes& element) {
    return on_element(
        tag, element,
        [=](const KeyState& state, const Writer& writer, Effects& fx) -> Result<void> {
            remove_element(state, tag, element, writer, fx);
            return {};
        });
}

inline auto adding_to_field(const Bytes& field, std::int64_t by) {
    return on_element(
        Tag::kMapField, field,
        [=](const KeyState& state, const Writer& writer, Effects& fx) -> Result<void> {
            fx = TRY(add_to_counted(state, Tag::kMapField, field, by, writer)).effects;
            return {};
        });
}

inline auto adding_to_score(const Bytes& member, double by) {
    return on_element(
        Tag::kScore, member,
        [=](const KeyState& state, const Writer& writer, Effects& fx) -> Result<void> {
            fx = TRY(add_to_score(state, member, by, writer));
            return {};
        });
}

// The server reads strings and clears flags without these two.
inline Result<std::optional<Bytes>> string_get(const KeyState& state, Hlc now) {
    if (!TRY(exists_as(state, Type::kString, now))) {
        return std::optional<Bytes>();
    }
    return counted_text(state, Tag::kRegister, {}, header_of(state));
}

inline Result<Outcome<bool>> flag_disable(const KeyState& state, const Writer& writer) {
    if (!TRY(flag_is_enabled(state, writer.now))) {
        return Outcome<bool>{};
    }
    return Outcome<bool>{true, {remove_value(state, Tag::kFlag, {}, writer)}};
}

}  // namespace distkv::crdt
