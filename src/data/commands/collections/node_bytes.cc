#include "commands/collections/node_bytes.h"

#include <algorithm>
#include <span>
#include <utility>

#include "base/check.h"
#include "base/limits.h"

namespace distkv::commands {

using base::ByteView;

namespace {

constexpr std::uint8_t kNodeVersion = 1;
constexpr std::size_t kUsualEntriesMax = 64;

}  // namespace

base::Result<NodeBytes> NodeBytes::of(base::Bytes encoded) {
    base::Decoder in(encoded);
    static_cast<void>(TRY(in.version(kNodeVersion)));
    NodeBytes node(TRY(in.fixed<std::uint8_t>()));
    node.last_number = TRY(in.varint());
    node.places_.reserve(std::min(encoded.size() / 2, kUsualEntriesMax));
    while (!in.rest().empty()) {
        const ByteView key = TRY(in.bytes(base::limits::kValueBytesMax));
        Place place{static_cast<std::uint32_t>(key.data() - encoded.data()),
                    static_cast<std::uint32_t>(key.size())};
        if (node.height_ > 0) {
            static_cast<void>(TRY(in.varint()));
            place.count = TRY(in.varint());
        }
        node.places_.push_back(place);
    }
    node.bytes_ = std::move(encoded);
    return node;
}

base::Bytes NodeBytes::take() && {
    base::Encoder head;
    head.fixed(kNodeVersion);
    head.fixed(height_);
    head.varint(last_number);
    return std::move(bytes_.replace(0, begin_of(0), head.view()));
}

std::size_t NodeBytes::begin_of(std::size_t at) const {
    return at == size() ? bytes_.size()
                        : places_[at].key_at - base::varint_bytes(places_[at].key_bytes);
}

std::uint64_t NodeBytes::child(std::size_t at) const {
    CHECK(height_ > 0);
    return base::Decoder(ByteView(bytes_).substr(places_[at].key_at + places_[at].key_bytes))
        .varint()
        .value();
}

std::uint64_t NodeBytes::count_before(std::size_t at) const {
    std::uint64_t sum = 0;
    for (const Place& place : std::span(places_).first(at)) {
        sum += place.count;
    }
    return sum;
}

std::size_t NodeBytes::search(ByteView sought) const {
    const auto key_of = [this](const Place& place) { return sort_key(place); };
    if (height_ == 0 || empty()) {
        return std::ranges::lower_bound(places_, sought, {}, key_of) - places_.begin();
    }
    const auto later = std::span(places_).subspan(1);
    return std::ranges::upper_bound(later, sought, {}, key_of) - later.begin();
}

// Replaces the last bytes before that entry.
void NodeBytes::replace_before(std::size_t at, std::size_t bytes, ByteView by) {
    bytes_.replace(begin_of(at) - bytes, bytes, by);
    if (by.size() != bytes) {
        for (Place& later : std::span(places_).subspan(at)) {
            later.key_at += static_cast<std::uint32_t>(by.size() - bytes);
        }
    }
}

void NodeBytes::insert(std::size_t at, const Entry& entry) {
    const std::size_t key_bytes = entry.sort_key.size();
    const Place place{static_cast<std::uint32_t>(begin_of(at) + base::varint_bytes(key_bytes)),
                      static_cast<std::uint32_t>(key_bytes), entry.count};
    base::Encoder out(key_bytes + 1);
    out.bytes(entry.sort_key);
    if (height_ > 0) {
        out.varint(entry.child);
        out.varint(entry.count);
    }
    replace_before(at, 0, out.view());
    places_.insert(places_.begin() + static_cast<std::ptrdiff_t>(at), place);
}

void NodeBytes::erase(std::size_t at) {
    replace_before(at + 1, begin_of(at + 1) - begin_of(at), "");
    places_.erase(places_.begin() + static_cast<std::ptrdiff_t>(at));
}

void NodeBytes::set_count(std::size_t at, std::uint64_t count) {
    CHECK(height_ > 0);
    base::Encoder out;
    out.varint(count);
    replace_before(at + 1, base::varint_bytes(std::exchange(places_[at].count, count)), out.view());
}

NodeBytes NodeBytes::split_off(std::size_t from) {
    const std::size_t begin = begin_of(from);
    NodeBytes right(height_);
    right.bytes_ = bytes_.substr(begin);
    right.places_.assign(places_.begin() + static_cast<std::ptrdiff_t>(from), places_.end());
    for (Place& place : right.places_) {
        place.key_at -= static_cast<std::uint32_t>(begin);
    }
    bytes_.erase(begin);
    places_.resize(from);
    return right;
}

}  // namespace distkv::commands
