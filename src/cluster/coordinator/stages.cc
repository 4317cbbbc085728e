#include "coordinator/stages.h"

#include "commands/table.h"
#include "model/slot.h"

namespace distkv::coordinator {

using model::Op;

namespace {

// Messages make no run: a later message could name only one of them as its previous one.
bool are_of_one_run(const Op& one, const Op& other) {
    const auto* const call = std::get_if<model::Call>(&one.action);
    return one.action.index() == other.action.index() &&
           (call == nullptr || (call->words[0] == std::get<model::Call>(other.action).words[0] &&
                                !model::is_message(one)));
}

}  // namespace

// Nothing tells what a script will use.
bool may_leave(const Op& op) {
    if (!model::is_wide(op)) {
        return false;
    }
    const commands::Command* const row = commands::row_for(std::get<model::Call>(op.action).words);
    const auto is_elsewhere = [slot = model::slot_of(op.key)](ByteView key) {
        return model::slot_of(key) != slot;
    };
    return row == nullptr || (row->flags & commands::flag::kAnyKeys) != 0 ||
           std::ranges::any_of(commands::keys_named_by(op), is_elsewhere);
}

std::size_t end_of_stage(std::span<const Op> ops, std::span<const OpTarget> places,
                         std::size_t from) {
    const OpTarget* first = nullptr;  // These two are writes.
    const OpTarget* last = nullptr;
    bool is_run = true;
    bool is_in_one_partition = true;
    for (const OpTarget& place : places.subspan(from)) {
        const Op& op = ops[place.op];
        if (may_leave(op)) {
            return std::max(place.op, from + 1);
        }
        if (!place.writes) {
            continue;
        }
        if (first == nullptr) {
            first = last = &place;
            continue;
        }
        is_in_one_partition = is_in_one_partition && place.home == first->home;
        is_run =
            is_run &&
            (are_of_one_run(ops[first->op], op) ||
             (std::holds_alternative<model::Expire>(op.action) && op.key == ops[last->op].key));
        if (!is_run && !is_in_one_partition) {
            return place.op;
        }
        last = &place;
    }
    return places.size();
}

}  // namespace distkv::coordinator
