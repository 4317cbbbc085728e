// The commands that add, read and trim the entries of a stream.
#include "commands/families.h"
#include "commands/streams/group.h"
#include "commands/streams/words.h"
#include "consistency/need.h"

namespace distkv::commands {

using wire::RespArguments;
using namespace flag;

namespace {

// ---- Adding and trimming

// With `~`, Redis removes only whole nodes of its tree. These are its default bounds on a node.
constexpr std::uint64_t kRedisNodeEntriesMax = 100;
constexpr std::uint64_t kRedisNodeBytesMax = 4096;
// One command trims no more than this, as in Redis. Each removal repeats the key in the log.
constexpr std::uint64_t kTrimmedMax = 10'000;
constexpr std::uint64_t kTrimmedKeyBytesMax = std::uint64_t{1} << 20;

struct Trimming {
    std::optional<std::uint64_t> length_max;
    std::optional<EntryId> id_min;
    bool is_rough = false;
    std::optional<std::uint64_t> limit;  // 0: none.
    std::optional<References> references;

    [[nodiscard]] bool is_asked() const { return length_max || id_min; }
};

Result<std::uint64_t> not_negative_in(ByteView word, const std::string& option) {
    const std::int64_t number = TRY(integer_in(word));
    if (number < 0) {
        return refuse("ERR The " + option + " argument must be >= 0.");
    }
    return static_cast<std::uint64_t>(number);
}

// Takes one option off the front of the words. Returns false if none is there.
Result<bool> take_trim_option(RespArguments& words, Trimming& trimming) {
    if (const auto named = references_in(words[0]); named && !trimming.references) {
        trimming.references = named;
        words = words.subspan(1);
        return true;
    }
    if (words.size() < 2) {
        return false;
    }
    if (says(words[0], "LIMIT")) {
        trimming.limit = TRY(not_negative_in(words[1], "LIMIT"));
        words = words.subspan(2);
        return true;
    }
    if (!says(words[0], "MAXLEN") && !says(words[0], "MINID")) {
        return false;
    }
    if (trimming.is_asked()) {
        return refuse(
            "ERR syntax error, MAXLEN and MINID options at the same time are not compatible");
    }
    const std::size_t at = words.size() > 2 && (words[1] == "~" || words[1] == "=") ? 2 : 1;
    trimming.is_rough = words[1] == "~";
    if (says(words[0], "MAXLEN")) {
        trimming.length_max = TRY(not_negative_in(words[at], "MAXLEN"));
    } else {
        trimming.id_min = TRY(id_in(words[at]));
    }
    words = words.subspan(at + 1);
    return true;
}

Result<void> check_options(const Workspace& keys, const Trimming& trimming, bool is_needed) {
    if (trimming.references > References::kKeep && !keys.rules().has_one_order) {
        return consistency::needs_primary("trimming with DELREF or ACKED");
    }
    if (trimming.limit.value_or(0) > 0 && !trimming.is_asked()) {
        return refuse(
            "ERR syntax error, LIMIT cannot be used without specifying a trimming strategy");
    }
    if (is_needed && !trimming.is_asked()) {
        return refuse("ERR syntax error, XTRIM must be called with a trimming strategy");
    }
    if (trimming.limit && !trimming.is_rough) {
        return refuse("ERR syntax error, LIMIT cannot be used without the special ~ option");
    }
    return {};
}

// Returns how many entries like the oldest would share a node in Redis. That stores the names of
// fields once, and adds a few bytes to each value, to each entry and to the node.
Result<std::uint64_t> entries_of_redis_node(XStream& stream, Ranks all) {
    const Bytes oldest = TRY(stream.read(all.first(1))).front().stored.value_or("");
    const std::vector<ByteView> words = TRY(fields_and_values_in(oldest));
    std::uint64_t bytes = 8;
    for (std::size_t value = 1; value < words.size(); value += 2) {
        bytes += words[value].size() + (words[value].size() < 64 ? 2 : 4);
    }
    return std::clamp<std::uint64_t>((kRedisNodeBytesMax - 16) / bytes, 1, kRedisNodeEntriesMax);
}

Result<Ranks> entries_to_trim(XStream& stream, ByteView key, const Trimming& trimming) {
    const Ranks all = TRY(stream.entries());
    std::uint64_t count = 0;
    if (trimming.length_max) {
        count = all.count - std::min(all.count, *trimming.length_max);
    } else if (trimming.id_min > kLowestId) {
        count = TRY(stream.entries({.last = trimming.id_min->previous()})).count;
    }
    if (!trimming.is_rough) {
        return all.first(count);
    }
    count = std::min({count, kTrimmedMax, trimming.limit > 0U ? *trimming.limit : kTrimmedMax});
    // With DELREF or ACKED, Redis goes entry by entry.
    if (count > 0 && count < all.count && trimming.references <= References::kKeep) {
        count -= count % TRY(entries_of_redis_node(stream, all));
    }
    return all.first(count).first(kTrimmedKeyBytesMax / (key.size() + 1));
}

// Has the pending entries with these ids loaded together.
Result<void> load_pending(Workspace& keys, std::span<StreamGroup> groups,
                          std::span<const EntryId> ids) {
    TRY(keys.count_walked(ids.size() * groups.size()));
    for (StreamGroup& group : groups) {
        std::ranges::for_each(ids, [&group](EntryId id) { group.want(id); });
    }
    return keys.check_unspoiled();
}

// Returns up to `count` of the oldest entries that no group needs. Entries that are pending are
// passed over, and later ones below `id_min` are taken instead.
Result<std::vector<EntryId>> oldest_acknowledged(Workspace& keys, XStream& stream,
                                                 std::span<StreamGroup> groups, std::uint64_t count,
                                                 std::optional<EntryId> id_min) {
    EntryId last = id_min ? id_min->previous() : kHighestId;
    for (StreamGroup& group : groups) {
        last = std::min(last, TRY(group.facts()).value_or(GroupFacts{}).last_id);
    }
    std::vector<EntryId> found;
    Ranks left = TRY(stream.entries({.last = last}));
    // Pages grow, so that a long search among pending entries takes few of them.
    for (std::uint64_t page = count; left.count > 0 && found.size() < count; page *= 2) {
        const std::vector<EntryId> ids = TRY(stream.ids(left.first(page)));
        TRY(load_pending(keys, groups, ids));
        for (const EntryId id : ids) {
            bool stays = found.size() == count;
            for (StreamGroup& group : groups) {
                stays = stays || TRY(group.read(id)).has_value();
            }
            if (!stays) {
                found.push_back(id);
            }
        }
        left = left.last(left.count - ids.size());
    }
    return found;
}

Result<std::int64_t> trim(Invocation& call, XStream& stream, const Trimming& trimming) {
    const Ranks surplus = TRY(entries_to_trim(stream, call.words[1], trimming));
    std::vector<StreamGroup> groups;
    if (trimming.references > References::kKeep) {
        groups = TRY(StreamGroup::read_all(stream));
    }
    const std::vector<EntryId> ids =
        TRY(trimming.references == References::kAwait
                ? oldest_acknowledged(call.keys, stream, groups, surplus.count, trimming.id_min)
                : stream.ids(surplus));
    if (ids.empty()) {
        return 0;
    }
    // Removing costs far more than loading, so it begins only when all of them are in memory.
    for (const EntryId id : ids) {
        stream.want(id);
    }
    TRY(load_pending(call.keys, groups, ids));
    StreamFacts facts = TRY(stream.facts());
    facts.removed += ids.size();
    TRY(stream.put(facts));
    for (const EntryId id : ids) {
        static_cast<void>(TRY(stream.remove(id)));
        for (StreamGroup& group : groups) {
            static_cast<void>(TRY(group.acknowledge(id)));
        }
    }
    call.keys.notify('t', "xtrim", call.words[1]);
    return std::ssize(ids);
}

// The id as XADD is given it: "*", "5-*" or "5-1".
struct WantedId {
    std::optional<std::uint64_t> ms;
    std::optional<std::uint64_t> sequence;
};

Result<WantedId> wanted_id_in(ByteView word) {
    if (word == "*") {
        return WantedId{};
    }
    if (word.ends_with("-*")) {
        return WantedId{.ms = TRY(id_in(Bytes(word.substr(0, word.size() - 1)) + "0")).ms};
    }
    const EntryId id = TRY(id_in(word));
    return WantedId{id.ms, id.sequence};
}

Result<EntryId> id_after(EntryId last, const WantedId& wanted, std::uint64_t now_ms) {
    if (last == kHighestId) {
        return refuse(
            "ERR The stream has exhausted the last possible ID, unable to add more items");
    }
    if (!wanted.ms) {
        return std::max(EntryId{.ms = now_ms}, last.next());
    }
    const EntryId id{*wanted.ms,
                     wanted.sequence.value_or(wanted.ms == last.ms ? last.sequence + 1 : 0)};
    if (id <= last) {
        return refuse(
            "ERR The ID specified in XADD is equal or smaller than the target stream top item");
    }
    return id;
}

// In an active keyspace no two regions may choose the same id. So the id is made from the write's
// dot: its milliseconds, and then the rest of its stamp combined with its region.
Result<EntryId> id_of_dot(const model::Dot& dot, const WantedId& wanted) {
    constexpr std::uint64_t kStampsOfMilli = std::uint64_t{1000} << Hlc::kCounterBits;
    if (wanted.ms) {
        return consistency::needs_primary("XADD with an id other than *");
    }
    return EntryId{
        dot.hlc.word / kStampsOfMilli,
        (dot.hlc.word % kStampsOfMilli * (model::kRegionIdMax + 1)) + dot.origin.region.value};
}

Result<void> xadd(Invocation& call) {
    RespArguments rest = call.words.subspan(2);
    Trimming trimming;
    bool may_create = true;
    while (!rest.empty()) {
        if (says(rest[0], "NOMKSTREAM")) {
            may_create = false;
            rest = rest.subspan(1);
        } else if (!TRY(take_trim_option(rest, trimming))) {
            break;
        }
    }
    const WantedId wanted = rest.empty() ? WantedId{} : TRY(wanted_id_in(rest[0]));
    TRY(check_options(call.keys, trimming, false));
    if (rest.size() < 3 || rest.size() % 2 == 0) {
        return wrong_arity(call.words[0]);
    }
    if (wanted.ms == 0U && wanted.sequence == 0U) {
        return refuse("ERR The ID specified in XADD must be greater than 0-0");
    }
    XStream stream = TRY(XStream::open_to_change(call.keys, call.words[1]));
    if (!stream.exists() && !may_create) {
        call.out.null();
        return {};
    }
    const bool has_one_order = call.keys.rules().has_one_order;
    const EntryId id = has_one_order
                           ? TRY(id_after(TRY(stream.facts()).last_id, wanted, call.keys.now_ms()))
                           : TRY(id_of_dot(call.keys.writer().dot, wanted));
    // The new id needs no lookup, which would be a tenth of XADD's cost, unless an earlier stream
    // under this key was deleted: only that can have left a cell above the last id.
    const crdt::KeyState& core = TRY(call.keys.open(call.words[1]))->core;
    const bool is_fresh = !wanted.ms && stream.exists() && core.group(crdt::Tag::kHeader).empty() &&
                          !crdt::has_debris(core);
    TRY(stream.add(id, rest.subspan(1), !has_one_order || is_fresh));
    call.keys.notify('t', "xadd", call.words[1]);
    if (trimming.is_asked()) {
        static_cast<void>(TRY(trim(call, stream, trimming)));
    }
    call.out.bulk(id.text());
    return {};
}

Result<void> xtrim(Invocation& call) {
    Trimming trimming;
    for (RespArguments rest = call.words.subspan(2); !rest.empty();) {
        if (!TRY(take_trim_option(rest, trimming))) {
            return refuse(kSyntaxError);
        }
    }
    TRY(check_options(call.keys, trimming, true));
    XStream stream = TRY(XStream::open_to_change(call.keys, call.words[1]));
    call.out.integer(TRY(trim(call, stream, trimming)));
    return {};
}

// ---- XSETID

struct IdSetting {
    EntryId last_id;
    EntryId deleted_id_max;  // kLowestId leaves it unchanged.
    std::optional<std::uint64_t> added;
};

Result<IdSetting> id_setting_in(RespArguments words) {
    IdSetting setting{.last_id = TRY(id_in(words[2]))};
    for (std::size_t at = 3; at < words.size(); at += 2) {
        const bool has_value = at + 1 < words.size();
        if (has_value && says(words[at], "ENTRIESADDED")) {
            const std::int64_t added = TRY(integer_in(words[at + 1]));
            if (added < 0) {
                return refuse("ERR entries_added must be positive");
            }
            setting.added = static_cast<std::uint64_t>(added);
        } else if (has_value && says(words[at], "MAXDELETEDID")) {
            setting.deleted_id_max = TRY(id_in(words[at + 1]));
            if (setting.last_id < setting.deleted_id_max) {
                return refuse(
                    "ERR The ID specified in XSETID is smaller than the provided "
                    "max_deleted_entry_id");
            }
        } else {
            return refuse(kSyntaxError);
        }
    }
    return setting;
}

Result<void> xsetid(Invocation& call) {
    const IdSetting setting = TRY(id_setting_in(call.words));
    XStream stream = TRY(XStream::open_to_change(call.keys, call.words[1]));
    if (!stream.exists()) {
        return refuse(kNoSuchStream);
    }
    StreamFacts facts = TRY(stream.facts());
    // A fill, whose clock stands at 0, skips this check. It may replay a command that Redis 7.0
    // accepted, which lacks the check.
    if (setting.last_id < facts.deleted_id_max && call.keys.now_ms() > 0) {
        return refuse(
            "ERR The ID specified in XSETID is smaller than current max_deleted_entry_id");
    }
    const std::uint64_t length = TRY(stream.entries()).count;
    if (TRY(stream.entries_after(setting.last_id)).count > 0) {
        return refuse("ERR The ID specified in XSETID is smaller than the target stream top item");
    }
    if (setting.added.value_or(length) < length) {
        return refuse(
            "ERR The entries_added specified in XSETID is smaller than the target stream length");
    }
    facts.last_id = setting.last_id;
    facts.removed = setting.added ? *setting.added - length : facts.removed;
    if (setting.deleted_id_max != kLowestId) {
        facts.deleted_id_max = setting.deleted_id_max;
    }
    TRY(stream.put(facts));
    call.keys.notify('t', "xsetid", call.words[1]);
    call.out.simple("OK");
    return {};
}

// ---- Reading

Result<void> xlen(Invocation& call) {
    XStream stream = TRY(XStream::open(call.keys, call.words[1]));
    call.out.integer(static_cast<std::int64_t>(TRY(stream.entries()).count));
    return {};
}

template <bool kBackwards>
Result<void> xrange(Invocation& call) {
    const RespArguments words = call.words;
    const IdRange range = TRY(range_in(words[kBackwards ? 3 : 2], words[kBackwards ? 2 : 3]));
    std::uint64_t count = UINT64_MAX;
    for (std::size_t at = 4; at < words.size(); at += 2) {
        if (!says(words[at], "COUNT") || at + 1 == words.size()) {
            return refuse(kSyntaxError);
        }
        count = TRY(count_in(words[at + 1]));
    }
    XStream stream = TRY(XStream::open(call.keys, words[1]));
    if (stream.exists() && count == 0) {
        call.out.null_array();
        return {};
    }
    const Ranks ranks = TRY(stream.entries(range));
    std::vector<StreamEntry> entries =
        TRY(stream.read(kBackwards ? ranks.last(count) : ranks.first(count)));
    if (kBackwards) {
        std::ranges::reverse(entries);
    }
    return say_entries(call.out, entries);
}

// Returns the id after which XREAD reads. "+" asks for the last entry, or else for the next one.
Result<EntryId> id_seen_by_reader(XStream& stream, ByteView word) {
    if (word == "+") {
        const std::vector<EntryId> last = TRY(stream.ids(TRY(stream.entries()).last(1)));
        if (!last.empty()) {
            return last.front().previous();
        }
    }
    return word == "$" || word == "+" ? TRY(stream.facts()).last_id : id_in(word);
}

Result<void> xread(Invocation& call) {
    const StreamReading reading = TRY(reading_in(call.words));
    std::vector<ReadFromStream> found;
    std::vector<Bytes> again(call.words.begin(), call.words.end() - std::ssize(reading.ids));
    for (std::size_t i = 0; i < reading.keys.size(); ++i) {
        if (TRY(waits_on(call, reading.keys[i], crdt::Type::kStream))) {
            again.emplace_back(reading.ids[i]);
            continue;
        }
        XStream stream = TRY(XStream::open(call.keys, reading.keys[i]));
        if (reading.ids[i] == ">") {
            return refuse(
                "ERR The > ID can be specified only when calling XREADGROUP using the GROUP "
                "<group> <consumer> option.");
        }
        const EntryId seen = TRY(id_seen_by_reader(stream, reading.ids[i]));
        again.push_back(seen.text());
        const Ranks later = TRY(stream.entries_after(seen));
        if (later.count > 0) {
            found.push_back({reading.keys[i], TRY(stream.read(later.first(reading.count)))});
        }
    }
    if (found.empty() && reading.wait) {
        call.wait = {.timeout_ms = reading.wait->timeout_ms, .words = std::move(again)};
    }
    return say_streams(call.out, found);
}

}  // namespace

// clang-format off: a table is read by its columns.
constinit const Family kStreamCommands = {
    {"xadd", -5, kWrite | kDenyOom | kFast, kOneKey, "stream", "5.0.0",
     "Appends an entry to a stream; returns its id.", xadd},
    {"xlen", 2, kReadonly | kFast, kOneKey, "stream", "5.0.0",
     "Counts the entries of a stream.", xlen},
    {"xrange", -4, kReadonly, kOneKey, "stream", "5.0.0",
     "Returns the entries between two ids.", xrange<false>},
    {"xread", -4, kReadonly | kBlocking, kKeysAfterStreams, "stream", "5.0.0",
     "Returns the entries of streams after given ids; can block.", xread},
    {"xrevrange", -4, kReadonly, kOneKey, "stream", "5.0.0",
     "Returns the entries between two ids, the latest first.", xrange<true>},
    {"xsetid", -3, kWrite | kDenyOom | kFast, kOneKey, "stream", "5.0.0",
     "Sets the last id of a stream.", xsetid},
    {"xtrim", -4, kWrite, kOneKey, "stream", "5.0.0",
     "Removes the oldest entries of a stream; returns how many.", xtrim},
};
// clang-format on

}  // namespace distkv::commands
