#include "crdt/writer.h"

#include <iterator>

namespace distkv::crdt {

using Group = KeyState::Group;

namespace {

Field field_of(Tag tag, ByteView element, const Writer& writer) {
    return {tag, Bytes(element), is_shared(tag) ? model::Origin{} : writer.dot.origin};
}

// Returns what a new cell clears: the other writers' cells of the element. For a shared cell it
// includes what that cell cleared, because the cell itself is replaced.
//
// In an active keyspace it also includes what the writer's own previous cell cleared. The writer
// may have collected those cells already, while a region that is cut off still has them. If that
// region catches up by a difference, it gets only the newest version, so that one must hide them.
model::VersionVector seen_of(const KeyState& state, Tag tag, ByteView element,
                             const Writer& writer) {
    model::VersionVector clears;
    for (const Effect& other : state.group(tag, element)) {
        // Equal: an earlier step of this command.
        CHECK(other.cell.dot <= writer.dot || MUTANT(partition_writes_past_intents),
              "a writer's dot is above all that it has seen");
        if (is_shared(tag) || (writer.is_active() && other.field.owner == writer.dot.origin)) {
            clears.join(other.cell.clears);
        }
        if (other.cell.dot.origin != writer.dot.origin) {
            clears.raise(other.cell.dot);
        }
    }
    if (tag == Tag::kStrictMember) {
        // A removal that hid concurrent additions was never covered. It may have been collected
        // here and still exist elsewhere.
        clears.join(writer.seen);
    }
    if (!clears.empty()) {
        clears.forget(writer.dot.origin);  // Its own earlier ones are seen by definition.
    }
    return clears;
}

// The header cell that deletes all cells that the writer has seen.
Effect clear_up_to_now(const KeyState& state, const Header& header, const Writer& writer) {
    Effect own{{Tag::kHeader, {}, writer.dot.origin}, {.dot = writer.dot, .kind = Kind::kValue}};
    const Cell* const before = state.find(own.field);
    if (before != nullptr) {
        own.cell.value = before->value;
        own.cell.clears = before->clears;
    }
    own.cell.clears.join(writer.seen);
    // What this command goes on to write has the writer's dot, and must not be covered.
    own.cell.clears.forget(writer.dot.origin);
    own.cell.clears.raise({{writer.dot.hlc.word - 1}, writer.dot.origin});
    if (writer.marks_lives) {
        ExpirySetting end{.kind = ExpirySetting::Kind::kEnded,
                          .set = writer.dot.hlc,
                          .at_ms = header.expires_ms.value_or(UINT64_MAX),
                          .marks_lives = true};
        if (!header.expired(writer.now)) {
            end.deleted = own.cell.clears;
        } else if (before != nullptr) {
            end.deleted = deleted_by_clients(*before);
        }
        own.cell.value = encode_setting(end);
    }
    return own;
}

// Returns the writes that have created the key. Several regions may have done so at once. Of a
// region that has only added elements, it names one such write.
model::VersionVector beginnings_of(const KeyState& state, const Writer& writer) {
    model::VersionVector begun;
    const Header& header = header_of(state);
    if (type_at(state, header, writer.now) == Type::kNone) {
        begun.raise(writer.dot);
    } else if (header.any_setting_lives) {
        for (const OwnedSetting& one : living_settings(state)) {
            begun.join(one.setting.begun);
        }
        // An element may have come from a region that is still in an earlier life, and will let it
        // expire.
        for (const auto& [origin, stamp] : state.summary.written.entries()) {
            if (!begun.empty() && begun.of(origin) == Hlc{} && origin != model::kLocalOrigin &&
                !header.cleared.covers({stamp, origin})) {
                begun.raise({stamp, origin});
            }
        }
    } else if (const Effect* const set = winner(state.group(Tag::kRegister), header)) {
        begun.raise(set->cell.dot);
    }
    return begun;
}

}  // namespace

Effect set_value(const KeyState& state, Tag tag, ByteView element, const Writer& writer,
                 Bytes value) {
    CHECK(!is_amount(tag), "check_cell() would refuse a value under this tag");
    return {field_of(tag, element, writer),
            {.dot = writer.dot,
             .kind = Kind::kValue,
             .value = std::move(value),
             .clears = seen_of(state, tag, element, writer)}};
}

Effect remove_value(const KeyState& state, Tag tag, ByteView element, const Writer& writer) {
    CHECK(!is_amount(tag), "an amount is absorbed, not removed");
    return {
        field_of(tag, element, writer),
        {.dot = writer.dot, .kind = Kind::kGone, .clears = seen_of(state, tag, element, writer)}};
}

Effect empty_cell(const Field& field, const model::Dot& dot) {
    Effect empty{field, {.dot = dot}};
    if (is_amount(field.tag)) {
        empty.cell.kind = Kind::kAmount;
        empty.cell.absorbed[field.owner].at = dot.hlc;
    } else if (field.tag != Tag::kHeader) {
        empty.cell.clears.raise(dot);  // That tells it from a removal (is_void() in cell.h).
    }
    CHECK(is_void(empty), "loads would take it for a living cell");
    return empty;
}

void absorb_amounts(const KeyState& state, Tag tag, ByteView element, const Writer& writer,
                    Effects& effects) {
    CHECK(is_amount(tag), "check_cell() would refuse an amount under this tag");
    const Group group = state.group(tag, element);
    if (group.empty() || !sum_of(group, writer.header_for(state)).any) {
        return;
    }
    Effect own{field_of(tag, element, writer),
               {.dot = writer.dot, .kind = Kind::kAmount, .began = writer.dot.hlc}};
    for (const Effect& cell : group) {
        const bool mine = cell.field.owner == writer.dot.origin;
        if (mine) {
            own.cell.amount = cell.cell.amount;
            own.cell.began = cell.cell.began;
        }
        if (cell.cell.kind == Kind::kAmount) {
            const Absorbed taken{mine ? writer.dot.hlc : cell.cell.dot.hlc, cell.cell.amount};
            join(own.cell.absorbed, {{cell.field.owner, taken}});
        }
        join(own.cell.absorbed, cell.cell.absorbed);
    }
    // If the writer had no cell until now, the new cell must show nothing.
    own.cell.absorbed[writer.dot.origin] = {writer.dot.hlc, own.cell.amount};
    effects.push_back(std::move(own));
}

Result<Effect> add_amount(const KeyState& state, Tag tag, ByteView element, const Writer& writer,
                          Amount by) {
    CHECK(is_amount(tag), "check_cell() would refuse an amount under this tag");
    Effect own{field_of(tag, element, writer),
               {.dot = writer.dot, .kind = Kind::kAmount, .began = writer.dot.hlc}};
    if (const Cell* const before = state.find(own.field)) {
        CHECK(before->dot <= writer.dot);
        own.cell.amount = before->amount;
        own.cell.began = before->began;
        own.cell.absorbed = before->absorbed;
        // A cell that absorbed part of ours may be collected where this one has not arrived yet.
        for (const Effect& other : state.group(tag, element)) {
            const auto taken = other.cell.absorbed.find(writer.dot.origin);
            if (taken != other.cell.absorbed.end() && before->began <= taken->second.at) {
                join(own.cell.absorbed, {*taken});
            }
        }
    }
    if (MUTANT(crdt_echoes_amounts)) {
        own.cell.amount = sum_of(state.group(tag, element), header_of(state)).amount;
    }
    // What an earlier step of this command absorbed was there before the command.
    const auto mine = own.cell.absorbed.find(writer.dot.origin);
    if (mine != own.cell.absorbed.end() && mine->second.at == writer.dot.hlc) {
        mine->second.at = {writer.dot.hlc.word - 1};
    }
    // The cumulative sum may wrap, as its differences do (liveness.cc). The unabsorbed part may
    // not.
    const Group group = state.group(tag, element);
    const Header& header = writer.header_for(state);
    std::optional<Amount> shown;
    bool is_cleared = false;
    for (const Effect& cell : group) {
        if (cell.field.owner == writer.dot.origin) {
            shown = unabsorbed(cell, group, header);
            is_cleared = header.cleared.covers(cell.cell.dot);
        }
    }
    // A total of which nothing shows begins again at zero. If only a header hides it, it would
    // otherwise return with this newer dot. And a large real total would round small steps away.
    if (!shown && (writer.is_active() || is_cleared)) {
        own.cell.amount = {};
        own.cell.began = writer.dot.hlc;
    }
    std::int64_t left = shown.value_or(Amount{}).whole;
    if (__builtin_add_overflow(left, by.whole, &left)) {
        return fail(Errc::kInvalid, "increment or decrement would overflow");
    }
    own.cell.amount.whole = static_cast<std::int64_t>(
        static_cast<std::uint64_t>(own.cell.amount.whole) + static_cast<std::uint64_t>(by.whole));
    own.cell.amount.real += by.real;
    return own;
}

Effect set_expiry(const KeyState& state, const Writer& writer, ExpirySetting::Kind kind,
                  std::uint64_t at_ms) {
    Effect own{{Tag::kHeader, {}, writer.dot.origin}, {.dot = writer.dot, .kind = Kind::kValue}};
    ExpirySetting setting{.kind = kind, .set = writer.dot.hlc, .at_ms = at_ms, .seen = writer.seen};
    const Cell* const before = state.find(own.field);
    if (before != nullptr) {
        own.cell.clears = before->clears;
    }
    if (writer.marks_lives) {
        setting.marks_lives = true;
        setting.begun = kind == ExpirySetting::Kind::kEnded ? model::VersionVector()
                                                            : beginnings_of(state, writer);
        setting.deleted = before != nullptr ? deleted_by_clients(*before) : model::VersionVector();
    }
    // Not only the settings that are there: one that was collected here may stand elsewhere.
    setting.seen.forget(writer.dot.origin);
    own.cell.value = encode_setting(setting);
    return own;
}

Effects clear_key(const KeyState& state, const Writer& writer) {
    Effects effects;
    const Header& header = header_of(state);
    // The expiry of an active region would count again once the value that outdates it is gone.
    if (!state.summary.nothing_lives() || header.any_setting_lives || writer.is_active() ||
        has_active_owner(state.group(Tag::kHeader))) {
        effects.push_back(clear_up_to_now(state, header, writer));
    }
    // The removal of a register would also beat an earlier SET that its writer has not seen.
    for (const Tag tag : {Tag::kSketch, Tag::kRegister}) {
        if (!writer.is_active() && shows(state.group(tag), header)) {
            effects.push_back(remove_value(state, tag, {}, writer));
        }
    }
    absorb_amounts(state, Tag::kCount, {}, writer, effects);
    for (const Tag tag : {Tag::kMapAmount, Tag::kScoreAmount}) {
        state.for_each_group(tag, [&](Group group) {
            absorb_amounts(state, tag, group.front().field.element, writer, effects);
        });
    }
    return effects;
}

Effects begin_life(const KeyState& state, const Writer& writer) {
    if (!writer.marks_lives) {
        return clear_key(state, writer);
    }
    Effects clearing = type_at(state, {}) == Type::kNone ? Effects() : clear_key(state, writer);
    Effect begun = set_expiry(cleared(state, clearing), writer, ExpirySetting::Kind::kBegun, 0);
    return combine(std::move(clearing), {std::move(begun)});
}

// This writes only a setting, and deletes nothing. A deletion would make each other region count
// all elements of the key again, and a queue runs empty often.
Effects end_life(const KeyState& state, const Writer& writer) {
    if (!writer.marks_lives) {
        return clear_key(state, writer);
    }
    return {set_expiry(state, writer, ExpirySetting::Kind::kEnded,
                       header_of(state).expires_ms.value_or(UINT64_MAX))};
}

KeyState cleared(const KeyState& state, const Effects& clearing) {
    KeyState left = state;
    for (const Effect& effect : clearing) {
        left.put(effect);
    }
    left.summary.forget_elements();
    return left;
}

Effects combine(Effects first, Effects then) {
    std::erase_if(first, [&](const Effect& early) {
        return std::ranges::any_of(then,
                                   [&](const Effect& late) { return late.field == early.field; });
    });
    first.insert(first.end(), std::make_move_iterator(then.begin()),
                 std::make_move_iterator(then.end()));
    // The clearing comes first, so that the summary need not be recounted. An expiry carries it.
    const auto is_header = [](const Effect& each) { return each.field.tag == Tag::kHeader; };
    if (const auto header = std::ranges::find_if(first, is_header); header != first.end()) {
        std::rotate(first.begin(), header, header + 1);
    }
    return first;
}

Result<void> expect_type(const KeyState& state, Type type, Hlc now) {
    const Type found = type_at(state, now);
    if (found == Type::kNone || found == type) {
        return {};
    }
    return fail(Errc::kInvalid,
                "WRONGTYPE Operation against a key holding the wrong kind of value: it is a {}, "
                "not a {}",
                name_of(found), name_of(type));
}

// ---- Commands on the expiry

Result<Outcome<bool>> expire_at(const KeyState& state, std::uint64_t at_ms, const Writer& writer) {
    if (type_at(state, writer.now) == Type::kNone) {
        return Outcome<bool>{};
    }
    if (at_ms <= writer.now.micros() / 1000) {
        return Outcome<bool>{true, clear_key(state, writer)};
    }
    return Outcome<bool>{true, {set_expiry(state, writer, ExpirySetting::Kind::kExpires, at_ms)}};
}

Result<Outcome<bool>> persist(const KeyState& state, const Writer& writer) {
    if (!expiry_of(state, writer.now).at_ms) {
        return Outcome<bool>{};
    }
    return Outcome<bool>{true, {set_expiry(state, writer, ExpirySetting::Kind::kPersists, 0)}};
}

Expiry expiry_of(const KeyState& state, Hlc now) {
    if (type_at(state, now) == Type::kNone) {
        return {};
    }
    return {.exists = true, .at_ms = header_of(state).expires_ms};
}

}  // namespace distkv::crdt
