// The operations on one key, and their answers, independent of any protocol.
//
// Each does what Redis 7 does; `commands` evaluates them. Only the leader turns "in ten seconds"
// into a moment (Lifetime::Kind::kFor), since the node that takes it from a client may be slow to
// pass it on. An action that answers with an error has done nothing.
#pragma once

#include <initializer_list>

#include "model/origin.h"

namespace distkv::model {

// When a key expires, as a command sets it.
struct Lifetime {
    enum class Kind : std::uint8_t {
        kStays = 0,  // Never; any expiry is removed.
        kKeeps = 1,  // The expiry is unchanged.
        kFor = 2,    // `ms` milliseconds from now; at once if that is not positive.
        kUntil = 3,  // At `ms` milliseconds since 1970; at once if that has passed.
    };
    Kind kind = Kind::kStays;
    std::int64_t ms = 0;  // Of kFor and kUntil.

    bool operator==(const Lifetime&) const = default;
};

// The version of a key, or 0@0.0 if it is missing. Every write that visibly changes a key gives it
// a greater version.
using Version = Dot;

// The version with which a transaction watches a missing key: no write may be later than `at`, even
// one that was deleted again. 0@0.0 only requires it to be missing. No key has such a version.
inline Version absent_since(Hlc at) {
    return {.hlc = at, .origin = {}};
}
inline bool is_absence(const Version& version) {
    return version.origin == Origin{};
}

// Reads the value of a string. Answers MaybeBytes.
struct Get {
    bool operator==(const Get&) const = default;
};
// Answers the length of a string, or 0 if the key is missing.
struct GetLength {
    bool operator==(const GetLength&) const = default;
};
// Answers bytes `from` to `to`, both included; negative ones count from the end, -1 is the last. A
// missing key gives an empty string, not nil, as in Redis.
struct GetRange {
    std::int64_t from = 0;
    std::int64_t to = -1;
    bool operator==(const GetRange&) const = default;
};
// Reads the type and expiry of a key of any type. Answers KeyInfo.
struct Look {
    bool operator==(const Look&) const = default;
};

// Overwrites a key of any type. Answers MaybeBytes: the old value with `wants_old`, else nullopt.
// `did_nothing` tells whether the condition failed.
struct Set {
    enum class When : std::uint8_t { kAlways = 0, kAbsent = 1, kPresent = 2, kEquals = 3 };
    Bytes value;
    When when = When::kAlways;
    Bytes equals;  // For kEquals: the string it must be now; another type is an error.
    Lifetime lifetime;
    bool wants_old = false;  // If set, the key must be a string or missing.
    bool operator==(const Set&) const = default;
};
// The following keep the key's lifetime, and treat a missing key as an empty string or zero.
//
// Adds to the end, answers the new length.
struct Append {
    Bytes tail;
    bool operator==(const Append&) const = default;
};
// Overwrites from `offset` on, with zeros up to there; answers the new length. An empty part writes
// nothing.
struct SetRange {
    std::uint64_t offset = 0;
    Bytes part;
    bool operator==(const SetRange&) const = default;
};
// Answers the sum.
struct Increment {
    std::int64_t by = 0;
    bool operator==(const Increment&) const = default;
};
// `by` is a number as text, decimal or any other form that Redis reads. Answers the sum as text,
// with at most 17 digits after the point and no exponent.
struct IncrementReal {
    Bytes by;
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
// Deletes a key of any type. Answers 1 if it existed, else 0.
struct Remove {
    bool operator==(const Remove&) const = default;
};
// Sets the expiry of a key of any type. Answers 1 if it did, else 0. kStays is PERSIST: it answers
// 1 if there was an expiry to remove, whatever `when` says. kKeeps does nothing.
struct Expire {
    // kGreater and kLess compare with the present expiry; no expiry counts as the greatest. (XX
    // with GT is kGreater.)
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

// Removes the remains of an expired key; clients see no difference. Answers 1 if there were any,
// else 0; or kMore, if a large collection needs another turn.
struct Reap {
    static constexpr std::int64_t kMore = 2;
    // These remove what a key has left from its time in an active keyspace (crdt/key_state.h).
    // While the keyspace is active, they restore instead (commands/active/renewals.h). They are not
    // encoded: only the leader itself reaps.
    std::uint8_t stray_tag = 0;  // If not 0: the crdt::Tag of an element that may be dead.
    Bytes stray = {};
    bool ends_strays = false;  // All its dead elements were named.
    bool operator==(const Reap&) const = default;
};

// Answers how many milliseconds a key of any type has left: -1 if it has no expiry, -2 if it is
// missing. (Only the node that reads the key knows the time there.)
struct GetTimeLeft {
    bool operator==(const GetTimeLeft&) const = default;
};

// How many clients of one node have subscribed to a channel or a pattern.
struct Audience {
    enum class Kind : std::uint8_t { kChannel = 0, kPattern = 1, kShard = 2 };
    Kind kind = Kind::kChannel;
    Bytes name;
    std::uint64_t clients = 0;
    bool operator==(const Audience&) const = default;
};

// The words of a command, such as "HSET", a key, a field and a value. On its way to a partition an
// operation is held by its pipeline, by its request, and perhaps by another reactor. The words
// never change, so all these copies share one block of memory. It converts to a span of its words,
// which is valid for as long as any copy lives.
class CallWords {
public:
    // These copy the bytes.
    static CallWords of(std::span<const ByteView> words);
    static CallWords of(const std::vector<Bytes>& words) {
        return of(std::vector<ByteView>(words.begin(), words.end()));
    }
    CallWords(std::initializer_list<ByteView> words) : CallWords(of(std::span(words))) {}
    CallWords() = default;

    [[nodiscard]] std::size_t size() const { return first_ ? count_ : 0; }
    [[nodiscard]] bool empty() const { return size() == 0; }
    [[nodiscard]] const ByteView* begin() const { return first_.get(); }
    [[nodiscard]] const ByteView* end() const { return begin() + size(); }
    [[nodiscard]] ByteView operator[](std::size_t at) const { return begin()[at]; }
    [[nodiscard]] ByteView front() const { return *begin(); }
    [[nodiscard]] ByteView back() const { return *(end() - 1); }

    bool operator==(const CallWords& other) const { return std::ranges::equal(*this, other); }

private:
    std::shared_ptr<const ByteView> first_;  // Their bytes follow the last view.
    std::size_t count_ = 0;
};

// A row of commands/table.h in the client's own words: a command on collections, or a script. The
// key of the operation chooses the partition. Answers bytes: the reply, encoded in RESP.
struct Call {
    CallWords words;
    bool writes = false;
    bool needs_room = false;
    bool is_wide = false;  // It may touch other keys of the partition too.
    bool speaks_resp3 = false;
    bool has_waited = false;  // A blocking command that is asked again (commands/blocking.h).
    std::vector<Audience> audiences = {};  // For a script: what its PUBLISH counts.
    // For a script: the rules that its commands must obey (access/rights.h). Empty: it may do all.
    Bytes rights = {};
    bool operator==(const Call&) const = default;
};

// Their order is their number on the wire: new ones go to the end.
using Action =
    std::variant<Get, GetLength, GetRange, Look, Set, Append, SetRange, Increment, IncrementReal,
                 GetAndRemove, GetAndExpire, Remove, Expire, Reap, GetTimeLeft, Call>;

struct Op {
    Bytes key;
    Action action;
    bool operator==(const Op&) const = default;
};

[[nodiscard]] bool writes(const Action& action);
[[nodiscard]] bool needs_room(const Action& action);  // Such an action is refused on a full disk.
[[nodiscard]] bool is_wide(const Op& op);
[[nodiscard]] bool is_message(const Op& op);  // PUBLISH or SPUBLISH, as a node plans them.
[[nodiscard]] std::string_view name_of(const Action& action);  // "get", "get_length": for people.

struct KeyInfo {
    std::uint8_t type = 0;                   // crdt::Type; 0: there is no such key.
    std::optional<std::int64_t> expires_ms;  // Since 1970.
    bool operator==(const KeyInfo&) const = default;
};

// The bytes of a command's answer; nullopt if the key is missing or no value was asked for.
using MaybeBytes = std::optional<Bytes>;

struct OpReply {
    // An error (say, a string where a number was needed) concerns this one action, which then did
    // nothing. The other actions of the request are not affected. The error is kInvalid, and its
    // text is what Redis would send: "ERR ...", "WRONGTYPE ...".
    std::variant<MaybeBytes, std::int64_t, KeyInfo, Error> answer;
    Version version;  // The key's version after the action.
    // For Set and Expire: the condition did not hold. For a Call, see commands/blocking.h.
    bool did_nothing = false;
    bool operator==(const OpReply&) const = default;
};

// A view of a value in memory. It is valid until anything is written or loaded.
struct ValueView {
    ByteView bytes;
    Dot version;
    bool is_missing = false;  // Then the version's stamp is no earlier than the key's removal.
};

}  // namespace distkv::model
