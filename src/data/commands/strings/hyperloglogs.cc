// The commands on HyperLogLogs. Their cells are those of crdt/types/hyperloglog.h, so what several
// regions count adds up. Commands on strings see a HyperLogLog in the format of Redis
// (evaluate.h), and one that changes it leaves a string. PFADD and PFMERGE convert that back.
#include "commands/families.h"
#include "commands/keys/whole_value.h"
#include "commands/workspace.h"
#include "crdt/types/hyperloglog.h"

namespace distkv::commands {

using crdt::Sketch;
using crdt::Type;
using namespace flag;

namespace {

constexpr std::uint64_t kElementsOfSketch = 25;  // Reading a sketch costs about as much as these.

Result<Sketch> sketch_in_key(Workspace& keys, ByteView key) {
    const Type type = TRY(keys.type_of(key));
    if (type == Type::kNone || type == Type::kHyperLogLog) {
        return crdt::sketch_of(TRY(keys.open(key))->core, keys.now());
    }
    Result<Sketch> sketch = Sketch::from_redis_string(TRY(string_of(keys, key)).value_or(""));
    if (!sketch) {
        return refuse(sketch.error().code == Errc::kCorrupt
                          ? "INVALIDOBJ Corrupted HLL object detected"
                          : "WRONGTYPE Key is not a valid HyperLogLog string value.");
    }
    return sketch;
}

Result<Sketch> union_of_named(Invocation& call) {
    Sketch all;
    TRY(call.keys.count_walked((call.words.size() - 2) * kElementsOfSketch));
    for (const ByteView key : call.words.subspan(1)) {
        all.join(TRY(sketch_in_key(call.keys, key)));
    }
    return all;
}

// Returns whether the first key is new, or a register of it has risen.
Result<bool> raise_by(Invocation& call, const Sketch& sketch) {
    const ByteView name = call.words[1];
    OpenKey& key = *TRY(call.keys.open(name));
    if (const Type type = TRY(call.keys.type_of(name));
        type != Type::kNone && type != Type::kHyperLogLog) {
        Sketch all = TRY(sketch_in_key(call.keys, name));
        if (!all.join(sketch)) {
            return false;
        }
        TRY(convert_to_sketch(call.keys, name, all));
        return true;
    }
    crdt::Outcome<bool> raised = TRY(crdt::sketch_merge(key.core, sketch, call.keys.next_writer()));
    TRY(call.keys.merge(key, std::move(raised.effects)));
    return raised.reply;
}

Result<void> pfadd(Invocation& call) {
    Sketch added;
    for (const ByteView element : call.words.subspan(2)) {
        added.add(element);
    }
    const bool changed = TRY(raise_by(call, added));
    if (changed) {
        call.keys.notify('$', "pfadd", call.words[1]);
    }
    call.out.integer(changed ? 1 : 0);
    return {};
}

Result<void> pfcount(Invocation& call) {
    call.out.integer(static_cast<std::int64_t>(TRY(union_of_named(call)).estimate()));
    return {};
}

Result<void> pfmerge(Invocation& call) {
    static_cast<void>(TRY(raise_by(call, TRY(union_of_named(call)))));
    call.keys.notify('$', "pfadd", call.words[1]);
    call.out.simple("OK");
    return {};
}

}  // namespace

// clang-format off: a table is read by its columns.
constinit const Family kHyperLogLogCommands = {
    {"pfadd", -2, kWrite | kDenyOom | kFast, kOneKey, "hyperloglog", "2.8.9",
     "Adds elements to a HyperLogLog; returns whether it has changed.", pfadd},
    {"pfcount", -2, kReadonly, kManyKeys, "hyperloglog", "2.8.9",
     "Estimates the number of distinct elements in HyperLogLogs.", pfcount},
    {"pfmerge", -2, kWrite | kDenyOom, kManyKeys, "hyperloglog", "2.8.9",
     "Merges HyperLogLogs into the first one.", pfmerge},
};
// clang-format on

}  // namespace distkv::commands
