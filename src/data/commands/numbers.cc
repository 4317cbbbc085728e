// INCRBY and its relatives, INCRBYFLOAT.
#include <cmath>

#include "commands/step.h"
#include "commands/strings/real.h"
#include "crdt/counted.h"
#include "crdt/types/string.h"

namespace distkv::commands {

// Increments of regions that do not see each other add up: crdt/types/string.h says how.
StepResult write(const model::Increment& action, const KeyView& key_view,
                 const crdt::Writer& writer) {
    if (!key_view.readable()) {
        return Step{.answer = error(kWrongType)};
    }
    if (key_view.type == crdt::Type::kHyperLogLog) {
        return Step{.answer = error("ERR value is not an integer or out of range")};
    }
    if (key_view.has_siblings && writer.may_set_sum()) {  // They date from the active time.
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

// A single writer sets the sum, which then has the very digits that Redis would show.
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
