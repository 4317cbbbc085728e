// Commands that delete a key by its value or its age, and that set several strings under one
// condition.
#include <xxhash.h>

#include "commands/evaluate.h"
#include "commands/families.h"
#include "commands/keys/lifetime.h"
#include "commands/keys/whole_value.h"

namespace distkv::commands {

using wire::RespArguments;
using namespace flag;

namespace {

// Runs the action as its own command would, with its notifications.
Result<model::OpReply> act_and_notify(Workspace& keys, ByteView key, model::Action action) {
    model::OpReply reply = TRY(keys.run({Bytes(key), std::move(action)}));
    if (auto* const refusal = std::get_if<Error>(&reply.answer)) {
        return std::unexpected(std::move(*refusal));
    }
    return reply;
}

// ---- DIGEST, DELEX, DELIFEQ

// Clients compute it too, so it is the same as in Redis.
Bytes string_digest(ByteView text) {
    return fmt::format("{:016x}", XXH3_64bits(text.data(), text.size()));
}

Result<void> say_digest(Invocation& call) {
    const model::MaybeBytes text = TRY(string_of(call.keys, call.words[1]));
    return say_bulk_or_null(call.out, text.transform(string_digest));
}

Result<bool> string_meets(ByteView text, ByteView condition, ByteView operand) {
    if (says(condition, "IFEQ") || says(condition, "IFNE")) {
        return (text == operand) == says(condition, "IFEQ");
    }
    if (!says(condition, "IFDEQ") && !says(condition, "IFDNE")) {
        return refuse("ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE");
    }
    const Bytes digest = string_digest(text);
    if (operand.size() != digest.size()) {
        return refuse("ERR must be exactly 16 hexadecimal characters");
    }
    return (digest == lower_case(operand)) == says(condition, "IFDEQ");
}

Result<void> delete_key_if(Invocation& call, bool deletes) {
    if (!deletes) {
        call.out.integer(0);
        return {};
    }
    const model::OpReply done = TRY(act_and_notify(call.keys, call.words[1], model::Remove{}));
    call.out.integer(std::get<std::int64_t>(done.answer));
    return {};
}

Result<void> delex(Invocation& call) {
    if (call.words.size() == 2) {
        return delete_key_if(call, true);
    }
    if (call.words.size() != 4) {
        return wrong_arity(call.words[0]);
    }
    if (is_collection(TRY(call.keys.type_of(call.words[1])))) {
        return refuse("ERR Key should be of string type if conditions are specified");
    }
    const model::MaybeBytes text = TRY(string_of(call.keys, call.words[1]));
    return delete_key_if(call, text && TRY(string_meets(*text, call.words[2], call.words[3])));
}

Result<void> delifeq(Invocation& call) {
    return delete_key_if(call, TRY(string_of(call.keys, call.words[1])) == call.words[2]);
}

// ---- DELMATCH
//
// These are the two internal commands that DELMATCH sends to partitions, each as "NAME key start".
// Only the partition can compare a key's last write with the start of the deletion, and delete the
// key before another write comes. Both commands need feature level 2, and answer 0 or 1.

// A write to any element raises the version of its collection.
Result<void> run_remove_unless_newer(Invocation& call) {
    const Hlc start = TRY(time::parse_hlc(call.words[2]));
    const Hlc written = version_of(TRY(call.keys.open(call.words[1]))->core, call.keys.now()).hlc;
    return delete_key_if(call, written <= start || MUTANT(commands_delmatch_takes_newer));
}

// Answers whether the leader's clock has passed the start. It changes nothing, but runs as a write
// in order to get a stamp. Its key only selects the partition, so its row has kHidden: a child
// keyspace would otherwise refuse a key without its prefix.
Result<void> run_stamps_above(Invocation& call) {
    call.out.integer(call.keys.writer().dot.hlc > TRY(time::parse_hlc(call.words[2])) ? 1 : 0);
    return {};
}

// ---- MSETNX, MSETEX

struct PairOptions {
    std::optional<bool> must_exist;  // It holds for all keys, or none is set.
    model::Lifetime lifetime = {};
};

Result<void> set_all_pairs(Invocation& call, RespArguments pairs, const PairOptions& options) {
    for (std::size_t i = 0; options.must_exist && i < pairs.size(); i += 2) {
        if ((TRY(call.keys.type_of(pairs[i])) != crdt::Type::kNone) != *options.must_exist) {
            call.out.integer(0);
            return {};
        }
    }
    for (std::size_t i = 0; i < pairs.size(); i += 2) {
        model::Set set{.value = Bytes(pairs[i + 1]), .lifetime = options.lifetime};
        static_cast<void>(TRY(act_and_notify(call.keys, pairs[i], std::move(set))));
    }
    call.out.integer(1);
    return {};
}

Result<void> msetnx(Invocation& call) {
    if (call.words.size() % 2 == 0) {
        return wrong_arity(call.words[0]);
    }
    return set_all_pairs(call, call.words.subspan(1), {.must_exist = false});
}

Result<RespArguments> counted_pairs_in(RespArguments words) {
    const std::int64_t count = integer_in(words[1]).value_or(0);
    if (count < 1 || count > INT32_MAX) {
        return refuse("ERR invalid numkeys value");
    }
    if (2 * count > std::ssize(words) - 2) {
        return refuse("ERR wrong number of key-value pairs");
    }
    return words.subspan(2, 2 * static_cast<std::size_t>(count));
}

Result<PairOptions> pair_options_in(RespArguments words) {
    std::optional<bool> must_exist;
    LifetimeOptions expiry;
    for (std::size_t at = 0; at < words.size();) {
        if ((says(words[at], "NX") && must_exist != true) ||
            (says(words[at], "XX") && must_exist != false)) {
            must_exist = says(words[at++], "XX");
            continue;
        }
        const std::size_t taken = TRY(expiry.take(words, at));
        if (taken == 0 || expiry.is_given(model::Lifetime::Kind::kStays)) {
            return refuse(kSyntaxError);
        }
        at += taken;
    }
    return PairOptions{must_exist, TRY(expiry.value("msetex"))};
}

Result<void> msetex(Invocation& call) {
    const RespArguments pairs = TRY(counted_pairs_in(call.words));
    return set_all_pairs(call, pairs, TRY(pair_options_in(call.words.subspan(2 + pairs.size()))));
}

RespArguments pairs_of_msetex(RespArguments words) {
    return counted_pairs_in(words).value_or(RespArguments());
}

}  // namespace

// clang-format off: a table is read by its columns.
constinit const Family kConditionalCommands = {
    {"delex", -2, kWrite | kFast, kOneKey, "string", "8.4.0",
     "Deletes a key if its value or its digest meets a condition.", delex},
    {"delifeq", 3, kWrite | kFast, kOneKey, "string", "9.0.0",
     "Deletes a string if it has the given value, as in Valkey.", delifeq},
    {"delmatch.clock", 3, kWrite | kNoScript | kInternal | kHidden, kOneKey, "generic", "-",
     "Tells whether new writes come after a timestamp.", run_stamps_above},
    {"delmatch.key", 3, kWrite | kNoScript | kInternal, kOneKey, "generic", "-",
     "Deletes a key unless it was written after a timestamp.", run_remove_unless_newer},
    {"digest", 2, kReadonly | kFast, kOneKey, "string", "8.4.0",
     "Returns the XXH3 hash of a string.", say_digest},
    {"msetex", -4, kWrite | kDenyOom, {.step = 2, .find = pairs_of_msetex}, "string", "8.4.0",
     "Sets several strings and their expiry, all or none.", msetex},
    {"msetnx", -3, kWrite | kDenyOom, kPairs, "string", "1.0.1",
     "Sets several strings if none of the keys exists.", msetnx},
};
// clang-format on

}  // namespace distkv::commands
