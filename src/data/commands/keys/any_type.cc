// The commands that move whole keys of any type.

#include "commands/families.h"
#include "commands/keys/dump.h"
#include "commands/step.h"
#include "crdt/types/hyperloglog.h"

namespace distkv::commands {

using namespace flag;

namespace {

Result<bool> exists(Invocation& call, std::size_t word) {
    return TRY(call.keys.type_of(call.words[word])) != crdt::Type::kNone;
}

// ---- RENAME, COPY

Result<void> copy_first_to_second(Invocation& call) {
    Workspace& keys = call.keys;
    TRY(replace_value(keys, call.words[2], TRY(whole_value_of(keys, call.words[1]))));
    return expire_at(keys, call.words[2], TRY(keys.open(call.words[1]))->header.expires_ms);
}

// Returns whether the key has moved.
Result<bool> move_key(Invocation& call, bool replaces) {
    if (!TRY(exists(call, 1))) {
        return refuse("ERR no such key");
    }
    if (call.words[1] == call.words[2] || (TRY(exists(call, 2)) && !replaces)) {
        return false;
    }
    TRY(copy_first_to_second(call));
    TRY(replace_value(call.keys, call.words[1], {}));
    call.keys.notify('g', "rename_from", call.words[1]);
    call.keys.notify('g', "rename_to", call.words[2]);
    return true;
}

Result<void> rename(Invocation& call) {
    static_cast<void>(TRY(move_key(call, true)));
    call.out.simple("OK");
    return {};
}

Result<void> renamenx(Invocation& call) {
    call.out.integer(TRY(move_key(call, false)) ? 1 : 0);
    return {};
}

Result<void> copy(Invocation& call) {
    for (std::size_t i = 3; i < call.words.size(); ++i) {
        if (says(call.words[i], "DB") && i + 1 < call.words.size()) {
            return refuse("ERR COPY to another database is not supported; use DUMP and RESTORE");
        }
        if (!says(call.words[i], "REPLACE")) {
            return refuse(kSyntaxError);
        }
    }
    if (call.words[1] == call.words[2]) {
        return refuse("ERR source and destination objects are the same");
    }
    const bool replaces = call.words.size() > 3;
    const bool copies = TRY(exists(call, 1)) && (!TRY(exists(call, 2)) || replaces);
    if (copies) {
        TRY(copy_first_to_second(call));
        call.keys.notify('g', "copy_to", call.words[2]);
    }
    call.out.integer(copies ? 1 : 0);
    return {};
}

// ---- DUMP, RESTORE

Result<void> dump(Invocation& call) {
    const ByteView key = call.words[1];
    // Below feature level 2 a HyperLogLog is dumped as a sketch, since a node of release 1.0 would
    // restore the string of Redis as a plain string, which it cannot count.
    if (TRY(call.keys.type_of(key)) == crdt::Type::kHyperLogLog &&
        call.keys.feature_level() >= model::kFeatureLevel2) {
        call.out.bulk(encode_dump(
            {.type = crdt::Type::kString, .bytes = TRY(string_of(call.keys, key)).value_or("")}));
    } else if (TRY(exists(call, 1))) {
        call.out.bulk(encode_dump(TRY(whole_value_of(call.keys, key))));
    } else {
        call.out.null();
    }
    return {};
}

// A HyperLogLog gets back its own type, unless that would change a byte of its string.
WholeValue with_own_type(WholeValue value) {
    if (value.type == crdt::Type::kString) {
        if (const auto sketch = crdt::Sketch::from_redis_string(value.bytes);
            sketch && sketch->to_redis_string() == value.bytes) {
            return {.type = crdt::Type::kHyperLogLog, .bytes = sketch->encode()};
        }
    }
    return value;
}

struct RestoreOptions {
    bool replaces = false;
    model::Lifetime::Kind lifetime = model::Lifetime::Kind::kFor;
};

// IDLETIME and FREQ exclude each other. Their numbers are checked and not used.
Result<RestoreOptions> restore_options_in(wire::RespArguments words) {
    RestoreOptions options;
    bool has_idletime = false;
    bool has_freq = false;
    for (std::size_t i = 0; i < words.size(); ++i) {
        const bool has_more = i + 1 < words.size();
        if (says(words[i], "REPLACE")) {
            options.replaces = true;
        } else if (says(words[i], "ABSTTL")) {
            options.lifetime = model::Lifetime::Kind::kUntil;
        } else if (says(words[i], "IDLETIME") && has_more && !has_freq) {
            has_idletime = true;
            if (TRY(integer_in(words[++i])) < 0) {
                return refuse("ERR Invalid IDLETIME value, must be >= 0");
            }
        } else if (says(words[i], "FREQ") && has_more && !has_idletime) {
            has_freq = true;
            if (!std::in_range<std::uint8_t>(TRY(integer_in(words[++i])))) {
                return refuse("ERR Invalid FREQ value, must be >= 0 and <= 255");
            }
        } else {
            return refuse(kSyntaxError);
        }
    }
    return options;
}

Result<void> restore(Invocation& call) {
    const ByteView key = call.words[1];
    const RestoreOptions options = TRY(restore_options_in(call.words.subspan(4)));
    const bool existed = TRY(exists(call, 1));
    if (existed && !options.replaces) {
        return refuse("BUSYKEY Target key name already exists.");
    }
    const std::int64_t ttl_ms = TRY(integer_in(call.words[2]));
    if (ttl_ms < 0) {
        return refuse("ERR Invalid TTL value, must be >= 0");
    }
    const WholeValue value = with_own_type(TRY(decode_dump(call.words[3])));
    const auto moment_ms =
        moment_of({options.lifetime, ttl_ms}, call.keys.now_ms() + call.keys.lag_ms_for(ttl_ms));
    if (!moment_ms) {
        return refuse("ERR invalid expire time in 'restore' command");
    }
    if (ttl_ms == 0 || *moment_ms > call.keys.now_ms()) {
        TRY(replace_value(call.keys, key, value));
        TRY(expire_at(call.keys, key, ttl_ms == 0 ? std::nullopt : moment_ms));
        call.keys.notify('g', "restore", key);
    } else if (existed) {
        TRY(replace_value(call.keys, key, {}));
        call.keys.notify('g', "del", key);
    }
    call.out.simple("OK");
    return {};
}

}  // namespace

// clang-format off: a table is read by its columns.
constinit const Family kKeyCommands = {
    {"copy", -3, kWrite | kDenyOom, kTwoKeys, "generic", "6.2.0",
     "Copies a key, with its expiry.", copy},
    {"dump", 2, kReadonly, kOneKey, "generic", "2.6.0",
     "Serializes the value of a key for RESTORE.", dump},
    {"rename", 3, kWrite, kTwoKeys, "generic", "1.0.0",
     "Renames a key.", rename},
    {"renamenx", 3, kWrite | kFast, kTwoKeys, "generic", "1.0.0",
     "Renames a key if the new name does not exist.", renamenx},
    {"restore", -4, kWrite | kDenyOom, kOneKey, "generic", "2.6.0",
     "Creates a key from the output of DUMP.", restore},
};
// clang-format on

}  // namespace distkv::commands
