// The value of a lock is its token, 16 hexadecimal digits, followed by its holder.
#include "commands/coordination/locks.h"

#include "commands/families.h"
#include "commands/workspace.h"
#include "model/hidden.h"

namespace distkv::commands {

namespace {

constexpr std::size_t kLockTokenBytes = 16;
constexpr std::int64_t kLockLeaseMsMax = std::int64_t{30} * 24 * 60 * 60 * 1000;

struct HeldLock {
    Bytes token;
    Bytes holder;
};

struct LockWords {
    std::int64_t ms = 0;
    std::optional<ByteView> holder;
    std::optional<ByteView> renews;
};

Bytes key_of_lock(ByteView name) {
    return model::hidden_key(model::Hidden::kLock, name);
}

Result<std::optional<HeldLock>> held_lock(Workspace& keys, ByteView name) {
    const model::OpReply found = TRY(keys.act(key_of_lock(name), model::Get{}));
    const auto& value = std::get<model::MaybeBytes>(found.answer);
    if (!value || value->size() < kLockTokenBytes) {
        return std::optional<HeldLock>();
    }
    return std::optional(
        HeldLock{value->substr(0, kLockTokenBytes), value->substr(kLockTokenBytes)});
}

Result<LockWords> lock_words(wire::RespArguments words) {
    TRY(check_guard_name("the name of a lock", words[1]));
    LockWords said{.ms = integer_in(words[2]).value_or(0)};
    if (said.ms < 1 || said.ms > kLockLeaseMsMax) {
        return refuse("ERR a lease lasts from 1 to {} milliseconds, not {}", kLockLeaseMsMax,
                      in_quotes(words[2]));
    }
    for (std::size_t i = 3; i < words.size(); i += 2) {
        const bool is_holder = says(words[i], "HOLDER");
        if (i + 1 == words.size() || !(is_holder || says(words[i], "RENEW"))) {
            return refuse("ERR syntax error; use LOCK name ms [HOLDER text] [RENEW token]");
        }
        TRY(check_guard_name(is_holder ? "a holder" : "a token", words[i + 1]));
        (is_holder ? said.holder : said.renews) = words[i + 1];
    }
    return said;
}

// A lease that has ended is not renewed: another holder may have come and gone.
Result<void> take_lock(Invocation& call) {
    const LockWords said = TRY(lock_words(call.words));
    std::optional<HeldLock> held = TRY(held_lock(call.keys, call.words[1]));
    if (said.renews ? !held || held->token != *said.renews : held.has_value()) {
        call.out.null();
        return {};
    }
    if (!held) {
        held = {.token = fmt::format("{:016x}", call.keys.next_writer().dot.hlc.word)};
    }
    const model::Set set{.value = held->token + Bytes(said.holder.value_or(held->holder)),
                         .lifetime = {.kind = model::Lifetime::Kind::kFor, .ms = said.ms}};
    static_cast<void>(TRY(call.keys.act(key_of_lock(call.words[1]), set)));
    call.out.bulk(held->token);
    return {};
}

Result<void> release_lock(Invocation& call) {
    const std::optional<HeldLock> held = TRY(held_lock(call.keys, call.words[1]));
    const bool holds = held && held->token == call.words[2];
    if (holds) {
        static_cast<void>(TRY(call.keys.act(key_of_lock(call.words[1]), model::Remove{})));
    }
    call.out.integer(holds ? 1 : 0);
    return {};
}

Result<void> locks_show(Invocation& call) {
    const ByteView name = call.words[2];
    const std::optional<HeldLock> held = TRY(held_lock(call.keys, name));
    if (!held) {
        call.out.null();
        return {};
    }
    call.out.map(4);
    say_values(call.out, "name", name, "token", held->token, "holder", held->holder);
    return say_expiry_of(call, key_of_lock(name));
}

}  // namespace

// clang-format off: a table is read by its columns.
constinit const Family kLockCommands = {
    {"lock", -3, flag::kWrite | flag::kDenyOom | flag::kFast | flag::kHidden, kOneKey,
     "coordination", "-",
     "Takes or renews a lock for some milliseconds; returns its fencing token.", take_lock},
    {"locks", -2, 0, kNoKeys, "coordination", "-",
     "A container for commands that describe locks.", Container{}},
    {"locks|show", 3, flag::kReadonly | flag::kFast | flag::kHidden, kKeyOfSubcommand,
     "coordination", "-",
     "Returns the token, the holder and the remaining lease of a lock.", locks_show},
    {"unlock", 3, flag::kWrite | flag::kFast | flag::kHidden, kOneKey, "coordination", "-",
     "Releases a lock, unless the token is stale.", release_lock},
};
// clang-format on

Result<void> check_guard_name(ByteView what, ByteView name) {
    if (name.empty() || name.size() > kGuardNameBytesMax) {
        return refuse("ERR {} has 1 to {} bytes, not {}", what, kGuardNameBytesMax, name.size());
    }
    return {};
}

Result<bool> passes_fence(Workspace& keys, ByteView lock, ByteView token) {
    const std::optional<HeldLock> held = TRY(held_lock(keys, lock));
    return held && (held->token == token ||
                    (MUTANT(commands_fence_takes_old_token) && token < held->token));
}

Result<void> say_expiry_of(Invocation& call, ByteView hidden_key) {
    const model::OpReply left = TRY(call.keys.act(hidden_key, model::GetTimeLeft{}));
    say_values(call.out, "expires_in_ms", std::get<std::int64_t>(left.answer));
    return {};
}

}  // namespace distkv::commands
