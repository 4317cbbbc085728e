// A stream is its nodes, its head, its groups, and its producers. A group is its pending entries,
// and its consumers, each with the ids that it owns.

#include "base/digits.h"
#include "migrate/rdb/forms.h"
#include "migrate/rdb/reader.h"

namespace distkv::migrate {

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
