#include "commands/streams/stream.h"

#include "commands/streams/events.h"
#include "commands/streams/fields.h"
#include "commands/words.h"

namespace distkv::commands {

namespace {

constexpr std::size_t kIdBytes = 16;
constexpr const char* kFacts = "m";
constexpr const char* kEntry = "x";

}  // namespace

// ---- Bytes

bool are_facts_of_events(ByteView element, ByteView stored) {
    return element == kFacts &&
           from_stream_value<StreamFacts>(stored).value_or(StreamFacts{}).start;
}

std::string EntryId::text() const {
    return fmt::format("{}-{}", ms, sequence);
}

Bytes EntryId::bytes() const {
    return base::to_bytes(*this);
}

std::unexpected<Error> damaged_stream() {
    return refuse("ERR the stream is corrupt, or was written by a newer version");
}

std::unexpected<Error> events_are_archived(const Archived& archived) {
    return refuse(
        "ARCHIVED this needs archived events; `distkv stream recall` brings back those up to "
        "version {}",
        archived.version);
}

Result<EntryId> id_at_end_of(ByteView element) {
    const auto id = base::from_bytes<EntryId>(
        element.substr(element.size() - std::min(element.size(), kIdBytes)));
    return id ? id : damaged_stream();
}

Result<std::vector<ByteView>> fields_and_values_in(ByteView stored) {
    return from_stream_value<std::vector<ByteView>>(stored, kFieldsAndValues);
}

// ---- The stream

Result<XStream> XStream::open(Workspace& keys, ByteView key) {
    return XStream(TRY(Collection::open(keys, key, crdt::Type::kStream)));
}

Result<XStream> XStream::open_to_change(Workspace& keys, ByteView key) {
    XStream stream = TRY(open(keys, key));
    if (TRY(stream.has_events())) {
        return std::unexpected(keeps_its_events());
    }
    return stream;
}

// The prefix begins with a letter, so it has a byte below 0xff that can be incremented.
Result<Ranks> XStream::ranks_of(ByteView prefix) {
    Bytes after(prefix.substr(0, prefix.find_last_not_of('\xff') + 1));
    after.back() = static_cast<char>(after.back() + 1);
    const std::uint64_t from = TRY(all_.rank(prefix));
    return Ranks{from, TRY(all_.rank(after)) - from};
}

Result<Ranks> XStream::ranks_of(const Bytes& prefix, IdRange range) {
    if (range.first > range.last) {
        return Ranks{};
    }
    const std::uint64_t from = TRY(all_.rank(prefix + range.first.bytes()));
    return Ranks{from, TRY(all_.rank(prefix + range.last.bytes() + '\0')) - from};
}

Result<StreamFacts> XStream::facts() {
    StreamFacts facts;
    if (!exists()) {
        return facts;
    }
    if (const model::MaybeBytes stored = TRY(all_.get(kFacts))) {
        facts = TRY(from_stream_value<StreamFacts>(*stored));
    }
    for (const Item& last : TRY(all_.elements(all_.size() - 1, 1))) {
        if (last.element >= kEntry) {
            facts.last_id = std::max(facts.last_id, TRY(id_at_end_of(last.element)));
        }
    }
    return facts;
}

Result<void> XStream::put(const StreamFacts& facts) {
    static_cast<void>(TRY(all_.put(kFacts, to_stream_value(facts))));
    return {};
}

Result<bool> XStream::has_events() {
    const model::MaybeBytes stored = TRY(all_.get(kFacts));
    return stored && are_facts_of_events(kFacts, *stored);
}

Result<Ranks> XStream::entries() {
    const std::uint64_t from = TRY(all_.rank(kEntry));
    return Ranks{from, all_.size() - from};
}

Result<Ranks> XStream::entries(IdRange range) {
    return ranks_of(kEntry, range);
}

Result<Ranks> XStream::entries_after(EntryId id) {
    const std::uint64_t from = TRY(all_.rank(kEntry + id.bytes() + '\0'));
    if (from == TRY(entries()).from) {
        const Archived archived = TRY(facts()).start.value_or(StreamStart{}).archived;
        if (id.ms < archived.version) {
            return events_are_archived(archived);
        }
    }
    return Ranks{from, all_.size() - from};
}

Result<std::vector<EntryId>> XStream::ids(Ranks ranks) {
    std::vector<EntryId> found;
    for (const Item& item : TRY(all_.elements(ranks.from, ranks.count))) {
        found.push_back(TRY(id_at_end_of(item.element)));
    }
    return found;
}

Result<std::vector<StreamEntry>> XStream::read(Ranks ranks) {
    std::vector<StreamEntry> found;
    for (Item& item : TRY(all_.items(ranks.from, ranks.count))) {
        found.push_back({TRY(id_at_end_of(item.element)), std::move(item.value)});
    }
    return found;
}

Result<StreamEntry> XStream::read(EntryId id) {
    return StreamEntry{id, TRY(all_.get(kEntry + id.bytes()))};
}

void XStream::want(EntryId id) {
    all_.want(kEntry + id.bytes());
}

Result<void> XStream::add(EntryId id, wire::RespArguments fields_and_values, bool is_fresh) {
    const Bytes value = to_stream_value(fields_and_values, kFieldsAndValues);
    if (is_fresh) {
        return all_.put_fresh(kEntry + id.bytes(), value);
    }
    static_cast<void>(TRY(all_.put(kEntry + id.bytes(), value)));
    return {};
}

Result<bool> XStream::remove(EntryId id) {
    return all_.remove(kEntry + id.bytes());
}

}  // namespace distkv::commands
