// What can be asked of one key, in words that belong to no protocol, and what is answered.
//
// What each does is what Redis 7 does; src/commands evaluates them. Only the leader turns "in ten
// seconds" into a moment (Lifetime::Kind::kFor): whoever takes it from a client may be slow to pass
// it on. An action that a reply calls an error has done nothing.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <variant>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "model/origin.h"

namespace distkv::model {

// When a key goes by itself, as a command sets it.
struct Lifetime {
    enum class Kind : std::uint8_t {
        kStays = 0,  // It has none; what it had is taken away.
        kKeeps = 1,  // As it was.
        kFor = 2,    // So many milliseconds from now on; not positive: it goes at once.
        kUntil = 3,  // Milliseconds since 1970; a moment that has come: it goes at once.
    };
    Kind kind = Kind::kStays;
    std::int64_t ms = 0;  // Of kFor and kUntil.

    bool operator==(const Lifetime&) const = default;
};

// Whether a key is there, and since when it has been as it is: 0@0.0 when it is not. Every write
// that changes what people see of a key gives it a greater one.
using Version = Dot;

// Of a key that is missing, what a transaction may watch: that nobody has written to it later than
// that, not even what is gone again. 0@0.0 only wants it to be missing. No key has such a version.
inline Version absent_since(time::Hlc at) {
    return {.hlc = at, .origin = {}};
}
inline bool is_absence(const Version& version) {
    return version.origin == Origin{};
}

// Reads its value, if it is a string. Answers MaybeBytes.
struct Get {
    bool operator==(const Get&) const = default;
};
// Its length. Answers a number; 0 of no key.
struct GetLength {
    bool operator==(const GetLength&) const = default;
};
// Bytes `from` to `to`, both included; negative ones count from the end, -1 is the last. Answers
// bytes, none of no key (as Redis: an empty string, not nothing).
struct GetRange {
    std::int64_t from = 0;
    std::int64_t to = -1;
    bool operator==(const GetRange&) const = default;
};
// What it is and when it goes. Of a key of any type. Answers KeyInfo.
struct Look {
    bool operator==(const Look&) const = default;
};

// Over a key of any type. Answers MaybeBytes: nothing, or with `wants_old` what it was; whether it
// was done says `did_nothing`.
struct Set {
    enum class When : std::uint8_t { kAlways = 0, kAbsent = 1, kPresent = 2, kEquals = 3 };
    base::Bytes value;
    When when = When::kAlways;
    base::Bytes equals;  // Of kEquals: the string it must be now; another type is an error.
    Lifetime lifetime;
    bool wants_old = false;  // Then it must have been a string or nothing.
    bool operator==(const Set&) const = default;
};
// These keep the lifetime that there is, and begin with an empty string or with zero.
//
// Adds to the end, answers the new length.
struct Append {
    base::Bytes tail;
    bool operator==(const Append&) const = default;
};
// Overwrites from `offset` on, with zeros up to there; answers the new length. An empty part writes
// nothing.
struct SetRange {
    std::uint64_t offset = 0;
    base::Bytes part;
    bool operator==(const SetRange&) const = default;
};
// Answers the sum.
struct Increment {
    std::int64_t by = 0;
    bool operator==(const Increment&) const = default;
};
// By a number as it was written, decimal or what else Redis reads; answers the sum as text, with at
// most 17 digits behind the point and no exponent.
struct IncrementReal {
    base::Bytes by;
    bool operator==(const IncrementReal&) const = default;
};

// Answers the value (MaybeBytes), and deletes the key or changes its lifetime.
struct GetAndRemove {
    bool operator==(const GetAndRemove&) const = default;
};
struct GetAndExpire {
    Lifetime lifetime;
    bool operator==(const GetAndExpire&) const = default;
};
// Of a key of any type; answers whether there was one: 1 or 0.
struct Remove {
    bool operator==(const Remove&) const = default;
};
// Of a key of any type; answers whether it was done: 1 or 0. kStays is PERSIST: done when there was
// something to take away, whatever `when` says. kKeeps does nothing.
struct Expire {
    // kGreater, kLess: than the present expiry; none is the greatest of all. (XX with GT is
    // kGreater.)
    enum class When : std::uint8_t {
        kAlways = 0,
        kHasNone = 1,
        kHasOne = 2,
        kGreater = 3,
        kLess = 4,
        kHasOneAndLess = 5,
    };
    Lifetime lifetime;
    When when = When::kAlways;
    bool operator==(const Expire&) const = default;
};

// Of a key whose time has come, takes away what is left of it; nobody sees a difference. Answers
// whether there was anything: 1 or 0; or kMore, if a large collection needs another turn.
struct Reap {
    static constexpr std::int64_t kMore = 2;
    bool operator==(const Reap&) const = default;
};

// Of a key of any type, how many milliseconds it has left. Answers a number: -1 when it stays, -2
// when there is no such key. (Only who looks at the key knows what time it is there.)
struct GetTimeLeft {
    bool operator==(const GetTimeLeft&) const = default;
};

// A row of commands/table.h in the client's own words: a command on collections, or a script. The
// key of the operation chooses the partition. Answers bytes: the reply, encoded in RESP.
struct Call {
    std::vector<base::Bytes> words;
    bool writes = false;
    bool needs_room = false;
    bool is_wide = false;  // It may touch other keys of the partition too.
    bool speaks_resp3 = false;
    bool operator==(const Call&) const = default;
};

// Their order is their number on the wire: new ones go to the end.
using Action =
    std::variant<Get, GetLength, GetRange, Look, Set, Append, SetRange, Increment, IncrementReal,
                 GetAndRemove, GetAndExpire, Remove, Expire, Reap, GetTimeLeft, Call>;

struct Op {
    base::Bytes key;
    Action action;
    bool operator==(const Op&) const = default;
};

[[nodiscard]] bool writes(const Action& action);
[[nodiscard]] bool is_wide(const Op& op);
[[nodiscard]] std::string_view name_of(const Action& action);  // "get", "get_length": for people.

struct KeyInfo {
    std::uint8_t type = 0;                   // crdt::Type; 0: there is no such key.
    std::optional<std::int64_t> expires_ms;  // Since 1970.
    bool operator==(const KeyInfo&) const = default;
};

// The bytes of a command's answer; nothing: there was no such key, or nothing was asked for.
using MaybeBytes = std::optional<base::Bytes>;

struct OpReply {
    // An error is the answer of this one action (a string where a number was asked for), which then
    // did nothing; the others of the request are not affected. It is kInvalid, and its text is what
    // Redis would send: "ERR ...", "WRONGTYPE ...".
    std::variant<MaybeBytes, std::int64_t, KeyInfo, base::Error> answer;
    Version version;  // Of the key, afterwards.
    // Of Set and Expire: the condition did not hold. Of a Call: see commands/blocking.h.
    bool did_nothing = false;
    bool operator==(const OpReply&) const = default;
};

}  // namespace distkv::model
