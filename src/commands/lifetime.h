// When a key goes, in the words of SET, GETEX, EXPIRE and their relatives.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "base/bytes.h"
#include "base/result.h"
#include "model/op.h"

namespace distkv::commands {

enum class Unit : std::uint8_t { kSeconds, kMillis };

// As a client gives it: any number that fits in milliseconds, also one of the past. `command` is
// for the error: "ERR invalid expire time in 'set' command".
base::Result<model::Lifetime> lifetime(model::Lifetime::Kind kind, Unit unit, base::ByteView amount,
                                       base::ByteView command);

// The same where it has to be in the future: not zero and not negative.
base::Result<model::Lifetime> positive_lifetime(model::Lifetime::Kind kind, Unit unit,
                                                base::ByteView amount, base::ByteView command);

// The options of SET and GETEX that say when a key goes, read as Redis reads them: one kind of
// them, of which the last counts, and no number is looked at before all options are known to be
// right.
class LifetimeOptions {
public:
    // How many words the option at `at` takes; 0: it is another one. kInvalid: it cannot be here.
    base::Result<std::size_t> take(std::span<const base::ByteView> words, std::size_t at);

    [[nodiscard]] bool is_given(model::Lifetime::Kind kind) const { return kind_ == kind; }
    // kStays when none was given.
    [[nodiscard]] base::Result<model::Lifetime> value(base::ByteView command) const;

private:
    std::optional<model::Lifetime::Kind> kind_;  // PERSIST: kStays.
    Unit unit_ = Unit::kSeconds;
    base::ByteView amount_;
};

}  // namespace distkv::commands
