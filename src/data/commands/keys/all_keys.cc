// KEYS, SCAN, RANDOMKEY, DBSIZE and INFO in scripts and in MULTI. Only a source that can reach all
// keys of the keyspace can answer them. A node answers them itself when they come alone.
#include "access/rights.h"
#include "commands/families.h"
#include "commands/permit.h"
#include "commands/plan.h"
#include "commands/scan.h"
#include "commands/workspace.h"
#include "model/scan.h"

namespace distkv::commands {

using namespace flag;

namespace {

// Returns the names that fit the options, and that the user may read.
Result<std::vector<Bytes>> names_to_show(Invocation& call, const ListedKeys& listed,
                                         const ScanOptions& options) {
    const access::Rights rights = access::parse_rights(call.rights).value_or(access::Rights());
    std::vector<Bytes> names;
    for (const auto& [name, type] : listed.keys) {
        TRY(call.keys.count_walked(
            options.pattern ? elements_to_match(*options.pattern, name.size()) : 0));
        if ((!options.pattern || options.pattern->matches(name)) &&
            (!options.type || type_name(std::to_underlying(type)) == *options.type) &&
            (call.rights.empty() || may_show(rights, facts_of(*row_for(call.words)), {}, name))) {
            names.push_back(name);
        }
    }
    return names;
}

Result<void> say_listed(Invocation& call, const ListedKeys& listed, const ScanOptions& options) {
    const std::vector<Bytes> names = TRY(names_to_show(call, listed, options));
    call.out.array(names.size());
    return say_bulks(call.out, names);
}

Result<void> keys_in_request(Invocation& call) {
    const base::Glob pattern = TRY(base::Glob::parse(call.words[1]));
    const ListedKeys all = TRY(call.keys.source().list_keys({0}, UINT64_MAX));
    return say_listed(call, all, {.pattern = pattern});
}

// A page consists of whole slots. If the cursor comes from a SCAN outside the script that stopped
// within a slot, that slot's keys are returned again, which SCAN allows.
Result<void> scan_in_request(Invocation& call) {
    const std::uint64_t cursor = TRY(cursor_in(call.words[1]));
    const ScanOptions options = TRY(scan_options_in(call.words.subspan(2), crdt::Type::kNone));
    const SlotId from = TRY(model::place_of_cursor(cursor)).slot();
    const ListedKeys page = TRY(call.keys.source().list_keys(from, options.count.value_or(10)));
    const auto next = model::ScanPlace::at({page.until.value % model::kSlots});
    call.out.array(2);
    call.out.bulk(std::to_string(model::cursor_of(next)));
    return say_listed(call, page, options);
}

// Begins at a random slot, and wraps around after the last one.
Result<void> randomkey_in_request(Invocation& call) {
    constexpr std::uint64_t kCandidates = 16;
    const std::uint64_t first = call.keys.rng().below(model::kSlots);
    for (std::uint64_t passed = 0; passed < model::kSlots;) {
        const SlotId from{(first + passed) % model::kSlots};
        const ListedKeys page = TRY(call.keys.source().list_keys(from, kCandidates));
        if (const std::vector<Bytes> names = TRY(names_to_show(call, page, {})); !names.empty()) {
            call.out.bulk(names[call.keys.rng().below(names.size())]);
            return {};
        }
        passed += page.until.value - from.value;
    }
    call.out.null();
    return {};
}

Result<void> dbsize_in_request(Invocation& call) {
    call.out.integer(TRY(call.keys.source().count_keys()).keys);
    return {};
}

// A partition knows nothing of nodes, nor the number of its database.
Result<void> info_in_request(Invocation& call) {
    const auto names = [&call](ByteView section) {
        return has_word(call.words.subspan(1), section);
    };
    const bool wants_all =
        call.words.size() == 1 || names("DEFAULT") || names("ALL") || names("EVERYTHING");
    std::string text;
    const auto add = [&text](ByteView section) {
        text.append(text.empty() ? "" : "\r\n") += section;
    };
    if (wants_all || names("SERVER")) {
        add(fmt::format("# Server\r\nredis_version:{}\r\nredis_mode:standalone\r\n",
                        kRedisVersion));
    }
    if (wants_all || names("REPLICATION")) {
        add("# Replication\r\nrole:master\r\nconnected_slaves:0\r\n");
    }
    if (wants_all || names("KEYSPACE")) {
        const Result<CountedKeys> counted = call.keys.source().count_keys();
        if (!counted && (names("KEYSPACE") || counted.error().code != Errc::kInvalid)) {
            return std::unexpected(counted.error());
        }
        add("# Keyspace\r\n");
        if (counted && counted->keys > 0) {
            text += fmt::format("{}keys={},expires={},avg_ttl=0\r\n", kSelectedDatabase,
                                counted->keys, std::min(counted->keys, counted->expiring));
        }
    }
    call.out.verbatim("txt", text);
    return {};
}

}  // namespace

// For clients, rows of resp/command_table.cc replace all these.
// clang-format off: a table is read by its columns.
constinit const Family kAllKeysCommands = {
    {"dbsize", 1, kReadonly | kFast, kNoKeys, "server", "1.0.0",
     "Counts the keys of the keyspace.", dbsize_in_request},
    {"info", -1, 0, kNoKeys, "server", "1.0.0",
     "Returns the version, and counts the keys.", info_in_request},
    {"keys", 2, kReadonly, kNoKeys, "generic", "1.0.0",
     "Returns the keys that match a pattern.", keys_in_request},
    {"randomkey", 1, kReadonly, kNoKeys, "generic", "1.0.0",
     "Returns a random key.", randomkey_in_request},
    {"scan", -2, kReadonly, kNoKeys, "generic", "2.8.0",
     "Iterates over the keys of the keyspace.", scan_in_request},
};
// clang-format on

}  // namespace distkv::commands
