#include "commands/keys/lifetime.h"

#include <limits>

#include "commands/words.h"
#include "time/hlc.h"

namespace distkv::commands {

using model::Lifetime;

namespace {

std::unexpected<Error> invalid_in(ByteView command) {
    return refuse("ERR invalid expire time in '" + std::string(command) + "' command");
}

}  // namespace

Result<Lifetime> lifetime(Lifetime::Kind kind, Unit unit, ByteView amount, ByteView command) {
    std::int64_t ms = TRY(integer_in(amount));
    if (unit == Unit::kSeconds && __builtin_mul_overflow(ms, std::int64_t{1000}, &ms)) {
        return invalid_in(command);
    }
    // The leader will add the current time, and could not name the command if that overflowed, so
    // the check is made here. It is stricter than Redis only for times 292 million years ahead.
    constexpr auto kNowMsMax = static_cast<std::int64_t>(Hlc::kMicrosMax / 1000);
    if (kind == Lifetime::Kind::kFor && ms > std::numeric_limits<std::int64_t>::max() - kNowMsMax) {
        return invalid_in(command);
    }
    return Lifetime{kind, ms};
}

Result<Lifetime> positive_lifetime(Lifetime::Kind kind, Unit unit, ByteView amount,
                                   ByteView command) {
    const Lifetime found = TRY(lifetime(kind, unit, amount, command));
    if (found.ms <= 0) {
        return invalid_in(command);
    }
    return found;
}

Result<std::size_t> LifetimeOptions::take(std::span<const ByteView> words, std::size_t at) {
    struct Option {
        ByteView name;
        Lifetime::Kind kind;
        Unit unit;
        std::size_t words;
    };
    constexpr Option kOptions[] = {
        {"EX", Lifetime::Kind::kFor, Unit::kSeconds, 2},
        {"PX", Lifetime::Kind::kFor, Unit::kMillis, 2},
        {"EXAT", Lifetime::Kind::kUntil, Unit::kSeconds, 2},
        {"PXAT", Lifetime::Kind::kUntil, Unit::kMillis, 2},
        {"KEEPTTL", Lifetime::Kind::kKeeps, Unit::kSeconds, 1},
        {"PERSIST", Lifetime::Kind::kStays, Unit::kSeconds, 1},
    };
    const auto* const option = std::ranges::find_if(
        kOptions, [&](const Option& each) { return says(words[at], each.name); });
    if (option == std::ranges::end(kOptions)) {
        return 0;
    }
    const bool is_another = kind_ && (kind_ != option->kind || unit_ != option->unit);
    if (is_another || at + option->words > words.size()) {
        return refuse(kSyntaxError);
    }
    kind_ = option->kind;
    unit_ = option->unit;
    amount_ = words[at + option->words - 1];
    return option->words;
}

Result<Lifetime> LifetimeOptions::value(ByteView command) const {
    const Lifetime::Kind kind = kind_.value_or(Lifetime::Kind::kStays);
    return kind == Lifetime::Kind::kFor || kind == Lifetime::Kind::kUntil
               ? positive_lifetime(kind, unit_, amount_, command)
               : Lifetime{.kind = kind};
}

}  // namespace distkv::commands
