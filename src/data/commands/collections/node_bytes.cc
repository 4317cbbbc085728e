#include "commands/collections/node_bytes.h"

namespace distkv::commands {

namespace {

constexpr std::uint8_t kNodeVersion = 1;
constexpr std::size_t kUsualEntriesMax = 64;

// These two functions read and write varints in place. A ZADD passes over about 140 entries, which
// takes far longer with base::Decoder.
char* put_number(std::uint64_t number, char* at) {
    for (; number >= base::kVarintHasMore; number >>= 7U) {
        *at++ = static_cast<char>(number | base::kVarintHasMore);
    }
    *at = static_cast<char>(number);
    return at + 1;
}

// The string's terminating zero ends any varint, so this never reads past it.
std::uint64_t take_number(const char*& at, bool& is_padded) {
    const auto next = [&at] { return std::uint64_t{static_cast<std::uint8_t>(*at++)}; };
    std::uint64_t number = next();
    for (std::uint64_t byte = number, weight = 1; byte >= base::kVarintHasMore;) {
        byte = next();
        is_padded = is_padded || byte == 0;
        weight *= base::kVarintHasMore;
        number += (byte - 1) * weight;  // The 1 cancels the previous byte's continuation bit.
    }
    return number;
}

std::unexpected<Error> malformed_node() {
    return fail(Errc::kCorrupt, "a node of an index has a malformed entry");
}

}  // namespace

Result<NodeBytes> NodeBytes::of(Bytes encoded) {
    base::Decoder in(encoded);
    static_cast<void>(TRY(in.version(kNodeVersion)));
    const std::uint8_t height = TRY(in.fixed<std::uint8_t>());
    NodeBytes node(height);
    node.last_number = TRY(in.varint());
    node.extents_.reserve(std::min(encoded.size() / 2, kUsualEntriesMax));
    const char* const begin = encoded.c_str();
    const char* const end = begin + encoded.size();
    const char* at = in.rest().data();
    bool is_padded = false;  // begin_of() relies on varints having their shortest form.
    while (at < end) {
        const std::uint64_t key_bytes = take_number(at, is_padded);
        if (at > end || key_bytes > static_cast<std::uint64_t>(end - at)) {
            return malformed_node();
        }
        EntryExtent extent{static_cast<std::uint32_t>(at - begin),
                           static_cast<std::uint32_t>(key_bytes)};
        at += key_bytes;
        if (height > 0) {
            take_number(at, is_padded);
            if (at >= end) {
                return malformed_node();
            }
            extent.count = take_number(at, is_padded);
        }
        node.extents_.push_back(extent);
    }
    if (at != end || is_padded) {
        return malformed_node();
    }
    node.bytes_ = std::move(encoded);
    return node;
}

Bytes NodeBytes::name_of(crdt::Type type, std::uint64_t number) {
    Bytes name(base::varint_bytes(number) + 1, static_cast<char>(type));
    put_number(number, name.data());
    return name;
}

Bytes NodeBytes::take() && {
    char* const head = resize_before(0, {begin_of(0), 2 + base::varint_bytes(last_number)});
    head[0] = kNodeVersion;
    head[1] = static_cast<char>(height_);
    put_number(last_number, head + 2);
    return std::move(bytes_);
}

std::size_t NodeBytes::begin_of(std::size_t at) const {
    return at == size() ? bytes_.size()
                        : extents_[at].key_at - base::varint_bytes(extents_[at].key_bytes);
}

std::uint64_t NodeBytes::child(std::size_t at) const {
    CHECK(height_ > 0);
    const char* behind_key = bytes_.c_str() + extents_[at].key_at + extents_[at].key_bytes;
    bool is_padded = false;
    return take_number(behind_key, is_padded);
}

std::uint64_t NodeBytes::count_before(std::size_t at) const {
    std::uint64_t sum = 0;
    for (const EntryExtent& extent : std::span(extents_).first(at)) {
        sum += extent.count;
    }
    return sum;
}

std::size_t NodeBytes::search(ByteView sought) const {
    const auto key_of = [this](const EntryExtent& extent) { return sort_key(extent); };
    if (height_ == 0 || empty()) {
        return std::ranges::lower_bound(extents_, sought, {}, key_of) - extents_.begin();
    }
    const auto later = std::span(extents_).subspan(1);
    return std::ranges::upper_bound(later, sought, {}, key_of) - later.begin();
}

// Resizes the bytes that precede that entry, and returns a pointer to them for rewriting.
char* NodeBytes::resize_before(std::size_t at, Resize bytes) {
    const std::size_t begin = begin_of(at) - bytes.from;
    if (bytes.to != bytes.from) {
        bytes_.replace(begin, bytes.from, bytes.to, '\0');
        for (EntryExtent& later : std::span(extents_).subspan(at)) {
            later.key_at += static_cast<std::uint32_t>(bytes.to - bytes.from);
        }
    }
    return bytes_.data() + begin;
}

void NodeBytes::insert(std::size_t at, const Entry& entry) {
    using base::varint_bytes;
    const auto& [key, child, count] = entry;
    const std::size_t behind = height_ > 0 ? varint_bytes(child) + varint_bytes(count) : 0;
    char* const key_at = put_number(
        key.size(), resize_before(at, {.to = varint_bytes(key.size()) + key.size() + behind}));
    key.copy(key_at, key.size());
    if (height_ > 0) {
        put_number(count, put_number(child, key_at + key.size()));
    }
    extents_.insert(extents_.begin() + static_cast<std::ptrdiff_t>(at),
                    {static_cast<std::uint32_t>(key_at - bytes_.data()),
                     static_cast<std::uint32_t>(key.size()), count});
}

void NodeBytes::erase(std::size_t at) {
    resize_before(at + 1, {.from = begin_of(at + 1) - begin_of(at)});
    extents_.erase(extents_.begin() + static_cast<std::ptrdiff_t>(at));
}

void NodeBytes::set_count(std::size_t at, std::uint64_t count) {
    CHECK(height_ > 0);
    const std::size_t before = base::varint_bytes(std::exchange(extents_[at].count, count));
    put_number(count, resize_before(at + 1, {before, base::varint_bytes(count)}));
}

NodeBytes NodeBytes::split_off(std::size_t from) {
    const std::size_t begin = begin_of(from);
    NodeBytes right(height_);
    right.bytes_ = bytes_.substr(begin);
    right.extents_.assign(extents_.begin() + static_cast<std::ptrdiff_t>(from), extents_.end());
    for (EntryExtent& extent : right.extents_) {
        extent.key_at -= static_cast<std::uint32_t>(begin);
    }
    bytes_.erase(begin);
    extents_.resize(from);
    return right;
}

}  // namespace distkv::commands
