// Actions on a key of any type: TYPE with PEXPIRETIME, and DEL. Also GETDEL.

#include "commands/step.h"
#include "crdt/types/string.h"
#include "crdt/writer.h"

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
    // The key has a deadline but no value: two regions have each removed a part of a collection,
    // and neither saw it become empty. That may also be found after the keyspace has become
    // primary.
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

// EXPIRE and its relatives, PERSIST, GETEX.

using model::Expire;
using model::Lifetime;

std::optional<std::uint64_t> moment_of(const Lifetime& lifetime, std::uint64_t now_ms) {
    std::int64_t moment = lifetime.ms;
    if (lifetime.kind == Lifetime::Kind::kFor &&
        __builtin_add_overflow(lifetime.ms, static_cast<std::int64_t>(now_ms), &moment)) {
        return std::nullopt;
    }
    return moment < 0 ? 0 : static_cast<std::uint64_t>(moment);
}

namespace {

bool may_expire(Expire::When when, std::uint64_t moment_ms,
                std::optional<std::uint64_t> present_ms) {
    switch (when) {
        case Expire::When::kAlways:
            break;
        case Expire::When::kHasNone:
            return !present_ms;
        case Expire::When::kHasOne:
            return present_ms.has_value();
        case Expire::When::kGreater:
            return present_ms && moment_ms > *present_ms;
        case Expire::When::kLess:
            return !present_ms || moment_ms < *present_ms;
        case Expire::When::kHasOneAndLess:
            return present_ms && moment_ms < *present_ms;
    }
    return true;
}

// Sets the lifetime of an existing key, whatever it had before.
StepResult set_lifetime(const Lifetime& lifetime, std::uint64_t moment_ms, const KeyView& key_view,
                        const crdt::Writer& writer) {
    Step step;
    crdt::Outcome<bool> done;
    switch (lifetime.kind) {
        case Lifetime::Kind::kKeeps:
            break;
        case Lifetime::Kind::kStays:
            done = TRY(crdt::persist(key_view.state, writer));
            break;
        case Lifetime::Kind::kFor:
        case Lifetime::Kind::kUntil:
            done = TRY(crdt::expire_at(key_view.state, moment_ms, writer));
            step.removes = has_come(moment_ms, key_view);
            break;
    }
    step.answer = std::int64_t{done.reply ? 1 : 0};
    step.effects = std::move(done.effects);
    return step;
}

}  // namespace

StepResult write(const model::GetAndExpire& action, const KeyView& key_view,
                 const crdt::Writer& writer) {
    if (!key_view.readable()) {
        return Step{.answer = error(kWrongType)};
    }
    if (!key_view.exists()) {
        return Step{.answer = model::MaybeBytes()};
    }
    const auto moment = moment_of(action.lifetime, key_view.now_ms());
    if (!moment) {
        return Step{.answer = error("ERR invalid expire time in 'getex' command")};
    }
    Step step = TRY(set_lifetime(action.lifetime, *moment, key_view, writer));
    step.answer = key_view.text();
    return step;
}

StepResult write(const Expire& action, const KeyView& key_view, const crdt::Writer& writer) {
    const auto moment = moment_of(action.lifetime, key_view.now_ms());
    if (!moment) {
        return Step{.answer = error("ERR invalid expire time in 'expire' command")};
    }
    const bool sets = action.lifetime.kind != Lifetime::Kind::kStays;
    if (!key_view.exists() ||
        (sets && !may_expire(action.when, *moment, key_view.header.expires_ms))) {
        return Step{.answer = std::int64_t{0}, .did_nothing = true};
    }
    Step step = TRY(set_lifetime(action.lifetime, *moment, key_view, writer));
    step.did_nothing = step.answer == Answer(std::int64_t{0});
    return step;
}

}  // namespace distkv::commands
