// The commands by which consumers get entries, acknowledge them, and take them from each other.
#include "commands/families.h"
#include "commands/streams/group.h"
#include "commands/streams/words.h"

namespace distkv::commands {

using wire::RespArguments;
using namespace flag;

namespace {

// The most new entries that one XREADGROUP delivers per stream. Without this bound, a group that is
// far behind and names no COUNT would be refused for ever.
constexpr std::uint64_t kDeliveredMax = 1000;

struct OpenGroup {
    ByteView key;
    XStream stream;
    StreamGroup group;
    GroupFacts facts;
};

Result<OpenGroup> open_group(Workspace& keys, ByteView key, ByteView name,
                             const char* end_of_error = "") {
    const XStream stream = TRY(XStream::open(keys, key));
    StreamGroup group(stream, name);
    const std::optional<GroupFacts> facts = TRY(group.facts());
    if (!facts) {
        return refuse("NOGROUP No such key " + in_quotes(key) + " or consumer group " +
                      in_quotes(name) + end_of_error);
    }
    return OpenGroup{key, stream, std::move(group), *facts};
}

// ---- Reading

Result<std::vector<StreamEntry>> deliver_new(Workspace& keys, OpenGroup& open,
                                             const StreamReading& reading) {
    const Ranks later = TRY(open.stream.entries_after(open.facts.last_id));
    std::vector<StreamEntry> entries =
        TRY(open.stream.read(later.first(reading.count).first(kDeliveredMax)));
    if (entries.empty()) {
        return entries;
    }
    const StreamHistory history = TRY(StreamHistory::of(open.stream));
    for (const StreamEntry& entry : entries) {
        history.advance(open.facts, entry.id);
        open.group.want(entry.id);
    }
    TRY(open.group.put(open.facts));
    for (const StreamEntry& entry : entries) {
        if (reading.needs_ack) {
            TRY(open.group.put({entry.id, Bytes(reading.consumer), keys.now_ms()}));
        }
    }
    return entries;
}

Result<std::vector<StreamEntry>> deliver_again(Workspace& keys, OpenGroup& open,
                                               const StreamReading& reading, EntryId after) {
    const Ranks later = TRY(open.group.pending_of(reading.consumer, {after.next()}));
    std::vector<PendingEntry> pending = TRY(open.group.read(later.first(reading.count)));
    for (const PendingEntry& each : pending) {
        open.stream.want(each.id);
    }
    std::vector<StreamEntry> entries;
    for (PendingEntry& each : pending) {
        entries.push_back(TRY(open.stream.read(each.id)));
        if (entries.back().stored) {
            each.delivered_ms = keys.now_ms();
            ++each.deliveries;
            TRY(open.group.put(each));
        }
    }
    return entries;
}

// The highest id means the same as ">".
Result<EntryId> id_of_group_in(ByteView word) {
    if (word == "$") {
        return refuse(
            "ERR The $ ID is meaningless in the context of XREADGROUP: you want to read the "
            "history of this consumer by specifying a proper ID, or use the > ID to get new "
            "messages. The $ ID would just return an empty result set.");
    }
    return word == ">" ? kHighestId : id_in(word);
}

Result<void> xreadgroup(Invocation& call) {
    const StreamReading reading = TRY(reading_in(call.words));
    if (!reading.group) {
        return refuse("ERR Missing GROUP option for XREADGROUP");
    }
    TRY(check_name(reading.consumer));
    std::vector<EntryId> ids;
    for (const ByteView key : reading.keys) {
        static_cast<void>(
            TRY(open_group(call.keys, key, *reading.group, " in XREADGROUP with GROUP option")));
        ids.push_back(TRY(id_of_group_in(reading.ids[ids.size()])));
    }
    std::vector<ReadFromStream> found;
    for (std::size_t i = 0; i < ids.size(); ++i) {
        // It is opened again, since a key may be named twice.
        OpenGroup open = TRY(open_group(call.keys, reading.keys[i], *reading.group));
        const bool wants_new = ids[i] == kHighestId;
        std::vector<StreamEntry> entries =
            TRY(wants_new ? deliver_new(call.keys, open, reading)
                          : deliver_again(call.keys, open, reading, ids[i]));
        if (!wants_new || !entries.empty()) {
            TRY(open.group.see(call.keys, open.key, reading.consumer,
                               wants_new && reading.needs_ack));
            found.push_back({open.key, std::move(entries)});
        }
    }
    if (found.empty()) {
        call.wait = reading.wait;
    }
    return say_streams(call.out, found);
}

Result<void> xack(Invocation& call) {
    StreamGroup group(TRY(XStream::open(call.keys, call.words[1])), call.words[2]);
    const std::vector<EntryId> ids =
        TRY(group.facts()) ? TRY(ids_in(call.words.subspan(3))) : std::vector<EntryId>();
    for (const EntryId id : ids) {
        group.want(id);
    }
    std::int64_t acknowledged = 0;
    for (const EntryId id : ids) {
        acknowledged += TRY(group.acknowledge(id)) ? 1 : 0;
    }
    call.out.integer(acknowledged);
    return {};
}

// ---- XPENDING

Result<void> sum_up_pending(Invocation& call) {
    OpenGroup open = TRY(open_group(call.keys, call.words[1], call.words[2]));
    const Ranks all = TRY(open.group.pending());
    call.out.array(4);
    say_value(call.out, all.count);
    if (all.count == 0) {
        call.out.null();
        call.out.null();
        call.out.null_array();
        return {};
    }
    call.out.bulk(TRY(open.stream.ids(all.first(1))).front().text());
    call.out.bulk(TRY(open.stream.ids(all.last(1))).front().text());
    std::vector<std::pair<Bytes, std::uint64_t>> owners;
    for (const Consumer& consumer : TRY(open.group.read_consumers())) {
        if (const std::uint64_t count = TRY(open.group.pending_of(consumer.name)).count) {
            owners.emplace_back(consumer.name, count);
        }
    }
    call.out.array(owners.size());
    for (const auto& [name, count] : owners) {
        say_array(call.out, name, std::to_string(count));
    }
    return {};
}

Result<void> list_pending(Invocation& call) {
    constexpr std::uint64_t kPageMax = 4096;
    RespArguments rest = call.words.subspan(3);
    std::int64_t idle_ms_min = 0;
    if (says(rest[0], "IDLE")) {
        idle_ms_min = TRY(integer_in(rest[1]));
        rest = rest.subspan(2);
    }
    if (rest.size() < 3) {
        return refuse(kSyntaxError);
    }
    const std::uint64_t count = TRY(count_in(rest[2]));
    const IdRange range = TRY(range_in(rest[0], rest[1]));
    StreamGroup group = TRY(open_group(call.keys, call.words[1], call.words[2])).group;
    Ranks left = TRY(rest.size() > 3 ? group.pending_of(rest[3], range) : group.pending(range));
    std::vector<PendingEntry> found;
    // Pages grow, so that a long search for idle entries takes few of them.
    for (std::uint64_t page = std::min(count, kPageMax); left.count > 0 && found.size() < count;
         page = std::min(2 * page, kPageMax)) {
        for (PendingEntry& each : TRY(group.read(left.first(page)))) {
            if (found.size() < count && idle_ms(call.keys, each.delivered_ms) >= idle_ms_min) {
                found.push_back(std::move(each));
            }
        }
        left = left.last(left.count - left.first(page).count);
    }
    call.out.array(found.size());
    for (const PendingEntry& each : found) {
        say_array(call.out, each.id.text(), each.consumer, idle_ms(call.keys, each.delivered_ms),
                  each.deliveries);
    }
    return {};
}

Result<void> xpending(Invocation& call) {
    if (call.words.size() == 3) {
        return sum_up_pending(call);
    }
    if (call.words.size() < 6 || call.words.size() > 9) {
        return refuse(kSyntaxError);
    }
    return list_pending(call);
}

// ---- Claiming

// XCLAIM and XAUTOCLAIM: the options, and the result.
struct Claim {
    ByteView consumer;
    std::int64_t idle_ms_min = 0;
    std::uint64_t delivered_ms = 0;
    std::int64_t deliveries = -1;  // Negative: they are counted.
    bool says_only_ids = false;
    bool is_forced = false;
    EntryId last_id;

    std::vector<StreamEntry> taken;
    std::vector<EntryId> deleted;
};

Result<std::int64_t> integer_for(ByteView word, const std::string& what) {
    const Result<std::int64_t> number = integer_in(word);
    return number ? number : refuse("ERR Invalid " + what);
}

Result<Claim> begin_claim(Invocation& call, const std::string& command) {
    TRY(check_name(call.words[3]));
    return Claim{
        .consumer = call.words[3],
        .idle_ms_min = TRY(integer_for(call.words[4], "min-idle-time argument for " + command)),
        .delivered_ms = call.keys.now_ms()};
}

// An entry that the stream no longer has stops being pending.
Result<void> try_to_take(Workspace& keys, OpenGroup& open, EntryId id, Claim& claim) {
    const std::optional<PendingEntry> before = TRY(open.group.read(id));
    StreamEntry entry = TRY(open.stream.read(id));
    if (before && !entry.stored) {
        claim.deleted.push_back(id);
        return open.group.remove(*before);
    }
    if (before ? idle_ms(keys, before->delivered_ms) < claim.idle_ms_min
               : !claim.is_forced || !entry.stored) {
        return {};
    }
    if (claim.taken.empty()) {
        TRY(open.group.see(keys, open.key, claim.consumer, true));
    }
    claim.taken.push_back(std::move(entry));
    const std::uint64_t counted = (before ? before->deliveries : 1) + (claim.says_only_ids ? 0 : 1);
    return open.group.put(
        {id, Bytes(claim.consumer), claim.delivered_ms,
         claim.deliveries < 0 ? counted : static_cast<std::uint64_t>(claim.deliveries)});
}

void want_all(OpenGroup& open, std::span<const EntryId> ids) {
    for (const EntryId id : ids) {
        open.group.want(id);
        open.stream.want(id);
    }
}

Result<void> say_taken(wire::RespWriter& out, const Claim& claim) {
    if (!claim.says_only_ids) {
        return say_entries(out, claim.taken);
    }
    out.array(claim.taken.size());
    for (const StreamEntry& entry : claim.taken) {
        out.bulk(entry.id.text());
    }
    return {};
}

// A moment that is not between the epoch and now counts as now.
Result<void> read_claim_options(RespArguments words, std::uint64_t now_ms, Claim& claim) {
    for (std::size_t at = 0; at < words.size(); ++at) {
        const bool has_value = at + 1 < words.size();
        if (says(words[at], "FORCE")) {
            claim.is_forced = true;
        } else if (says(words[at], "JUSTID")) {
            claim.says_only_ids = true;
        } else if (has_value && says(words[at], "IDLE")) {
            const auto idle = TRY(integer_for(words[++at], "IDLE option argument for XCLAIM"));
            claim.delivered_ms = std::min(now_ms, now_ms - static_cast<std::uint64_t>(idle));
        } else if (has_value && says(words[at], "TIME")) {
            const auto time = TRY(integer_for(words[++at], "TIME option argument for XCLAIM"));
            claim.delivered_ms = std::min(now_ms, static_cast<std::uint64_t>(time));
        } else if (has_value && says(words[at], "RETRYCOUNT")) {
            claim.deliveries =
                TRY(integer_for(words[++at], "RETRYCOUNT option argument for XCLAIM"));
        } else if (has_value && says(words[at], "LASTID")) {
            claim.last_id = TRY(id_in(words[++at]));
        } else {
            return refuse("ERR Unrecognized XCLAIM option " + in_quotes(words[at]));
        }
    }
    return {};
}

Result<void> xclaim(Invocation& call) {
    OpenGroup open = TRY(open_group(call.keys, call.words[1], call.words[2]));
    Claim claim = TRY(begin_claim(call, "XCLAIM"));
    const RespArguments rest = call.words.subspan(5);
    const auto options = std::ranges::find_if(rest, [](ByteView word) { return !id_in(word); });
    const std::vector<EntryId> ids = TRY(ids_in({rest.begin(), options}));
    TRY(read_claim_options({options, rest.end()}, delivery_ms(call.keys), claim));
    want_all(open, ids);
    if (claim.last_id > open.facts.last_id) {
        open.facts.last_id = claim.last_id;
        TRY(open.group.put(open.facts));
    }
    for (const EntryId id : ids) {
        TRY(try_to_take(call.keys, open, id, claim));
    }
    return say_taken(call.out, claim);
}

Result<void> xautoclaim(Invocation& call) {
    constexpr std::uint64_t kTriedForEach = 10;
    constexpr std::int64_t kCountMax = INT64_MAX / 16;  // As Redis.
    Claim claim = TRY(begin_claim(call, "XAUTOCLAIM"));
    const EntryId start = TRY(start_in(call.words[5]));
    std::uint64_t count = 100;
    for (std::size_t at = 6; at < call.words.size(); ++at) {
        if (says(call.words[at], "JUSTID")) {
            claim.says_only_ids = true;
        } else if (says(call.words[at], "COUNT") && at + 1 < call.words.size()) {
            count = count_in(call.words[++at]).value_or(0);
            if (count == 0 || count > kCountMax) {
                return refuse("ERR COUNT must be > 0");
            }
        } else {
            return refuse(kSyntaxError);
        }
    }
    count = std::min(count, kDeliveredMax);
    OpenGroup open = TRY(open_group(call.keys, call.words[1], call.words[2]));
    const Ranks from_start = TRY(open.group.pending({start}));
    // The one after the last that is tried becomes the cursor.
    const std::vector<EntryId> ids =
        TRY(open.stream.ids(from_start.first((count * kTriedForEach) + 1)));
    const std::size_t tried_max = std::min(ids.size(), count * kTriedForEach);
    std::size_t tried = 0;
    for (; tried < tried_max && claim.taken.size() + claim.deleted.size() < count; ++tried) {
        if (tried % count == 0) {
            want_all(open, std::span(ids).subspan(tried, std::min(count, tried_max - tried)));
        }
        TRY(try_to_take(call.keys, open, ids[tried], claim));
    }
    call.out.array(3);
    call.out.bulk((tried < ids.size() ? ids[tried] : kLowestId).text());
    TRY(say_taken(call.out, claim));
    call.out.array(claim.deleted.size());
    for (const EntryId id : claim.deleted) {
        call.out.bulk(id.text());
    }
    return {};
}

}  // namespace

// clang-format off: a table is read by its columns.
constinit const Family kStreamDeliveryCommands = {
    {"xack", -4, kWrite | kFast, kOneKey, "stream", "5.0.0",
     "Acknowledges entries for a group; returns how many were pending.", xack},
    {"xautoclaim", -6, kWrite | kFast, kOneKey, "stream", "6.2.0",
     "Scans pending entries, and transfers the idle ones to a consumer.", xautoclaim},
    {"xclaim", -6, kWrite | kFast, kOneKey, "stream", "5.0.0",
     "Transfers idle pending entries to a consumer.", xclaim},
    {"xpending", -3, kReadonly, kOneKey, "stream", "5.0.0",
     "Returns the entries that a group has not acknowledged.", xpending},
    {"xreadgroup", -7, kWrite | kBlocking, kKeysAfterStreams, "stream", "5.0.0",
     "Reads new or pending entries as a consumer; can block.", xreadgroup},
};
// clang-format on

}  // namespace distkv::commands
