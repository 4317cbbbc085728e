// An RDB is a header, records, and a checksum. A record is a key, or begins with one of the bytes
// below. A payload of DUMP is a type byte, a value, a version and a checksum.

#include "migrate/rdb/reader.h"

#include "commands/words.h"
#include "crdt/elements.h"
#include "crdt/position.h"
#include "crdt/types/hyperloglog.h"
#include "migrate/rdb/forms.h"
#include "model/hidden.h"
#include "model/shared_settings.h"

namespace distkv::migrate {

using base::limits::kElementBytesMax;

namespace {

constexpr std::uint64_t kSlotSizes = 244;
constexpr std::uint64_t kLibrary = 245;
constexpr std::uint64_t kDataOfModule = 247;
constexpr std::uint64_t kIdleTime = 248;
constexpr std::uint64_t kFrequency = 249;
constexpr std::uint64_t kRemark = 250;
constexpr std::uint64_t kDatabaseSizes = 251;
constexpr std::uint64_t kExpiryMs = 252;
constexpr std::uint64_t kExpirySeconds = 253;
constexpr std::uint64_t kDatabase = 254;
constexpr std::uint64_t kEndOfRdb = 255;

constexpr unsigned kRedisRdbMax = 14;   // Redis 8.8
constexpr unsigned kValkeyRdbMax = 80;  // Valkey 9
constexpr unsigned kFirstWithChecksum = 5;

constexpr std::size_t kImportedPieceBytes = std::size_t{128} << 10;
constexpr std::size_t kBesideElementBytes = 64;
// One node of a stream may repeat its fields in each entry.
constexpr std::size_t kReadyBytesMax = 4 * kRdbStringBytesMax;

Result<void> skip_lengths(RdbInput& in, int count) {
    for (int i = 0; i < count; ++i) {
        static_cast<void>(TRY(in.length()));
    }
    return {};
}

}  // namespace

RdbReader RdbReader::of_dump(Bytes key, std::optional<std::uint64_t> expires_ms) {
    RdbReader reader;
    reader.is_dump_ = true;
    reader.step_ = &RdbReader::read_dump_type;
    reader.piece_ = {.key = std::move(key), .expires_ms = expires_ms};
    return reader;
}

Result<std::optional<model::Change>> RdbReader::next() {
    while (ready_.empty() && step_ != nullptr) {
        ready_bytes_ = 0;
        RdbInput in(buffer_.view());
        if (Done done = (this->*step_)(in); !done) {
            if (done.error().code == Errc::kRetry) {
                return std::nullopt;
            }
            if (is_in_key_) {
                done.error().detail.insert(0, "key " + commands::in_quotes(piece_.key) + ": ");
            }
            return std::unexpected(std::move(done).error());
        }
        const std::size_t taken = buffer_.size() - in.rest().size();
        crc_ = crc64(crc_, buffer_.view().substr(0, taken));
        buffer_.take(taken);
    }
    if (ready_.empty()) {
        return std::nullopt;
    }
    model::Change change = std::move(ready_.front());
    ready_.pop_front();
    return change;
}

Result<void> RdbReader::read_header(RdbInput& in) {
    const ByteView header = TRY(in.take(9));
    is_valkey_ = header.starts_with("VALKEY");
    const auto version = base::to_number<unsigned>(header.substr(is_valkey_ ? 6 : 5));
    if (!version || (!is_valkey_ && !header.starts_with("REDIS"))) {
        return fail(Errc::kCorrupt, "this is no RDB: one begins with REDIS or VALKEY");
    }
    if (*version > (is_valkey_ ? kValkeyRdbMax : kRedisRdbMax)) {
        return fail(Errc::kInvalid,
                    "the RDB has version {}; this program reads up to {} of Redis "
                    "and {} of Valkey",
                    *version, kRedisRdbMax, kValkeyRdbMax);
    }
    has_checksum_ = *version >= kFirstWithChecksum;
    step_ = &RdbReader::read_record;
    return {};
}

Result<void> RdbReader::read_record(RdbInput& in) {
    switch (const std::uint64_t first = TRY(in.big(1))) {
        case kSlotSizes:
            return skip_lengths(in, 3);
        case kDatabaseSizes:
            return skip_lengths(in, 2);
        case kIdleTime:
            return skip_lengths(in, 1);
        case kFrequency:
            static_cast<void>(TRY(in.take(1)));
            return {};
        case kRemark:
            return read_remark(in);
        case kLibrary:
            libraries_.push_back(TRY(in.string()));
            library_bytes_ += libraries_.back().size() + 1;
            return library_bytes_ <= model::kSharedBytesMax
                       ? Done()
                       : fail(Errc::kInvalid, "its functions exceed the 1 MiB that DistKV holds");
        case kDataOfModule:
            return needs_module(TRY(in.length()));
        case kExpiryMs:
            piece_.expires_ms = std::max<std::int64_t>(1, TRY(in.signed_little(8)));
            return {};
        case kExpirySeconds:
            piece_.expires_ms = std::max<std::int64_t>(1, 1000 * TRY(in.signed_little(4)));
            return {};
        case kDatabase:
            database_ = TRY(in.length());
            return {};
        case kEndOfRdb:
            step_ = has_checksum_ ? &RdbReader::read_checksum : nullptr;
            return {};
        default:
            if (first >= 0x80) {
                return fail(Errc::kInvalid, "it has a record of the unknown kind {}", first);
            }
            return begin_key(first, TRY(in.string()));
    }
}

Result<void> RdbReader::read_remark(RdbInput& in) {
    const Bytes name = TRY(in.string());
    const Bytes text = TRY(in.string());
    if (name == "repl-stream-db") {
        selected_ = base::to_number<std::uint64_t>(text).value_or(0);
    }
    return {};
}

Result<void> RdbReader::read_dump_type(RdbInput& in) {
    return begin_key(TRY(in.big(1)), piece_.key);
}

Result<void> RdbReader::read_dump_version(RdbInput& in) {
    static_cast<void>(TRY(in.take(2)));
    step_ = &RdbReader::read_checksum;
    return {};
}

// A server with `rdbchecksum no` writes 0 instead of a checksum.
Result<void> RdbReader::read_checksum(RdbInput& in) {
    const std::uint64_t said = TRY(in.little(8));
    step_ = nullptr;
    has_checksum_ = said != 0;
    return said == crc_ || !has_checksum_ ? Done() : damaged_rdb("its checksum is wrong");
}

Result<void> RdbReader::begin_key(std::uint64_t form, Bytes key) {
    is_in_key_ = true;
    form_ = form;
    list_index_ = 0;
    piece_.key = std::move(key);
    piece_.is_whole = true;
    step_ = &RdbReader::read_value;
    if (piece_.key.size() > base::limits::kKeyBytesMax || model::is_hidden(piece_.key)) {
        return fail(Errc::kInvalid, "its name is reserved, or longer than 64 KiB");
    }
    return {};
}

Result<void> RdbReader::add(model::Change::Element element) {
    if (element.name.size() > kElementBytesMax ||
        element.value->size() > base::limits::kValueBytesMax - kElementBytesMax) {
        return fail(Errc::kInvalid,
                    "DistKV holds members and fields of up to 64 KiB, and values of up to 16 MiB");
    }
    if (piece_bytes_ >= kImportedPieceBytes) {
        end_piece();
    }
    const std::size_t bytes = kBesideElementBytes + element.name.size() + element.value->size();
    piece_bytes_ += bytes;
    ready_bytes_ += bytes;
    piece_.elements.push_back(std::move(element));
    return ready_bytes_ <= kReadyBytesMax
               ? Done()
               : fail(Errc::kInvalid, "one compact string of it unpacks to over 64 MiB");
}

void RdbReader::end_piece() {
    model::Change next{.key = piece_.key, .type = piece_.type, .expires_ms = piece_.expires_ms};
    ready_.push_back(std::exchange(piece_, std::move(next)));
    piece_bytes_ = 0;
}

Result<void> RdbReader::end_key() {
    ready_.push_back(std::exchange(piece_, {}));
    piece_bytes_ = 0;
    is_in_key_ = false;
    step_ = is_dump_ ? &RdbReader::read_dump_version : &RdbReader::read_record;
    return {};
}

// Strings, lists, sets, sorted sets and hashes, in all their forms.

using crdt::Type;

namespace {

struct Form {
    std::uint64_t byte;
    Type type;
    std::optional<Packing> packing = {};  // If it is all in one string. Else a count comes first.
};
constexpr Form kForms[] = {
    {form::kList, Type::kList},
    {form::kListZiplist, Type::kList, Packing::kZiplist},
    {form::kListOfZiplists, Type::kList},
    {form::kListOfListpacks, Type::kList},
    {form::kSet, Type::kAddWinsSet},
    {form::kIntset, Type::kAddWinsSet, Packing::kIntset},
    {form::kSetListpack, Type::kAddWinsSet, Packing::kListpack},
    {form::kTextScores, Type::kSortedSet},
    {form::kBinaryScores, Type::kSortedSet},
    {form::kScoresZiplist, Type::kSortedSet, Packing::kZiplist},
    {form::kScoresListpack, Type::kSortedSet, Packing::kListpack},
    {form::kHash, Type::kMap},
    {form::kValkeyHashWithLifetimes, Type::kMap},
    {form::kHashWithLifetimes, Type::kMap},
    {form::kHashZipmap, Type::kMap, Packing::kZipmap},
    {form::kHashZiplist, Type::kMap, Packing::kZiplist},
    {form::kHashListpack, Type::kMap, Packing::kListpack},
    {form::kHashListpackWithLifetimes, Type::kMap, Packing::kListpack},
    {form::kStream, Type::kStream},
    {form::kStreamWithCounts, Type::kStream},
    {form::kStreamWithServedTimes, Type::kStream},
    {form::kStreamWithProducers, Type::kStream},
    {form::kStreamWithReleased, Type::kStream},
};

double score_of(ByteView text) {
    return base::to_number<double>(text).value_or(std::nan(""));
}

// The lengths 253 to 255 stand for NaN and the two infinities.
Result<double> text_score(RdbInput& in) {
    const std::uint64_t size = TRY(in.big(1));
    return size < 253    ? score_of(TRY(in.take(size)))
           : size == 253 ? std::nan("")
                         : (size == 254 ? HUGE_VAL : -HUGE_VAL);
}

}  // namespace

model::Change change_of_string(Bytes key, Bytes value) {
    const Result<crdt::Sketch> sketch = crdt::Sketch::from_redis_string(value);
    return {.key = std::move(key),
            .type = std::to_underlying(sketch ? Type::kHyperLogLog : Type::kString),
            .is_whole = true,
            .value = sketch ? sketch->encode() : std::move(value)};
}

Result<void> RdbReader::read_value(RdbInput& in) {
    if (form_ == form::kString) {
        Bytes value = TRY(in.string());
        if (value.size() > base::limits::kValueBytesMax) {
            return fail(Errc::kInvalid, "its value is larger than the 16 MiB that DistKV holds");
        }
        const auto expires_ms = piece_.expires_ms;
        piece_ = change_of_string(std::move(piece_.key), std::move(value));
        piece_.expires_ms = expires_ms;
        return end_key();
    }
    if (form_ == form::kModule || form_ == form::kOldModule) {
        return needs_module(TRY(in.length()));
    }
    const Form* const found = std::ranges::find(kForms, form_, &Form::byte);
    if (found == std::end(kForms) || (is_valkey_ && form_ > form::kValkeyHashWithLifetimes)) {
        return fail(Errc::kInvalid, "it has type {} of the RDB format, which DistKV lacks", form_);
    }
    piece_.type = std::to_underlying(found->type);
    if (form_ == form::kHashWithLifetimes || form_ == form::kHashListpackWithLifetimes) {
        first_field_expiry_ms_ = TRY(in.little(8));
    }
    if (found->packing) {
        TRY(read_packed(in, *found->packing));
        return end_key();
    }
    left_ = TRY(in.length());
    const bool has_nodes = form_ == form::kListOfZiplists || form_ == form::kListOfListpacks;
    step_ = found->type == Type::kStream ? &RdbReader::read_stream_node
            : has_nodes                  ? &RdbReader::read_node
                                         : &RdbReader::read_element;
    return {};
}

Result<void> RdbReader::read_element(RdbInput& in) {
    if (left_ == 0) {
        return end_key();
    }
    if (form_ == form::kHashWithLifetimes || form_ == form::kValkeyHashWithLifetimes) {
        return read_expiring_field(in);
    }
    Bytes first = TRY(in.string());
    if (form_ == form::kTextScores || form_ == form::kBinaryScores) {
        const double score = form_ == form::kTextScores ? TRY(text_score(in))
                                                        : std::bit_cast<double>(TRY(in.little(8)));
        TRY(add_score(std::move(first), score));
    } else {
        Bytes second = form_ == form::kHash ? TRY(in.string()) : Bytes();
        TRY(add_item(std::move(first), std::move(second)));
    }
    --left_;
    return {};
}

// Redis puts the expiry before the field, as 1 plus its distance from the earliest expiry in the
// hash, or 0 for none. Valkey puts it behind the value, and has -1 for none.
Result<void> RdbReader::read_expiring_field(RdbInput& in) {
    const std::uint64_t offset_ms = form_ == form::kHashWithLifetimes ? TRY(in.length()) : 0;
    model::Change::Element field{.expires_ms =
                                     offset_ms == 0 ? 0 : first_field_expiry_ms_ + offset_ms - 1};
    field.name = TRY(in.string());
    field.value = TRY(in.string());
    if (form_ == form::kValkeyHashWithLifetimes) {
        const std::uint64_t ms = TRY(in.little(8));
        field.expires_ms = ms == UINT64_MAX ? 0 : ms;
    }
    --left_;
    return add(std::move(field));
}

// A large element of a list is a node of its own, and is not packed.
Result<void> RdbReader::read_node(RdbInput& in) {
    constexpr std::uint64_t kPlainNode = 1;
    if (left_ == 0) {
        return end_key();
    }
    if (form_ == form::kListOfZiplists) {
        TRY(read_packed(in, Packing::kZiplist));
    } else if (TRY(in.length()) == kPlainNode) {
        TRY(add_item(TRY(in.string())));
    } else {
        TRY(read_packed(in, Packing::kListpack));
    }
    --left_;
    return {};
}

Result<void> RdbReader::read_packed(RdbInput& in, Packing packing) {
    std::vector<Bytes> items = TRY(unpack_items(packing, TRY(in.string())));
    const auto type = static_cast<Type>(piece_.type);
    const std::size_t width = form_ == form::kHashListpackWithLifetimes        ? 3
                              : type == Type::kMap || type == Type::kSortedSet ? 2
                                                                               : 1;
    if (items.size() % width != 0) {
        return damaged_rdb("a field or a member lacks its value");
    }
    for (std::size_t i = 0; i < items.size(); i += width) {
        if (width == 3) {
            const auto expires_ms = base::to_number<std::uint64_t>(items[i + 2]);
            TRY(expires_ms ? add({std::move(items[i]), std::move(items[i + 1]), *expires_ms})
                           : damaged_rdb("the expiry of a field is no number"));
            continue;
        }
        Bytes second = width > 1 ? std::move(items[i + 1]) : Bytes();
        TRY(type == Type::kSortedSet ? add_score(std::move(items[i]), score_of(second))
                                     : add_item(std::move(items[i]), std::move(second)));
    }
    return {};
}

// The elements of a list are one run, which is older than any that a node will begin.
Result<void> RdbReader::add_item(Bytes first, Bytes second) {
    if (static_cast<Type>(piece_.type) != Type::kList) {
        return add({std::move(first), std::move(second)});
    }
    const crdt::Position position{{{.index = list_index_++}}};
    return add({crdt::encode_position(position), std::move(first)});
}

Result<void> RdbReader::add_score(Bytes member, double score) {
    if (std::isnan(score)) {
        return damaged_rdb("a score is no number");
    }
    return add({std::move(member), crdt::encode_score(score)});
}

// A stream is its nodes, its head, its groups, and its producers. A group is its pending entries,
// and its consumers, each with the ids that it owns.

namespace parts = commands::stream_parts;

namespace {

constexpr std::uint64_t kEntryIsDeleted = 1;
constexpr std::uint64_t kEntryHasUsualFields = 2;

Result<parts::Id> raw_id(RdbInput& in) {
    const std::uint64_t ms = TRY(in.big(8));
    return parts::Id{ms, TRY(in.big(8))};
}

Result<parts::Id> id_of_lengths(RdbInput& in) {
    const std::uint64_t ms = TRY(in.length());
    return parts::Id{ms, TRY(in.length())};
}

// The items of a node's listpack that are not read yet.
struct NodeItems {
    std::span<const Bytes> rest;

    Result<std::span<const Bytes>> take(std::uint64_t count) {
        if (count > rest.size()) {
            return damaged_rdb("a node of a stream ends too early");
        }
        return std::exchange(rest, rest.subspan(count)).first(count);
    }
    Result<std::uint64_t> number() {
        const auto number = base::to_number<std::int64_t>(TRY(take(1)).front());
        if (!number) {
            return damaged_rdb("a node of a stream lacks a number");
        }
        return static_cast<std::uint64_t>(*number);
    }
};

// An entry is its flags, its distance from the node's id, its words, and a count of its items.
Result<std::optional<parts::Entry>> entry_of_node(NodeItems& items, parts::Id base,
                                                  std::span<const Bytes> usual_fields) {
    const std::uint64_t flags = TRY(items.number());
    parts::Entry entry{base};
    entry.id.ms += TRY(items.number());
    entry.id.sequence += TRY(items.number());
    if ((flags & kEntryHasUsualFields) == 0) {
        const auto words = TRY(items.take(2 * TRY(items.number())));
        entry.words.assign(words.begin(), words.end());
    } else {
        const auto values = TRY(items.take(usual_fields.size()));
        for (std::size_t i = 0; i < values.size() && (flags & kEntryIsDeleted) == 0; ++i) {
            entry.words.push_back(usual_fields[i]);
            entry.words.push_back(values[i]);
        }
    }
    static_cast<void>(TRY(items.take(1)));
    return (flags & kEntryIsDeleted) == 0 ? std::optional(std::move(entry)) : std::nullopt;
}

}  // namespace

// A node begins with two counts, its usual fields, and a zero.
Result<void> RdbReader::read_stream_node(RdbInput& in) {
    if (left_ == 0) {
        return read_stream_head(in);
    }
    const Bytes name = TRY(in.string());
    const std::vector<Bytes> all = TRY(unpack_items(Packing::kListpack, TRY(in.string())));
    RdbInput of_name(name);
    const Result<parts::Id> base = raw_id(of_name);
    if (!base) {
        return damaged_rdb("a node of a stream has no id");
    }
    NodeItems items{all};
    static_cast<void>(TRY(items.take(2)));
    const std::span<const Bytes> usual_fields = TRY(items.take(TRY(items.number())));
    static_cast<void>(TRY(items.take(1)));
    while (!items.rest.empty()) {
        if (std::optional<parts::Entry> entry = TRY(entry_of_node(items, *base, usual_fields))) {
            TRY(add_part(*std::move(entry)));
        }
    }
    --left_;
    return {};
}

Result<void> RdbReader::read_stream_head(RdbInput& in) {
    const std::uint64_t length = TRY(in.length());
    parts::Head head{.last = TRY(id_of_lengths(in))};
    if (form_ >= form::kStreamWithCounts) {
        static_cast<void>(TRY(id_of_lengths(in)));  // Of the first entry.
        head.deleted_max = TRY(id_of_lengths(in));
        head.removed = TRY(in.length()) - length;
    }
    groups_left_ = TRY(in.length());
    step_ = &RdbReader::read_group;
    return add_part(head);
}

Result<void> RdbReader::read_group(RdbInput& in) {
    if (groups_left_ == 0) {
        return read_stream_end(in);
    }
    parts::Group group{.name = TRY(in.string())};
    group.last = TRY(id_of_lengths(in));
    const std::uint64_t read = form_ >= form::kStreamWithCounts ? TRY(in.length()) : UINT64_MAX;
    group.entries_read = read <= INT64_MAX ? std::optional(read) : std::nullopt;
    left_ = TRY(in.length());
    if (left_ > kPendingEntriesMax) {
        return fail(Errc::kInvalid, "a group has over a million pending entries; XACK some");
    }
    --groups_left_;
    group_ = group.name;
    pending_.clear();
    step_ = &RdbReader::read_pending;
    return add_part(group);
}

Result<void> RdbReader::read_pending(RdbInput& in) {
    if (left_ == 0) {
        consumers_left_ = TRY(in.length());
        step_ = &RdbReader::read_consumer;
        return {};
    }
    Unowned entry{.id = TRY(raw_id(in))};
    entry.delivered_ms = TRY(in.little(8));
    entry.deliveries = TRY(in.length());
    if (!pending_.empty() && pending_.back().id >= entry.id) {
        return damaged_rdb("pending entries are out of order");
    }
    pending_.push_back(entry);
    --left_;
    return {};
}

Result<void> RdbReader::read_consumer(RdbInput& in) {
    if (consumers_left_ == 0) {
        const std::uint64_t released = form_ >= form::kStreamWithReleased ? TRY(in.length()) : 0;
        if (released > 0 || !std::ranges::all_of(pending_, &Unowned::is_taken)) {
            return fail(Errc::kInvalid,
                        "it has pending entries without a consumer, as after XNACK; claim them");
        }
        step_ = &RdbReader::read_group;
        return {};
    }
    Bytes name = TRY(in.string());
    parts::Consumer consumer{.group = group_, .name = std::move(name)};
    consumer.seen_ms = TRY(in.little(8));
    static_cast<void>(TRY(in.take(form_ >= form::kStreamWithServedTimes ? 8 : 0)));
    left_ = TRY(in.length());
    --consumers_left_;
    consumer_ = consumer.name;
    step_ = &RdbReader::read_owned;
    return add_part(consumer);
}

Result<void> RdbReader::read_owned(RdbInput& in) {
    if (left_ == 0) {
        step_ = &RdbReader::read_consumer;
        return {};
    }
    const parts::Id id = TRY(raw_id(in));
    const auto found = std::ranges::lower_bound(pending_, id, {}, &Unowned::id);
    if (found == pending_.end() || found->id != id || std::exchange(found->is_taken, true)) {
        return damaged_rdb("a consumer owns an entry that is not pending");
    }
    --left_;
    return add_part(parts::Pending{group_, id, consumer_, found->delivered_ms, found->deliveries});
}

// Two settings, the producers of XADD IDMP, and two counters.
Result<void> RdbReader::read_stream_end(RdbInput& in) {
    for (int i = 0; i < 5 && form_ >= form::kStreamWithProducers; ++i) {
        if (TRY(in.length()) > 0 && i == 2) {
            return fail(Errc::kInvalid, "it remembers ids of XADD IDMP, which DistKV cannot hold");
        }
    }
    return end_key();
}

Result<void> RdbReader::add_part(const parts::Part& part) {
    for (model::Change::Element& element : parts::elements_of(part)) {
        TRY(add(std::move(element)));
    }
    return {};
}

}  // namespace distkv::migrate
