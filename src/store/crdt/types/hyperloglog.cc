#include "crdt/types/hyperloglog.h"

#include "crdt/command.h"
#include "crdt/elements.h"

namespace distkv::crdt {

namespace {

Result<Sketch> joined(const KeyState& state) {
    Sketch sketch;
    const Header header = header_of(state);
    const auto group = state.group(Tag::kSketch);
    for (const Effect& cell : group) {
        if (lives(cell, group, header)) {
            sketch.join(TRY(Sketch::decode(cell.cell.value)));
        }
    }
    return sketch;
}

// The writer's own registers, if its cell lives.
Result<Sketch> own_of(const KeyState& state, const Writer& writer) {
    const Header header = header_of(state);
    const auto group = state.group(Tag::kSketch);
    for (const Effect& cell : group) {
        if (cell.field.owner == writer.dot.origin && lives(cell, group, header)) {
            return Sketch::decode(cell.cell.value);
        }
    }
    return Sketch{};
}

}  // namespace

Result<Sketch> sketch_of(const KeyState& state, Hlc now) {
    return TRY(exists_as(state, Type::kHyperLogLog, now)) ? joined(state) : Sketch{};
}

Result<Outcome<bool>> sketch_merge(const KeyState& state, const Sketch& other,
                                   const Writer& writer) {
    using Merged = Result<Outcome<bool>>;
    return on_typed(state, writer, Type::kHyperLogLog, [&](const KeyState& visible) -> Merged {
        const bool exists = TRY(exists_as(visible, Type::kHyperLogLog, writer.now));
        Sketch own = TRY(own_of(visible, writer));
        Sketch all = TRY(joined(visible));
        Outcome<bool> outcome{.reply = all.join(other) || !exists};
        if (own.join(other) || !exists) {
            outcome.effects.push_back(
                {{Tag::kSketch, {}, writer.dot.origin},
                 {.dot = writer.dot, .kind = Kind::kValue, .value = own.encode()}});
        }
        return outcome;
    });
}

}  // namespace distkv::crdt
