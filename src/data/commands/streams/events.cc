#include "commands/streams/events.h"

#include "commands/families.h"
#include "commands/streams/event_stream.h"

namespace distkv::commands {

using wire::RespArguments;

void fields(auto& f, base::Like<Fold> auto& fold) {
    f(fold.until, fold.version_max, fold.version, fold.at, fold.events);
    f.bytes(fold.state, lua::kStateBytesMax);
}

namespace {

constexpr ByteView kFoldRow = "estate";
constexpr ByteView kSaveRow = "esave";

constexpr std::uint64_t kEventsAtOnce = 1000;
constexpr std::size_t kEventNameBytesMax = 256;  // For an id and a type.
constexpr std::size_t kEventDataBytesMax = std::size_t{64} << 10;
static_assert(kEventsAtOnce * 2 * kEventDataBytesMax < base::limits::kBytesReadMax);

constexpr auto kStateText = [](auto& f, auto& text) { f.rest(text); };

// ---- EAPPEND

// Returns nullopt for ANY.
Result<std::optional<std::uint64_t>> expected_version_in(ByteView word) {
    if (says(word, "ANY")) {
        return std::nullopt;
    }
    const std::int64_t version = integer_in(word).value_or(-1);
    if (version < 0) {
        return refuse(
            "ERR {} is no version; give the stream's last one, 0 for a new stream, or ANY",
            in_quotes(word));
    }
    return static_cast<std::uint64_t>(version);
}

Result<void> check_events(RespArguments words) {
    if (words.size() % 3 != 0 || words.size() > 3 * kEventsAtOnce) {
        return refuse("ERR EAPPEND takes 1 to {} events, each as: id type data", kEventsAtOnce);
    }
    std::set<ByteView> ids;
    for (std::size_t i = 0; i < words.size(); i += 3) {
        if (words[i].empty() || words[i + 1].empty() ||
            std::max(words[i].size(), words[i + 1].size()) > kEventNameBytesMax ||
            words[i + 2].size() > kEventDataBytesMax) {
            return refuse(
                "ERR event {} does not fit: an id and a type have 1 to {} "
                "bytes, and data at most {}",
                (i / 3) + 1, kEventNameBytesMax, kEventDataBytesMax);
        }
        if (!ids.insert(words[i]).second) {
            return refuse("ERR two events have the id {}; give each its own", in_quotes(words[i]));
        }
    }
    return {};
}

// If these events were appended before, returns the version of the last one.
Result<std::optional<std::uint64_t>> version_of_repeat(XStream& stream, RespArguments words) {
    std::vector<std::uint64_t> versions;  // 0: the id is new.
    std::vector<Bytes> prints;
    for (std::size_t i = 0; i < words.size(); i += 3) {
        const model::MaybeBytes stored = TRY(stream.all().get(kEventId + Bytes(words[i])));
        KnownId id = stored ? TRY(from_stream_value<KnownId>(*stored)) : KnownId{};
        versions.push_back(id.version);
        prints.push_back(std::move(id.print));
        if (stored) {
            stream.want({versions.back(), 0});
        }
    }
    const auto known = std::ranges::find_if(versions, [](auto version) { return version > 0; });
    if (known == versions.end() || MUTANT(events_forget_their_ids)) {
        return std::nullopt;
    }
    const auto mismatch = [&](std::size_t i, ByteView how) {
        return refuse(
            "MISMATCH the id {} is that of version {}, {}; repeat an append "
            "as it was, or use new ids",
            in_quotes(words[3 * i]), versions[i], how);
    };
    for (std::size_t i = 0; i < versions.size(); ++i) {
        if (versions[i] == 0 || versions[i] != versions[0] + i) {
            return mismatch(known - versions.begin(), "which came with other events");
        }
        if (prints[i].empty()) {
            const StreamEntry entry = TRY(stream.read(EntryId{versions[i], 0}));
            const StoredEvent event = TRY(entry.stored ? event_in(entry) : damaged_stream());
            prints[i] = print_of_event(event.type(), event.data());
        }
        if (prints[i] != print_of_event(words[(3 * i) + 1], words[(3 * i) + 2])) {
            return mismatch(i, "which has another type or other data");
        }
    }
    return versions.back();
}

// A repeat is recognised before the version is compared, because its own first run has made the
// expected version stale.
Result<void> eappend(Invocation& call) {
    const std::optional<std::uint64_t> expected = TRY(expected_version_in(call.words[2]));
    const RespArguments words = call.words.subspan(3);
    TRY(check_events(words));
    EventStream events = TRY(EventStream::open(call.keys, call.words[1]));
    XStream& stream = events.stream;
    for (std::size_t i = 0; i < words.size(); i += 3) {
        stream.all().want(kEventId + Bytes(words[i]));
    }
    if (const auto repeated = TRY(version_of_repeat(stream, words))) {
        call.out.integer(static_cast<std::int64_t>(*repeated));
        return {};
    }
    std::uint64_t version = events.version();
    if (expected.value_or(version) != version) {
        return refuse(
            "WRONGVERSION the stream is at version {}, not {}; read it again, and decide anew",
            version, *expected);
    }
    if (!stream.exists()) {
        TRY(stream.put(events.facts));
    }
    const std::string stamp = to_string(call.keys.writer().dot.hlc);
    for (std::size_t i = 0; i < words.size(); i += 3) {
        const ByteView entry[] = {"id",   words[i],     "type", words[i + 1],
                                  "data", words[i + 2], "time", stamp};
        TRY(stream.add({++version, 0}, entry));
        static_cast<void>(
            TRY(stream.all().put(kEventId + Bytes(words[i]), to_stream_value(KnownId{version}))));
    }
    call.keys.notify('t', "eappend", call.words[1]);
    call.out.integer(static_cast<std::int64_t>(version));
    return {};
}

// ---- EREAD

Result<void> eread(Invocation& call) {
    const RespArguments words = call.words;
    const bool has_count = words.size() == 5 && says(words[3], "COUNT");
    const std::int64_t first = integer_in(words[2]).value_or(0);
    const std::int64_t count = has_count ? integer_in(words[4]).value_or(-1) : 100;
    if ((words.size() > 3 && !has_count) || first < 1 || count < 0 ||
        std::cmp_greater(count, kEventsAtOnce)) {
        return refuse(
            "ERR use EREAD key version [COUNT n], with a version from 1 and an n from 0 to {}",
            kEventsAtOnce);
    }
    EventStream events = TRY(EventStream::open(call.keys, words[1]));
    const std::vector<StreamEntry> entries = TRY(events.page(first, count));
    call.out.map(2);
    call.out.bulk("events");
    call.out.array(entries.size());
    for (const StreamEntry& entry : entries) {
        const StoredEvent event = TRY(event_in(entry));
        call.out.map(1 + (event.fields.size() / 2));
        say_values(call.out, "version", event.version);
        for (const ByteView word : event.fields) {
            call.out.bulk(word);
        }
    }
    say_values(call.out, "version", events.version());
    return {};
}

// ---- Folding. The words of both rows are: name key function sha fold; ESTATE adds the code.

Bytes states_of_any_code(RespArguments words) {
    return kSavedState + Bytes(words[2]) + ' ';
}

Bytes states_of_this_code(RespArguments words) {
    return states_of_any_code(words).append(words[3]);
}

Result<void> skip_to_saved_state(XStream& stream, const Bytes& prefix, Fold& fold) {
    const Ranks last =
        TRY(stream.ranks_of(prefix, {.last = {fold.until.word, UINT64_MAX}})).last(1);
    for (const EntryId place : TRY(stream.ids(last))) {
        if (place.sequence > fold.version) {
            const model::MaybeBytes stored = TRY(stream.all().get(prefix + place.bytes()));
            fold.state = TRY(from_stream_value<Bytes>(stored.value_or(""), kStateText));
            fold.version = place.sequence;
            fold.at = {place.ms};
        }
    }
    return {};
}

Result<void> fold_events(Invocation& call, EventStream& events, Fold& fold) {
    const std::vector<StreamEntry> entries = TRY(events.page(
        fold.version + 1, std::min(fold.version_max - fold.version,
                                   kEventsBetweenStates - (fold.version % kEventsBetweenStates))));
    std::vector<lua::Event> slice;
    std::vector<Hlc> stamps;
    for (const StreamEntry& entry : entries) {
        StoredEvent event = TRY(event_in(entry));
        if (event.version != fold.version + slice.size() + 1) {
            return damaged_stream();
        }
        if (event.at > fold.until) {
            fold.version_max = event.version - 1;
            break;
        }
        stamps.push_back(event.at);
        slice.push_back({event.version, std::move(event.fields)});
    }
    if (slice.empty()) {
        return fold.is_done() ? Result<void>() : damaged_stream();
    }
    const lua::Script reducer{
        .sha = call.words[3], .code = call.words[5], .function = call.words[2]};
    lua::Reduced reduced = TRY(lua::reduce(call.keys.source().interpreter(), reducer, fold.state,
                                           slice, call.keys.spent_by_scripts()));
    fold.events = reduced.events;
    fold.version += reduced.events;
    fold.at = stamps[reduced.events - 1];
    fold.state = std::move(reduced.state);
    return {};
}

Result<void> run_fold_slice(Invocation& call) {
    Fold fold = TRY(base::from_bytes<Fold>(call.words[4]));
    EventStream events = TRY(EventStream::open(call.keys, call.words[1]));
    const StreamStart& start = *events.facts.start;
    if (fold.until < start.at) {
        return refuse(
            "ERR the events up to version {} were deleted at {}; ask for a "
            "later moment",
            start.version, to_string(start.at));
    }
    if (fold.state.empty() || !TRY(events.has_last_event_of(fold))) {
        fold = {.until = fold.until, .version_max = events.version(), .version = start.version};
    }
    fold.events = 0;
    fold.version_max = std::min(fold.version_max, events.version());
    TRY(skip_to_saved_state(events.stream, states_of_this_code(call.words), fold));
    if (!fold.is_done()) {
        TRY(fold_events(call, events, fold));
    }
    call.out.encoded(base::to_bytes(fold));
    return {};
}

// Saves a state, and removes old ones of the same reducer that other code has computed. New code
// saves as many states as the old code did, so all old ones go in time.
Result<void> run_save_state(Invocation& call) {
    const Fold fold = TRY(base::from_bytes<Fold>(call.words[4]));
    EventStream events = TRY(EventStream::open(call.keys, call.words[1]));
    if (!TRY(events.has_last_event_of(fold))) {
        return refuse("ERR the stream no longer has the events of this state");
    }
    Collection& all = events.stream.all();
    const Bytes prefix = states_of_this_code(call.words);
    const Ranks saved = TRY(events.stream.ranks_of(states_of_any_code(call.words)));
    std::set<Bytes> outdated;
    for (const Ranks end : {saved.first(1), saved.last(1)}) {
        for (Item& item : TRY(all.elements(end.from, end.count))) {
            if (!item.element.starts_with(prefix)) {
                outdated.insert(std::move(item.element));
            }
        }
    }
    static_cast<void>(TRY(all.put(prefix + EntryId{fold.at.word, fold.version}.bytes(),
                                  to_stream_value(fold.state, kStateText))));
    for (const Bytes& element : outdated) {
        static_cast<void>(TRY(all.remove(element)));
    }
    return {};
}

}  // namespace

// For clients, a row of resp/command_table.cc replaces that of ESTATE.
// clang-format off: a table is read by its columns.
constinit const Family kEventCommands = {
    {"eappend", -6, flag::kWrite | flag::kDenyOom | flag::kFast, kOneKey, "stream", "-",
     "Appends events once, if their stream is at a version; returns the new one.", eappend},
    {"eread", -3, flag::kReadonly, kOneKey, "stream", "-",
     "Returns events from a version on, and the version of their stream.", eread},
    {kFoldRow, 6, flag::kReadonly | flag::kNoScript | flag::kInternal, kOneKey, "stream", "-",
     "Folds a slice of an event stream.", run_fold_slice},
    {kSaveRow, 5, flag::kWrite | flag::kDenyOom | flag::kNoScript | flag::kInternal, kOneKey,
     "stream", "-", "Saves a state in an event stream.", run_save_state},
};
// clang-format on

Result<bool> is_event_stream(Workspace& keys, ByteView key) {
    if (TRY(keys.type_of(key)) != crdt::Type::kStream) {
        return false;
    }
    return TRY(XStream::open(keys, key)).has_events();
}

Error keeps_its_events() {
    return {Errc::kInvalid,
            "WRONGTYPE an event stream keeps its events and its version; only EAPPEND adds to it, "
            "and only DEL empties it"};
}

Result<bool> delete_events(Workspace& keys, ByteView key) {
    XStream stream = TRY(XStream::open(keys, key));
    if (stream.all().size() == 1) {
        return false;
    }
    const EntryId last = TRY(stream.facts()).last_id;
    const StreamStart start{.version = last.ms, .at = keys.next_writer().dot.hlc};
    TRY(stream.put({}));  // Without its start it is an ordinary stream, which can be removed.
    static_cast<void>(TRY(keys.act(key, model::Remove{})));
    stream = TRY(XStream::open(keys, key));
    TRY(stream.put({.last_id = last, .removed = last.ms, .start = start}));
    keys.notify('g', "del", key);
    return true;
}

bool changes_events(const crdt::Effect& effect) {
    const auto& [field, cell] = effect;
    return field.tag == crdt::Tag::kStreamPart && cell.kind == crdt::Kind::kValue &&
           (field.element.starts_with(kEventId) || are_facts_of_events(field.element, cell.value));
}

bool is_of_saved_state(const crdt::Effect& effect) {
    return effect.field.tag == crdt::Tag::kStreamPart &&
           effect.field.element.starts_with(kSavedState);
}

model::Op fold_slice(ByteView key, const lua::Script& reducer, const Fold& fold) {
    const Bytes encoded = base::to_bytes(fold);
    const ByteView words[] = {kFoldRow, key, reducer.function, reducer.sha, encoded, reducer.code};
    return call_of(words, flag::kReadonly, kOneKey, wire::RespVersion::k2);
}

Result<Fold> fold_in(const model::OpReply& reply) {
    return base::from_bytes<Fold>(TRY(bytes_in(reply)));
}

model::Op save_state(ByteView key, const lua::Script& reducer, const Fold& fold) {
    const Bytes encoded = base::to_bytes(fold);
    const ByteView words[] = {kSaveRow, key, reducer.function, reducer.sha, encoded};
    return call_of(words, flag::kWrite | flag::kDenyOom, kOneKey, wire::RespVersion::k2);
}

}  // namespace distkv::commands
