// XGROUP makes and removes the groups and consumers of a stream. XINFO tells about them.
#include "commands/families.h"
#include "commands/streams/group.h"
#include "commands/streams/words.h"

namespace distkv::commands {

using wire::RespArguments;
using wire::RespWriter;
using namespace flag;

namespace {

// ---- XGROUP

struct GroupOptions {
    bool makes_stream = false;
    std::optional<std::uint64_t> entries_read;
};

Result<GroupOptions> group_options_in(RespArguments words) {
    GroupOptions options;
    for (std::size_t at = 5; at < words.size(); ++at) {
        if (says(words[at], "MKSTREAM") && says(words[1], "CREATE")) {
            options.makes_stream = true;
        } else if (says(words[at], "ENTRIESREAD") && at + 1 < words.size()) {
            const std::int64_t read = TRY(integer_in(words[++at]));
            if (read < -1) {
                return refuse("ERR value for ENTRIESREAD must be positive or -1");
            }
            options.entries_read = read < 0 ? std::nullopt : std::optional<std::uint64_t>(read);
        } else {
            return wrong_subcommand_words(words);
        }
    }
    return options;
}

Result<XStream> open_for_xgroup(Invocation& call, bool may_be_missing = false) {
    const XStream stream = TRY(XStream::open(call.keys, call.words[2]));
    if (!stream.exists() && !may_be_missing) {
        return refuse(
            "ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may "
            "want to use the MKSTREAM option to create an empty stream automatically.");
    }
    return stream;
}

Result<StreamGroup> named_group(Invocation& call, const XStream& stream) {
    StreamGroup group(stream, call.words[3]);
    if (!TRY(group.facts())) {
        return refuse("NOGROUP No such consumer group " + in_quotes(call.words[3]) +
                      " for key name " + in_quotes(call.words[2]));
    }
    return group;
}

Result<void> xgroup_create(Invocation& call) {
    const GroupOptions options = TRY(group_options_in(call.words));
    XStream stream = TRY(open_for_xgroup(call, options.makes_stream));
    if (call.words.size() > 8) {
        return wrong_subcommand_words(call.words);
    }
    const ByteView word = call.words[4];
    const EntryId id = word == "$" ? TRY(stream.facts()).last_id : TRY(id_in(word));
    TRY(check_name(call.words[3]));
    StreamGroup group(stream, call.words[3]);
    if (TRY(group.facts())) {
        return refuse("BUSYGROUP Consumer Group name already exists");
    }
    if (!stream.exists()) {
        TRY(stream.put({}));
    }
    TRY(group.put(GroupFacts{id, options.entries_read}));
    call.keys.notify('t', "xgroup-create", call.words[2]);
    call.out.simple("OK");
    return {};
}

Result<void> xgroup_setid(Invocation& call) {
    const GroupOptions options = TRY(group_options_in(call.words));
    XStream stream = TRY(open_for_xgroup(call));
    StreamGroup group = TRY(named_group(call, stream));
    if (call.words.size() > 7) {
        return wrong_subcommand_words(call.words);
    }
    const ByteView word = call.words[4];
    const EntryId id = word == "$" ? TRY(stream.facts()).last_id : TRY(id_or_extreme_in(word));
    TRY(group.put(GroupFacts{id, options.entries_read}));
    call.keys.notify('t', "xgroup-setid", call.words[2]);
    call.out.simple("OK");
    return {};
}

Result<void> xgroup_destroy(Invocation& call) {
    const bool was_there = TRY(StreamGroup(TRY(open_for_xgroup(call)), call.words[3]).remove());
    if (was_there) {
        call.keys.notify('t', "xgroup-destroy", call.words[2]);
    }
    call.out.integer(was_there ? 1 : 0);
    return {};
}

Result<void> xgroup_createconsumer(Invocation& call) {
    StreamGroup group = TRY(named_group(call, TRY(open_for_xgroup(call))));
    TRY(check_name(call.words[4]));
    const bool is_new = !TRY(group.has_consumer(call.words[4]));
    if (is_new) {
        TRY(group.see(call.keys, call.words[2], call.words[4], false));
    }
    call.out.integer(is_new ? 1 : 0);
    return {};
}

Result<void> xgroup_delconsumer(Invocation& call) {
    StreamGroup group = TRY(named_group(call, TRY(open_for_xgroup(call))));
    std::uint64_t pending = 0;
    if (TRY(group.has_consumer(call.words[4]))) {
        pending = TRY(group.remove_consumer(call.words[4]));
        call.keys.notify('t', "xgroup-delconsumer", call.words[2]);
    }
    call.out.integer(static_cast<std::int64_t>(pending));
    return {};
}

// ---- XINFO

Result<XStream> open_for_xinfo(Invocation& call) {
    const XStream stream = TRY(XStream::open(call.keys, call.words[2]));
    return stream.exists() ? Result<XStream>(stream) : refuse(kNoSuchStream);
}

// Writes three fields.
Result<void> say_progress(RespWriter& out, StreamGroup& group, const StreamHistory& history) {
    const GroupFacts facts = TRY(group.facts()).value_or(GroupFacts{});
    say_values(out, "last-delivered-id", facts.last_id.text());
    say_values(out, "entries-read", facts.entries_read);
    say_values(out, "lag", history.lag_of(facts));
    return {};
}

Result<void> xinfo_groups(Invocation& call) {
    XStream stream = TRY(open_for_xinfo(call));
    const StreamHistory history = TRY(StreamHistory::of(stream));
    std::vector<StreamGroup> groups = TRY(StreamGroup::read_all(stream));
    call.out.array(groups.size());
    for (StreamGroup& group : groups) {
        call.out.map(6);
        say_values(call.out, "name", group.name());
        say_values(call.out, "consumers", TRY(group.consumers()).count);
        say_values(call.out, "pending", TRY(group.pending()).count);
        TRY(say_progress(call.out, group, history));
    }
    return {};
}

Result<void> xinfo_consumers(Invocation& call) {
    StreamGroup group = TRY(named_group(call, TRY(open_for_xinfo(call))));
    const std::vector<Consumer> consumers = TRY(group.read_consumers());
    call.out.array(consumers.size());
    for (const Consumer& consumer : consumers) {
        const auto [seen_ms, served_ms] = consumer.times;
        call.out.map(4);
        say_values(call.out, "name", consumer.name);
        say_values(call.out, "pending", TRY(group.pending_of(consumer.name)).count);
        say_values(call.out, "idle", idle_ms(call.keys, seen_ms));
        say_values(call.out, "inactive", served_ms == 0 ? -1 : idle_ms(call.keys, served_ms));
    }
    return {};
}

// Writes two fields.
Result<void> say_pending(RespWriter& out, StreamGroup& group, Ranks ranks, std::uint64_t most,
                         bool with_consumers) {
    const std::vector<PendingEntry> pending = TRY(group.read(ranks.first(most)));
    say_values(out, "pel-count", ranks.count, "pending");
    out.array(pending.size());
    for (const PendingEntry& each : pending) {
        out.array(with_consumers ? 4 : 3);
        out.bulk(each.id.text());
        if (with_consumers) {
            out.bulk(each.consumer);
        }
        say_values(out, each.delivered_ms, each.deliveries);
    }
    return {};
}

// Writes two fields. No list of entries is longer than `most`.
Result<void> say_contents(RespWriter& out, XStream& stream, const StreamHistory& history,
                          std::uint64_t most) {
    out.bulk("entries");
    TRY(say_entries(out, TRY(stream.read(TRY(stream.entries()).first(most)))));
    std::vector<StreamGroup> groups = TRY(StreamGroup::read_all(stream));
    out.bulk("groups");
    out.array(groups.size());
    for (StreamGroup& group : groups) {
        out.map(7);
        say_values(out, "name", group.name());
        TRY(say_progress(out, group, history));
        TRY(say_pending(out, group, TRY(group.pending()), most, true));
        const std::vector<Consumer> consumers = TRY(group.read_consumers());
        out.bulk("consumers");
        out.array(consumers.size());
        for (const Consumer& consumer : consumers) {
            const auto [seen_ms, served_ms] = consumer.times;
            out.map(5);
            say_values(out, "name", consumer.name);
            say_values(out, "seen-time", seen_ms);
            say_values(out, "active-time",
                       served_ms == 0 ? -1 : static_cast<std::int64_t>(served_ms));
            TRY(say_pending(out, group, TRY(group.pending_of(consumer.name)), most, false));
        }
    }
    return {};
}

Result<void> say_end(RespWriter& out, ByteView name, XStream& stream, Ranks one_or_none) {
    const std::vector<StreamEntry> entries = TRY(stream.read(one_or_none));
    out.bulk(name);
    if (entries.empty()) {
        out.null();
        return {};
    }
    return say_entry(out, entries.front());
}

Result<void> xinfo_stream(Invocation& call) {
    constexpr std::int64_t kListed = 10;
    XStream stream = TRY(open_for_xinfo(call));
    const RespArguments rest = call.words.subspan(3);
    const bool has_count = rest.size() == 3 && says(rest[1], "COUNT");
    if (!rest.empty() && (!says(rest[0], "FULL") || (rest.size() > 1 && !has_count))) {
        return wrong_subcommand_words(call.words);
    }
    const std::int64_t count = has_count ? TRY(integer_in(rest[2])) : kListed;
    const StreamHistory history = TRY(StreamHistory::of(stream));
    RespWriter& out = call.out;
    out.map(rest.empty() ? 10 : 9);
    say_values(out, "length", history.length);
    say_values(out, "radix-tree-keys", 0);
    say_values(out, "radix-tree-nodes", 0);
    say_values(out, "last-generated-id", history.facts.last_id.text());
    say_values(out, "max-deleted-entry-id", history.facts.deleted_id_max.text());
    say_values(out, "entries-added", history.added());
    say_values(out, "recorded-first-entry-id", history.first_id.text());
    if (!rest.empty()) {
        const std::int64_t most = count < 0 ? kListed : count == 0 ? INT64_MAX : count;
        return say_contents(out, stream, history, static_cast<std::uint64_t>(most));
    }
    say_values(out, "groups", TRY(StreamGroup::all_in(stream)).count);
    const Ranks entries = TRY(stream.entries());
    TRY(say_end(out, "first-entry", stream, entries.first(1)));
    return say_end(out, "last-entry", stream, entries.last(1));
}

}  // namespace

// clang-format off: a table is read by its columns.
constinit const Family kStreamAdminCommands = {
    {"xgroup", -2, 0, kNoKeys, "stream", "5.0.0",
     "A container for consumer group commands.", Container{}},
    {"xgroup|create", -5, kWrite | kDenyOom, kKeyOfSubcommand, "stream", "5.0.0",
     "Creates a consumer group that starts after an id.", xgroup_create},
    {"xgroup|createconsumer", 5, kWrite | kDenyOom, kKeyOfSubcommand, "stream", "6.2.0",
     "Creates a consumer in a group.", xgroup_createconsumer},
    {"xgroup|delconsumer", 5, kWrite, kKeyOfSubcommand, "stream", "5.0.0",
     "Removes a consumer; returns how many pending entries it had.", xgroup_delconsumer},
    {"xgroup|destroy", 4, kWrite, kKeyOfSubcommand, "stream", "5.0.0",
     "Removes a group.", xgroup_destroy},
    {"xgroup|setid", -5, kWrite, kKeyOfSubcommand, "stream", "5.0.0",
     "Sets the last delivered id of a group.", xgroup_setid},
    {"xinfo", -2, 0, kNoKeys, "stream", "5.0.0",
     "A container for commands that inspect a stream.", Container{}},
    {"xinfo|consumers", 4, kReadonly, kKeyOfSubcommand, "stream", "5.0.0",
     "Lists the consumers of a group.", xinfo_consumers},
    {"xinfo|groups", 3, kReadonly, kKeyOfSubcommand, "stream", "5.0.0",
     "Lists the consumer groups of a stream.", xinfo_groups},
    {"xinfo|stream", -3, kReadonly, kKeyOfSubcommand, "stream", "5.0.0",
     "Describes a stream; with FULL also its entries and groups.", xinfo_stream},
};
// clang-format on

}  // namespace distkv::commands
