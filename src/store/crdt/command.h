// The wrapper for a command on one type. The command runs on the visible state and refuses keys of
// other types. A key that it creates has no expiry, whatever an earlier key of that name had.
#pragma once

#include "crdt/writer.h"

namespace distkv::crdt {

// Whether the key exists with this type. Fails with kInvalid if it has another type.
inline Result<bool> exists_as(const KeyState& state, Type type, Hlc now) {
    const Type found = type_at(state, now);
    if (found != type) {
        TRY(expect_type(state, type, now));
    }
    return found == type;
}

template <class Command>
auto on_typed(const KeyState& state, const Writer& writer, Type type, Command command) {
    using Answer = decltype(command(state));
    return on_visible(state, writer, [&](const KeyState& visible) -> Answer {
        const bool existed = TRY(exists_as(visible, type, writer.now));
        Answer answer = command(visible);
        if (answer.has_value() && !answer->effects.empty() && !existed &&
            (writer.marks_lives || header_of(visible).any_setting_lives)) {
            using enum ExpirySetting::Kind;
            answer->effects.insert(
                answer->effects.begin(),
                set_expiry(visible, writer, writer.marks_lives ? kBegun : kLifted, 0));
        }
        return answer;
    });
}

}  // namespace distkv::crdt
