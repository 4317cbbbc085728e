// The building blocks of all commands: the cells that a writer writes. Pure: a command reads the
// state and returns effects, which the caller merges into its own state and ships to others.
#pragma once

#include "crdt/liveness.h"

namespace distkv::crdt {

// Who writes, when, and what it has seen: every effect of these origins up to these stamps has been
// merged here. (Effects of one origin for one partition arrive in order; those of different origins
// interleave anyhow.) One command makes all its effects with one dot, above all that it has seen.
struct Writer {
    model::Dot dot;
    const model::VersionVector& seen;

    // The time by which keys expire. Like stamps it never goes back, but it need not run ahead of
    // the wall where they do.
    Hlc now = dot.hlc;
    // Set if the state has only the cells of an element, and the key's header may clear some.
    const Header* header = nullptr;
    bool keeps_siblings = false;  // It writes strings as types/siblings.h does.
    bool marks_lives = false;     // It notes where the life of a key begins and ends (header.h).

    [[nodiscard]] bool is_active() const { return dot.origin.is_active(); }
    // Whether it may write the sum in place of an increment. That would undo concurrent increments.
    [[nodiscard]] bool may_set_sum() const { return !is_active(); }
    // Whether a write that keeps a string's expiry must set it again. The new value would outdate
    // the setting of an active region (header.h).
    [[nodiscard]] bool must_repeat_expiry(const Header& of) const {
        return is_active() || of.is_inherited || of.newest_setting.origin.is_active();
    }
    [[nodiscard]] const Header& header_for(const KeyState& state) const {
        return header != nullptr ? *header : header_of(state);
    }
};

// The reply of a command and its effects, which are empty if it changes nothing.
template <class Reply>
struct Outcome {
    Reply reply{};
    Effects effects;
};

// These replace all that the writer sees of the element: by a value, or by a removal.
Effect set_value(const KeyState& state, Tag tag, ByteView element, const Writer& writer,
                 Bytes value);
Effect remove_value(const KeyState& state, Tag tag, ByteView element, const Writer& writer);

// Returns a version of the field that shows nothing, and hides nothing.
Effect empty_cell(const Field& field, const model::Dot& dot);

// Takes away all amounts of the element that the writer sees. Does nothing if none is left.
void absorb_amounts(const KeyState& state, Tag tag, ByteView element, const Writer& writer,
                    Effects& effects);

// kInvalid when the owner's own sum would overflow.
Result<Effect> add_amount(const KeyState& state, Tag tag, ByteView element, const Writer& writer,
                          Amount by);

// Deletes what is seen of the key. Needs the core cells and all amounts (not the other elements).
// If the key has expired by `writer.now`, a region that has renewed it may restore its elements.
Effects clear_key(const KeyState& state, const Writer& writer);

// A collection needs these effects before its first element, and after its last one has gone, so
// that no life gets the deadline of another. The first also deletes a key that has expired.
Effects begin_life(const KeyState& state, const Writer& writer);
Effects end_life(const KeyState& state, const Writer& writer);

// The writer's setting of the expiry replaces all that it has seen.
Effect set_expiry(const KeyState& state, const Writer& writer, ExpirySetting::Kind kind,
                  std::uint64_t at_ms);

// Returns the state after `clearing`, for a command that begins by deleting the key.
KeyState cleared(const KeyState& state, const Effects& clearing);

// The effects of a command in two steps: where both write a cell, the later step counts.
Effects combine(Effects first, Effects then);

// Runs a writing command on the visible state. If the key has expired, the command sees no key, and
// its effects also delete the old one.
template <class Command>
auto on_visible(const KeyState& state, const Writer& writer, Command command) {
    const bool stays = state.group(Tag::kHeader).empty() && state.summary.expiring.count == 0;
    if (stays || !header_of(state).expired(writer.now)) {
        return command(state);
    }
    Effects clearing = clear_key(state, writer);
    auto outcome = command(cleared(state, clearing));
    if (outcome.has_value() && !outcome->effects.empty()) {
        outcome->effects = combine(std::move(clearing), std::move(outcome->effects));
    }
    return outcome;
}

// kInvalid, in the words of Redis, unless there is no such key or it has that type.
Result<void> expect_type(const KeyState& state, Type type, Hlc now);

// ---- Commands on one type

// The wrapper for a command on one type. The command runs on the visible state and refuses keys of
// other types. A key that it creates has no expiry, whatever an earlier key of that name had.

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

// ---- Commands on the expiry

// The expiry of a key. Among concurrent settings the longest wins, and PERSIST beats them all. A
// setting that has seen others replaces them.

// EXPIREAT, in milliseconds since 1970. A time that has passed deletes the key. Reply: whether the
// key exists.
Result<Outcome<bool>> expire_at(const KeyState& state, std::uint64_t at_ms, const Writer& writer);

// PERSIST. Reply: whether there was an expiry to remove.
Result<Outcome<bool>> persist(const KeyState& state, const Writer& writer);

struct Expiry {
    bool exists = false;
    std::optional<std::uint64_t> at_ms;  // nullopt if the key does not expire.

    bool operator==(const Expiry&) const = default;
};
Expiry expiry_of(const KeyState& state, Hlc now);

}  // namespace distkv::crdt
