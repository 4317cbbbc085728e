// Strings, lists, sets, sorted sets and hashes, in all their forms.
#include <bit>
#include <cmath>

#include "base/digits.h"
#include "crdt/elements.h"
#include "crdt/position.h"
#include "crdt/types/sketch.h"
#include "migrate/rdb/forms.h"
#include "migrate/rdb/reader.h"

namespace distkv::migrate {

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

// Redis puts the expiry before the field, counts it from 1 at the first, and has 0 for none.
// Valkey puts it behind the value, and has -1 for none.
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

}  // namespace distkv::migrate
