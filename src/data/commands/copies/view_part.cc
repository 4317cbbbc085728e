#include "commands/copies/view_part.h"

#include "commands/collections/collection.h"
#include "commands/families.h"
#include "commands/keys/whole_value.h"
#include "lua/reducer.h"
#include "model/hidden.h"

namespace distkv::commands {

using model::MaybeBytes;

constexpr base::BytesUpTo kViewBytes{base::limits::kRequestBytesMax};

void fields(auto& f, base::Like<ViewBatch> auto& batch) {
    for (auto* const text : {&batch.from, &batch.until, &batch.reducer, &batch.sha, &batch.code}) {
        kViewBytes(f, *text);
    }
    f(batch.is_text);
    f.list(batch.steps, base::kUnbounded, "step", [](auto& f, auto& step) {
        kViewBytes(f, step.key);
        f(step.version);
        f.list(step.fields, base::kUnbounded, "field", kViewBytes);
        f.list(step.targets, lua::kTargetsMax, "target", kViewBytes);
        f.maybe(step.term, "has a term", base::BytesUpTo{kTermBytesMax});
    });
}

void fields(auto& f, base::Like<ViewPart> auto& part) {
    kViewBytes(f, part.cursor);
    f.list(part.entries, base::kUnbounded, "entry", kViewBytes);
}

namespace {

constexpr ByteView kReadViewRow = "readview";
constexpr ByteView kViewHasAdvanced = "1";
constexpr char kNumberTerm = 1;  // Eight bytes of score_prefix() follow.
constexpr char kTextTerm = 2;    // The text follows, with 0xff after each zero, and then two zeros.
constexpr ByteView kEndOfTerm{"\0\0", 2};

Bytes view_cursor_key(ByteView name) {
    return model::hidden_key(model::Hidden::kCursor, name);
}

Result<Collection> open_all(Workspace& keys, ByteView name, crdt::Type type) {
    return Collection::open(keys, view_cursor_key("{" + Bytes(name) + "}all"), type);
}

Result<void> index_keys(Workspace& keys, ByteView name, const ViewBatch& batch) {
    Collection entries = TRY(open_all(keys, name, crdt::Type::kSortedSet));
    for (const ViewBatch::Step& step : batch.steps) {
        const MaybeBytes last = TRY(string_of(keys, step.key));
        if (last == step.term) {
            continue;
        }
        // Errors are checked after the loop, so that all rows on the disk load together.
        if (last) {
            static_cast<void>(entries.remove(sort_key_of_term(*last, batch.is_text) + step.key));
        }
        if (step.term) {
            static_cast<void>(
                entries.put_score(sort_key_of_term(*step.term, batch.is_text) + step.key, 0));
        }
        static_cast<void>(step.term ? keys.act(step.key, model::Set{.value = *step.term})
                                    : keys.act(step.key, model::Remove{}));
    }
    return keys.check_unspoiled();
}

Result<void> reduce_key(Workspace& keys, const ViewBatch& batch, ByteView key,
                        std::span<const lua::Event> events) {
    const lua::Script reducer{.sha = batch.sha, .code = batch.code, .function = batch.reducer};
    Bytes state = TRY(string_of(keys, key)).value_or("");
    while (!events.empty()) {
        lua::Reduced reduced = TRY(lua::reduce(keys.source().interpreter(), reducer, state, events,
                                               keys.spent_by_scripts()));
        events = events.subspan(reduced.events);
        state = std::move(reduced.state);
    }
    static_cast<void>(TRY(keys.act(key, model::Set{.value = std::move(state)})));
    return {};
}

// The reducer runs only once all rows are in memory.
Result<void> reduce_keys(Workspace& keys, ByteView name, const ViewBatch& batch) {
    Collection versions = TRY(open_all(keys, name, crdt::Type::kMap));
    for (const ViewBatch::Step& step : batch.steps) {
        versions.want(step.key);
    }
    std::map<ByteView, std::uint64_t> reached;  // The scan and the journal may both bring an event.
    std::map<ByteView, std::vector<lua::Event>> events;
    for (const ViewBatch::Step& step : batch.steps) {
        const auto had = base::to_number<std::uint64_t>(TRY(versions.get(step.key)).value_or(""));
        const std::uint64_t last = reached.contains(step.key) ? reached[step.key] : had.value_or(0);
        if (step.version <= last && !MUTANT(view_forgets_the_versions)) {
            continue;
        }
        reached[step.key] = step.version;
        for (const Bytes& target : step.targets) {
            lua::Event event{step.version, {step.fields.begin(), step.fields.end()}};
            event.fields.insert(event.fields.end(), {"stream", step.key, "key", target});
            events[target].push_back(std::move(event));
        }
    }
    for (const auto& [stream, version] : reached) {
        static_cast<void>(versions.put(stream, std::to_string(version)));
    }
    TRY(keys.check_unspoiled());
    for (const auto& [key, its] : events) {
        TRY(reduce_key(keys, batch, key, its));
    }
    return {};
}

// The words are: the row, a count, that many keys, the batch. The first key is the cursor.
Result<void> run_advance_view(Invocation& call) {
    Workspace& keys = call.keys;
    const ViewBatch batch = TRY(base::from_bytes<ViewBatch>(call.words.back()));
    const ByteView cursor = call.words[2];
    if (TRY(string_of(keys, cursor)).value_or("") != batch.from) {
        return {};
    }
    if (!batch.steps.empty()) {
        TRY((batch.reducer.empty() ? index_keys : reduce_keys)(keys, model::name_in(cursor),
                                                               batch));
    }
    static_cast<void>(TRY(keys.act(cursor, model::Set{.value = batch.until})));
    call.out.encoded(kViewHasAdvanced);
    return {};
}

// The words are: the row, the name, from, until, count.
Result<void> run_read_view(Invocation& call) {
    const ByteView name = call.words[1];
    ViewPart part{TRY(string_of(call.keys, view_cursor_key(name))).value_or("")};
    if (const std::uint64_t count = TRY(integer_in(call.words[4])); count > 0) {
        Collection entries = TRY(open_all(call.keys, name, crdt::Type::kSortedSet));
        const std::uint64_t from = TRY(entries.rank(score_prefix(0).append(call.words[2])));
        const std::uint64_t until = TRY(entries.rank(score_prefix(0).append(call.words[3])));
        for (Item& item :
             TRY(entries.elements(from, std::min(count, until - std::min(from, until))))) {
            part.entries.push_back(std::move(item.element));
        }
    }
    call.out.encoded(base::to_bytes(part));
    return {};
}

constexpr unsigned kOfAView = flag::kNoScript | flag::kHidden | flag::kInternal;
}  // namespace

// clang-format off: a table is read by its columns.
constinit const Family kViewCommands = {
    {kAdvanceViewRow, -4, flag::kWrite | flag::kAnyKeys | kOfAView,
     KeyWords{.find = keys_counted_by_first}, "copy", "-", "Moves a view on.", run_advance_view},
    {kReadViewRow, 5, flag::kReadonly | kOfAView, kOneKey, "copy", "-",
     "Reads the cursor of a view, and entries of an index.", run_read_view},
};
// clang-format on

std::size_t ViewBatch::Step::bytes() const {
    std::size_t all = key.size() + (term ? term->size() : 0);
    for (const auto* const words : {&fields, &targets}) {
        for (const Bytes& word : *words) {
            all += word.size();
        }
    }
    return all;
}

model::Op advance_view(ByteView name, const ViewBatch& batch) {
    std::vector<Bytes> words{Bytes(kAdvanceViewRow), {}, view_cursor_key(name)};
    for (const ViewBatch::Step& step : batch.steps) {
        const auto changed = batch.reducer.empty() ? std::span(&step.key, 1) : step.targets;
        words.insert(words.end(), changed.begin(), changed.end());
    }
    words[1] = std::to_string(words.size() - 2);
    words.push_back(base::to_bytes(batch));
    return {Bytes(name), model::Call{.words = model::CallWords::of(words),
                                     .writes = true,
                                     .needs_room = !batch.steps.empty(),
                                     .is_wide = true}};
}

Result<bool> has_advanced(const model::OpReply& reply) {
    return TRY(bytes_in(reply)) == kViewHasAdvanced;
}

Bytes sort_key_of_term(ByteView term, bool is_text) {
    if (const auto number = base::to_number<double>(term);
        !is_text && number && std::isfinite(*number)) {
        return kNumberTerm + score_prefix(*number);
    }
    Bytes sort_key(1, kTextTerm);
    for (const char each : term) {
        sort_key.append(1, each).append(each == 0 ? 1 : 0, '\xff');
    }
    return sort_key.append(kEndOfTerm);
}

IndexedKey indexed_key_in(ByteView entry) {
    if (entry.starts_with(kNumberTerm)) {
        return {Bytes(entry.substr(9)), fmt::format("{}", score_of_prefix(entry.substr(1)))};
    }
    IndexedKey found;
    std::size_t at = 1;
    for (; !entry.substr(at).starts_with(kEndOfTerm); at += entry[at] == 0 ? 2 : 1) {
        found.term += entry[at];
    }
    found.key = entry.substr(at + kEndOfTerm.size());
    return found;
}

model::Op read_view_part(ByteView name, const EntryRange& range) {
    return {Bytes(name), model::Call{.words = {kReadViewRow, name, range.from, range.until,
                                               std::to_string(range.count)}}};
}

Result<ViewPart> view_part_in(const model::OpReply& reply) {
    return base::from_bytes<ViewPart>(TRY(bytes_in(reply)));
}

}  // namespace distkv::commands
