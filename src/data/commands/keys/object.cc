// OBJECT and MEMORY USAGE: how a key is stored, as far as Redis's words can say it.
#include "commands/evaluate.h"
#include "commands/families.h"
#include "commands/keys/whole_value.h"
#include "crdt/liveness.h"

namespace distkv::commands {

using crdt::Type;

namespace {

using namespace flag;

// Returns the type of the key. If the key is missing, this also writes the reply.
Result<Type> type_or_say_null(Invocation& call) {
    const Type type = TRY(call.keys.type_of(call.words[2]));
    if (type == Type::kNone) {
        call.out.null();
    }
    return type;
}

Result<ByteView> encoding_of(Invocation& call, Type type) {
    constexpr std::size_t kEmbeddedBytesMax = 44;  // As Redis.
    switch (type) {
        case Type::kString: {
            const Bytes text = *TRY(string_of(call.keys, call.words[2]));
            return integer_in(text) ? "int" : text.size() <= kEmbeddedBytesMax ? "embstr" : "raw";
        }
        case Type::kMap:
        case Type::kAddWinsSet:
            return "hashtable";
        case Type::kSortedSet:
            return "skiplist";
        case Type::kList:
            return "quicklist";
        case Type::kStream:
            return "stream";
        default:
            return "raw";
    }
}

// SAMPLES 0 asks for all elements.
Result<std::uint64_t> samples_in(wire::RespArguments options) {
    constexpr std::uint64_t kMost = base::limits::kCommandElementsMax;
    std::int64_t samples = 5;  // As Redis.
    for (std::size_t i = 0; i < options.size(); i += 2) {
        if (!says(options[i], "SAMPLES") || i + 1 == options.size()) {
            return refuse(kSyntaxError);
        }
        samples = TRY(integer_in(options[i + 1]));
        if (samples < 0) {
            return refuse(kSyntaxError);
        }
    }
    return samples == 0 ? kMost : std::min(static_cast<std::uint64_t>(samples), kMost);
}

Result<std::uint64_t> bytes_of(Workspace& keys, ByteView key, Type type, std::uint64_t samples) {
    const std::uint64_t of_cell = 48 + key.size();  // Each has its key, a stamp and an origin.
    const OpenKey& open = *TRY(keys.open(key));
    if (type == Type::kFlag ||
        (type == Type::kString && open.core.summary.of(Type::kSiblings) > 0)) {
        return of_cell + crdt::value_bytes(open.core, open.header);
    }
    if (!crdt::has_element(crdt::tag_of(type))) {
        return of_cell + TRY(whole_value_of(keys, key)).bytes.size();
    }
    Collection collection = TRY(Collection::open(keys, key, type));
    samples = std::min(samples, collection.size());
    std::uint64_t sampled = 0;
    // Samples the last elements, because a stream's first ones are metadata. An element's name
    // counts twice, since it is in the index too.
    for (const Item& item : TRY(collection.items(collection.size() - samples, samples))) {
        sampled += of_cell + (2 * item.element.size()) + item.value.size();
    }
    return of_cell + (sampled / samples * collection.size());
}

Result<void> object_encoding(Invocation& call) {
    if (const Type type = TRY(type_or_say_null(call)); type != Type::kNone) {
        call.out.bulk(TRY(encoding_of(call, type)));
    }
    return {};
}

Result<void> object_freq(Invocation& call) {
    if (TRY(type_or_say_null(call)) != Type::kNone) {
        const std::optional<std::uint64_t> uses = call.keys.source().uses_of(call.words[2]);
        if (!uses) {
            return refuse(
                "ERR OBJECT FREQ needs maxmemory, an LFU policy, and a strong read outside a "
                "transaction");
        }
        call.out.integer(static_cast<std::int64_t>(*uses));
    }
    return {};
}

Result<void> object_idletime(Invocation& call) {
    if (TRY(type_or_say_null(call)) != Type::kNone) {
        const Hlc now = call.keys.now();
        const Hlc written = version_of(TRY(call.keys.open(call.words[2]))->core, now).hlc;
        const std::uint64_t idle_us = now.micros() - std::min(now, written).micros();
        call.out.integer(static_cast<std::int64_t>(idle_us / 1'000'000));
    }
    return {};
}

Result<void> object_refcount(Invocation& call) {
    if (TRY(type_or_say_null(call)) != Type::kNone) {
        call.out.integer(1);
    }
    return {};
}

Result<void> memory_usage(Invocation& call) {
    const std::uint64_t samples = TRY(samples_in(call.words.subspan(3)));
    if (const Type type = TRY(type_or_say_null(call)); type != Type::kNone) {
        const std::uint64_t bytes = TRY(bytes_of(call.keys, call.words[2], type, samples));
        call.out.integer(static_cast<std::int64_t>(bytes));
    }
    return {};
}

}  // namespace

// clang-format off: a table is read by its columns.
constinit const Family kObjectCommands = {
    {"memory", -2, 0, kNoKeys, "server", "4.0.0",
     "A container for memory commands.", Container{}},
    {"memory|usage", -3, kReadonly, kKeyOfSubcommand, "server", "4.0.0",
     "Estimates the bytes that a key takes in the store.", memory_usage},
    {"object", -2, 0, kNoKeys, "generic", "2.2.3",
     "A container for commands that inspect a key.", Container{}},
    {"object|encoding", 3, kReadonly, kKeyOfSubcommand, "generic", "2.2.3",
     "Returns Redis's name for the encoding of a value.", object_encoding},
    {"object|freq", 3, kReadonly, kKeyOfSubcommand, "generic", "4.0.0",
     "Returns how often a key was used lately, under an LFU policy.", object_freq},
    {"object|idletime", 3, kReadonly, kKeyOfSubcommand, "generic", "2.2.3",
     "Returns the seconds since a key was written.", object_idletime},
    {"object|refcount", 3, kReadonly, kKeyOfSubcommand, "generic", "2.2.3",
     "Returns 1: keys share no values.", object_refcount},
};
// clang-format on

}  // namespace distkv::commands
