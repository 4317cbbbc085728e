#include "commands/streams/group.h"

#include "commands/streams/fields.h"
#include "commands/words.h"

namespace distkv::commands {

namespace {

constexpr char kConsumer = 'c';
constexpr char kGroup = 'g';
constexpr char kOwned = 'o';
constexpr char kPending = 'p';

// Two names and an id must fit into one element.
constexpr std::size_t kNameOfReaderBytesMax = base::limits::kElementBytesMax / 4;

}  // namespace

std::uint64_t delivery_ms(const Workspace& keys) {
    return keys.now_ms() > 0 ? keys.now_ms() : keys.writer().dot.hlc.micros() / 1000;
}

std::int64_t idle_ms(const Workspace& keys, std::uint64_t since_ms) {
    return static_cast<std::int64_t>(keys.now_ms() - std::min(keys.now_ms(), since_ms));
}

Result<void> check_name(ByteView name) {
    if (name.size() > kNameOfReaderBytesMax) {
        return refuse("ERR the name of a group or a consumer has at most " +
                      std::to_string(kNameOfReaderBytesMax) + " bytes");
    }
    return {};
}

// ---- How far a group has read

Result<StreamHistory> StreamHistory::of(XStream& stream) {
    const Ranks entries = TRY(stream.entries());
    const std::vector<EntryId> first = TRY(stream.ids(entries.first(1)));
    return StreamHistory{.facts = TRY(stream.facts()),
                         .length = entries.count,
                         .first_id = first.empty() ? kLowestId : first.front()};
}

bool StreamHistory::has_gap_from(EntryId id) const {
    return length > 0 && facts.deleted_id_max >= std::max(first_id, id);
}

// The count is known only at the two ends of the stream.
std::optional<std::uint64_t> StreamHistory::added_up_to(EntryId id) const {
    if (added() == 0 || id == facts.last_id || (length == 0 && id < facts.last_id)) {
        return added();
    }
    if (id > first_id || has_gap_from(first_id)) {
        return std::nullopt;
    }
    return facts.removed + (id == first_id ? 1 : 0);
}

void StreamHistory::advance(GroupFacts& group, EntryId id) const {
    group.entries_read =
        group.entries_read && !has_gap_from(id) ? *group.entries_read + 1 : added_up_to(id);
    group.last_id = id;
}

// ENTRIESREAD and XSETID can claim that a group has read more entries than were ever added. Such a
// count says nothing.
std::optional<std::uint64_t> StreamHistory::lag_of(const GroupFacts& group) const {
    const bool has_counted =
        group.entries_read && *group.entries_read <= added() && !has_gap_from(group.last_id);
    const auto read = has_counted ? group.entries_read : added_up_to(group.last_id);
    return read ? std::optional(added() - *read) : std::nullopt;
}

// ---- The group

StreamGroup::StreamGroup(XStream stream, ByteView name) : stream_(stream), name_(name) {}

Bytes with_length(ByteView name) {
    base::Encoder out;
    out.bytes(name);
    return std::move(out).take();
}

Bytes StreamGroup::prefix(char kind) const {
    return kind + with_length(name_);
}

Bytes StreamGroup::prefix_of_owner(ByteView consumer) const {
    return prefix(kOwned) + with_length(consumer);
}

Result<Ranks> StreamGroup::all_in(XStream& stream) {
    return stream.ranks_of(Bytes{kGroup});
}

Result<std::vector<StreamGroup>> StreamGroup::read_all(XStream& stream) {
    const Ranks ranks = TRY(all_in(stream));
    std::vector<StreamGroup> groups;
    for (const Item& item : TRY(stream.all().items(ranks.from, ranks.count))) {
        groups.emplace_back(stream, ByteView(item.element).substr(1));
    }
    return groups;
}

Result<std::optional<GroupFacts>> StreamGroup::facts() {
    const model::MaybeBytes stored = TRY(stream_.all().get(kGroup + name_));
    if (!stored) {
        return std::nullopt;
    }
    return TRY(from_stream_value<GroupFacts>(*stored));
}

Result<void> StreamGroup::put(const GroupFacts& facts) {
    static_cast<void>(TRY(stream_.all().put(kGroup + name_, to_stream_value(facts))));
    return {};
}

Result<bool> StreamGroup::remove() {
    for (const char kind : {kConsumer, kOwned, kPending}) {
        const Ranks ranks = TRY(stream_.ranks_of(prefix(kind)));
        for (const Item& item : TRY(stream_.all().elements(ranks.from, ranks.count))) {
            static_cast<void>(TRY(stream_.all().remove(item.element)));
        }
    }
    return stream_.all().remove(kGroup + name_);
}

// ---- Consumers

Result<Ranks> StreamGroup::consumers() {
    return stream_.ranks_of(prefix(kConsumer));
}

Result<std::vector<Consumer>> StreamGroup::read_consumers() {
    const Ranks ranks = TRY(consumers());
    const std::size_t prefix_bytes = prefix(kConsumer).size();
    std::vector<Consumer> found;
    for (const Item& item : TRY(stream_.all().items(ranks.from, ranks.count))) {
        const auto times = TRY(from_stream_value<ConsumerTimes>(item.value));
        found.push_back({item.element.substr(prefix_bytes), times});
    }
    return found;
}

Result<bool> StreamGroup::has_consumer(ByteView consumer) {
    return TRY(stream_.all().get(prefix(kConsumer).append(consumer))).has_value();
}

Result<void> StreamGroup::see(Workspace& keys, ByteView key, ByteView consumer, bool has_taken) {
    const Bytes element = prefix(kConsumer).append(consumer);
    ConsumerTimes times{.seen_ms = delivery_ms(keys), .served_ms = delivery_ms(keys)};
    if (!has_taken && keys.feature_level() >= model::kFeatureLevel2) {
        const model::MaybeBytes stored = TRY(stream_.all().get(element));
        times.served_ms = stored ? TRY(from_stream_value<ConsumerTimes>(*stored)).served_ms : 0;
    }
    if (TRY(stream_.all().put(element, to_stream_value(times)))) {
        keys.notify('t', "xgroup-createconsumer", key);
    }
    return {};
}

Result<std::uint64_t> StreamGroup::remove_consumer(ByteView consumer) {
    const std::vector<EntryId> ids = TRY(stream_.ids(TRY(pending_of(consumer))));
    for (const EntryId id : ids) {
        TRY(remove({.id = id, .consumer = Bytes(consumer)}));
    }
    static_cast<void>(TRY(stream_.all().remove(prefix(kConsumer).append(consumer))));
    return ids.size();
}

// ---- Pending entries

Result<Ranks> StreamGroup::pending(IdRange range) {
    return stream_.ranks_of(prefix(kPending), range);
}

Result<Ranks> StreamGroup::pending_of(ByteView consumer, IdRange range) {
    return stream_.ranks_of(prefix_of_owner(consumer), range);
}

Result<std::vector<PendingEntry>> StreamGroup::read(Ranks pending) {
    const std::vector<EntryId> ids = TRY(stream_.ids(pending));
    for (const EntryId id : ids) {
        want(id);
    }
    std::vector<PendingEntry> found;
    for (const EntryId id : ids) {
        std::optional<PendingEntry> entry = TRY(read(id));
        if (!entry) {
            return damaged_stream();
        }
        found.push_back(*std::move(entry));
    }
    return found;
}

Result<std::optional<PendingEntry>> StreamGroup::read(EntryId id) {
    const model::MaybeBytes stored = TRY(stream_.all().get(prefix(kPending) + id.bytes()));
    if (!stored) {
        return std::nullopt;
    }
    PendingEntry entry = TRY(from_stream_value<PendingEntry>(*stored));
    entry.id = id;
    return entry;
}

void StreamGroup::want(EntryId id) {
    stream_.all().want(prefix(kPending) + id.bytes());
}

Result<void> StreamGroup::put(const PendingEntry& entry) {
    Collection& all = stream_.all();
    const Bytes id = entry.id.bytes();
    const std::optional<PendingEntry> before = TRY(read(entry.id));
    if (before && before->consumer != entry.consumer) {
        static_cast<void>(TRY(all.remove(prefix_of_owner(before->consumer) + id)));
    }
    if (!before || before->consumer != entry.consumer) {
        static_cast<void>(
            TRY(all.put(prefix_of_owner(entry.consumer) + id, to_stream_value(std::monostate()))));
    }
    static_cast<void>(TRY(all.put(prefix(kPending) + id, to_stream_value(entry))));
    return {};
}

Result<void> StreamGroup::remove(const PendingEntry& entry) {
    for (const Bytes& front : {prefix(kPending), prefix_of_owner(entry.consumer)}) {
        static_cast<void>(TRY(stream_.all().remove(front + entry.id.bytes())));
    }
    return {};
}

Result<bool> StreamGroup::acknowledge(EntryId id) {
    const std::optional<PendingEntry> entry = TRY(read(id));
    if (entry) {
        TRY(remove(*entry));
    }
    return entry.has_value();
}

Result<bool> StreamGroup::needs(EntryId id) {
    const std::optional<GroupFacts> known = TRY(facts());
    return known && (id > known->last_id || TRY(read(id)).has_value());
}

}  // namespace distkv::commands
