// Actions on a key of any type: TYPE with PEXPIRETIME, and DEL. Also GETDEL.

#include "commands/step.h"
#include "crdt/types/string.h"

namespace distkv::commands {

Answer read(const model::Look&, const KeyView& key_view) {
    model::KeyInfo info{.type = static_cast<std::uint8_t>(key_view.type), .expires_ms = {}};
    if (key_view.exists() && key_view.header.expires_ms) {
        constexpr std::uint64_t kMax = INT64_MAX;
        info.expires_ms = static_cast<std::int64_t>(std::min(*key_view.header.expires_ms, kMax));
    }
    return info;
}

Answer read(const model::GetTimeLeft&, const KeyView& key_view) {
    if (!key_view.exists()) {
        return std::int64_t{-2};
    }
    if (!key_view.header.expires_ms) {
        return std::int64_t{-1};
    }
    const std::uint64_t end = std::max(*key_view.header.expires_ms, key_view.now_ms());
    return static_cast<std::int64_t>(std::min<std::uint64_t>(end - key_view.now_ms(), INT64_MAX));
}

StepResult write(const model::Remove&, const KeyView& key_view, const crdt::Writer& writer) {
    auto done = TRY(crdt::key_remove(key_view.state, writer));
    return Step{.answer = std::int64_t{done.reply ? 1 : 0},
                .effects = std::move(done.effects),
                .removes = true};
}

StepResult write(const model::Reap&, const KeyView& key_view, const crdt::Writer& writer) {
    constexpr Hlc kBeforeItsTime{};
    // Two regions have emptied a collection between them, and left its expiry behind. The keyspace
    // may have become primary since.
    if (writer.now != kBeforeItsTime && key_view.header.newest_setting != model::Dot{} &&
        crdt::type_at(key_view.state, kBeforeItsTime) == crdt::Type::kNone) {
        return Step{.answer = std::int64_t{0},
                    .effects = crdt::end_life(key_view.state, writer),
                    .removes = true};
    }
    if (key_view.exists() || crdt::type_at(key_view.state, kBeforeItsTime) == crdt::Type::kNone) {
        return Step{.answer = std::int64_t{0}};
    }
    return Step{.answer = std::int64_t{1},
                .effects = crdt::clear_key(key_view.state, writer),
                .removes = true};
}

StepResult write(const model::GetAndRemove&, const KeyView& key_view, const crdt::Writer& writer) {
    if (!key_view.readable()) {
        return Step{.answer = error(kWrongType)};
    }
    auto done = TRY(crdt::key_remove(key_view.state, writer));
    return Step{.answer = key_view.text(), .effects = std::move(done.effects), .removes = true};
}

}  // namespace distkv::commands
