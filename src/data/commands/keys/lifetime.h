// When a key expires, in the words of SET, GETEX, EXPIRE and their relatives.
#pragma once

#include "model/op.h"

namespace distkv::commands {

enum class Unit : std::uint8_t { kSeconds, kMillis };

// Parses a lifetime: any number that fits in milliseconds, even one in the past. `command` is for
// the error: "ERR invalid expire time in 'set' command".
Result<model::Lifetime> lifetime(model::Lifetime::Kind kind, Unit unit, ByteView amount,
                                 ByteView command);

// Like lifetime(), but refuses zero and negative numbers.
Result<model::Lifetime> positive_lifetime(model::Lifetime::Kind kind, Unit unit, ByteView amount,
                                          ByteView command);

// Parses the expiry options of SET and GETEX as Redis does. Only one kind is allowed, and its last
// occurrence counts. The number is not checked until all options are known to be right.
class LifetimeOptions {
public:
    // Returns how many words the option at `at` takes; 0 for others; kInvalid if it is not allowed.
    Result<std::size_t> take(std::span<const ByteView> words, std::size_t at);

    [[nodiscard]] bool is_given(model::Lifetime::Kind kind) const { return kind_ == kind; }
    [[nodiscard]] ByteView amount() const { return amount_; }  // As the client wrote it.
    // The kind is kStays if none was given.
    [[nodiscard]] Result<model::Lifetime> value(ByteView command) const;

private:
    std::optional<model::Lifetime::Kind> kind_;  // PERSIST: kStays.
    Unit unit_ = Unit::kSeconds;
    ByteView amount_;
};

}  // namespace distkv::commands
