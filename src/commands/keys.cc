// Actions on a key of any type: TYPE with PEXPIRETIME, and DEL. Also GETDEL.
#include <algorithm>

#include "commands/step.h"
#include "crdt/string.h"

namespace distkv::commands {

Answer read(const model::Look&, const Sight& sight) {
    model::KeyInfo info{.type = static_cast<std::uint8_t>(sight.type), .expires_ms = {}};
    if (sight.exists() && sight.header.expires_ms) {
        constexpr std::uint64_t kMax = INT64_MAX;
        info.expires_ms = static_cast<std::int64_t>(std::min(*sight.header.expires_ms, kMax));
    }
    return info;
}

Answer read(const model::GetTimeLeft&, const Sight& sight) {
    if (!sight.exists()) {
        return std::int64_t{-2};
    }
    if (!sight.header.expires_ms) {
        return std::int64_t{-1};
    }
    const std::uint64_t end = std::max(*sight.header.expires_ms, sight.now_ms());
    return static_cast<std::int64_t>(std::min<std::uint64_t>(end - sight.now_ms(), INT64_MAX));
}

StepResult write(const model::Remove&, const Sight& sight, const crdt::Writer& writer) {
    auto done = TRY(crdt::key_remove(sight.state, writer));
    return Step{.answer = std::int64_t{done.reply ? 1 : 0},
                .effects = std::move(done.effects),
                .removes = true};
}

StepResult write(const model::Reap&, const Sight& sight, const crdt::Writer& writer) {
    constexpr time::Hlc kBeforeItsTime{};
    if (sight.exists() || crdt::type_at(sight.state, kBeforeItsTime) == crdt::Type::kNone) {
        return Step{.answer = std::int64_t{0}};
    }
    auto done = TRY(crdt::key_remove(
        sight.state, {.dot = writer.dot, .seen = writer.seen, .now = kBeforeItsTime}));
    return Step{.answer = std::int64_t{1}, .effects = std::move(done.effects), .removes = true};
}

StepResult write(const model::GetAndRemove&, const Sight& sight, const crdt::Writer& writer) {
    if (!sight.readable()) {
        return Step{.answer = error(kWrongType)};
    }
    auto done = TRY(crdt::key_remove(sight.state, writer));
    return Step{.answer = sight.text(), .effects = std::move(done.effects), .removes = true};
}

}  // namespace distkv::commands
