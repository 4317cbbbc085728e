#include "commands/xstream.h"

#include "base/limits.h"
#include "commands/words.h"

namespace distkv::commands {

using base::Bytes;
using base::ByteView;
using base::Result;

namespace {

constexpr std::uint8_t kVersion = 1;
constexpr std::size_t kIdBytes = 16;
constexpr const char* kFacts = "m";
constexpr const char* kEntry = "x";

EntryId id_from(base::Decoder& in, bool& is_sound) {
    const Result<std::uint64_t> ms = in.fixed<std::uint64_t>();
    const Result<std::uint64_t> sequence = in.fixed<std::uint64_t>();
    is_sound = is_sound && ms && sequence;
    return {std::byteswap(ms.value_or(0)), std::byteswap(sequence.value_or(0))};
}

}  // namespace

// ---- Bytes

std::string EntryId::text() const {
    return std::to_string(ms) + "-" + std::to_string(sequence);
}

Bytes EntryId::bytes() const {
    base::Encoder out;
    out.fixed(std::byteswap(ms));
    out.fixed(std::byteswap(sequence));
    return std::move(out).take();
}

std::unexpected<base::Error> damaged_stream() {
    return refuse("ERR the stream is damaged, or was written by a later version");
}

base::Encoder begin_stream_value() {
    base::Encoder out;
    out.fixed(kVersion);
    return out;
}

template <class T>
T StreamValue::checked(Result<T> read) {
    is_sound_ = is_sound_ && read;
    return read.value_or(T{});
}

StreamValue::StreamValue(ByteView stored) : in_(stored) {
    checked(in_.version(kVersion));
}

std::uint64_t StreamValue::number() {
    return checked(in_.varint());
}

ByteView StreamValue::bytes() {
    return checked(in_.bytes(base::limits::kValueBytesMax));
}

EntryId StreamValue::id() {
    return id_from(in_, is_sound_);
}

Result<void> StreamValue::finish() const {
    return is_sound_ && in_.rest().empty() ? Result<void>() : damaged_stream();
}

Result<EntryId> id_at_end_of(ByteView element) {
    bool is_sound = true;
    base::Decoder in(element.substr(element.size() - std::min(element.size(), kIdBytes)));
    const EntryId id = id_from(in, is_sound);
    return is_sound ? Result<EntryId>(id) : damaged_stream();
}

Result<std::vector<ByteView>> fields_and_values_in(ByteView stored) {
    StreamValue in(stored);
    std::vector<ByteView> words;
    while (in.has_more() && words.size() < base::limits::kRespArgumentsMax) {
        words.push_back(in.bytes());
        words.push_back(in.bytes());
    }
    TRY(in.finish());
    return words;
}

// ---- The stream

Result<XStream> XStream::open(Workspace& keys, ByteView key) {
    return XStream(TRY(Collection::open(keys, key, crdt::Type::kStream)));
}

// A prefix begins with a letter, so one of its bytes can be raised.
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
        StreamValue in(*stored);
        facts = {.last_id = in.id(), .deleted_id_max = in.id(), .removed = in.number()};
        TRY(in.finish());
    }
    for (const Item& last : TRY(all_.elements(all_.size() - 1, 1))) {
        if (last.element >= kEntry) {
            facts.last_id = std::max(facts.last_id, TRY(id_at_end_of(last.element)));
        }
    }
    return facts;
}

Result<void> XStream::put(const StreamFacts& facts) {
    base::Encoder out = begin_stream_value();
    out.raw(facts.last_id.bytes());
    out.raw(facts.deleted_id_max.bytes());
    out.varint(facts.removed);
    static_cast<void>(TRY(all_.put(kFacts, out.view())));
    return {};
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

Result<void> XStream::add(EntryId id, wire::RespArguments fields_and_values) {
    base::Encoder out = begin_stream_value();
    for (const ByteView word : fields_and_values) {
        out.bytes(word);
    }
    static_cast<void>(TRY(all_.put(kEntry + id.bytes(), out.view())));
    return {};
}

Result<bool> XStream::remove(EntryId id) {
    return all_.remove(kEntry + id.bytes());
}

}  // namespace distkv::commands
