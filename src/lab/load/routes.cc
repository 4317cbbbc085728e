#include "load/routes.h"

#include "model/key_name.h"
#include "model/slot.h"

namespace distkv::load {

using wire::RespValue;

namespace {

// Servers name each other. They must not make us open connections without limit.
constexpr std::size_t kEndpointsMax = 1024;
constexpr std::uint64_t kPortMax = 65'535;

// Takes a number and the character behind it off the front.
std::optional<std::uint64_t> take_number(ByteView& text, char end) {
    const std::size_t size = std::min(text.find(end), text.size());
    std::uint64_t number = 0;
    const auto [stopped, error] = std::from_chars(text.data(), text.data() + size, number);
    if (error != std::errc() || stopped != text.data() + size) {
        return std::nullopt;
    }
    text.remove_prefix(std::min(size + 1, text.size()));
    return number;
}

// [from, to, [host, port, ...], replicas...]
bool is_range(const RespValue& range) {
    using Kind = RespValue::Kind;
    return range.kind == Kind::kArray && range.items.size() >= 3 &&
           range.items[0].kind == Kind::kInteger && range.items[1].kind == Kind::kInteger &&
           range.items[0].integer >= 0 && range.items[0].integer <= range.items[1].integer &&
           range.items[1].integer < std::int64_t{model::kSlots} &&
           range.items[2].kind == Kind::kArray && range.items[2].items.size() >= 2 &&
           range.items[2].items[1].kind == Kind::kInteger;
}

// An empty host, or "?", means the host of the endpoint that was asked. That one's "tls://"
// holds for all.
std::string host_text(ByteView host, ByteView asked) {
    if (host.empty() || host == "?") {
        return std::string(asked.substr(0, asked.rfind(':')));
    }
    const bool is_v6 = host.contains(':') && !host.starts_with('[');
    return (asked.starts_with("tls://") ? "tls://" : "") +
           (is_v6 ? "[" + std::string(host) + "]" : std::string(host));
}

}  // namespace

std::size_t Routes::find(ByteView key, std::size_t client) const {
    if (!leaders_.empty()) {
        const std::uint16_t leader = leaders_[model::slot_of(key).value];
        if (leader != kNobody) {
            return leader;
        }
    }
    return client % endpoints_.size();
}

bool Routes::learn(const RespValue& slots, std::size_t asked) {
    if (slots.kind != RespValue::Kind::kArray || !std::ranges::all_of(slots.items, is_range)) {
        return false;
    }
    leaders_.assign(model::kSlots, kNobody);
    for (const RespValue& range : slots.items) {
        const RespValue& leader = range.items[2];
        const std::uint16_t index = index_of(leader.items[0].text, leader.items[1].integer, asked);
        std::fill(leaders_.begin() + range.items[0].integer,
                  leaders_.begin() + range.items[1].integer + 1, index);
    }
    return true;
}

bool Routes::learn_moved(ByteView error, std::size_t asked) {
    constexpr ByteView kMoved = "MOVED ";
    if (leaders_.empty() || !error.starts_with(kMoved)) {
        return false;
    }
    error.remove_prefix(kMoved.size());
    const auto slot = take_number(error, ' ');
    const std::size_t colon = error.rfind(':');
    if (!slot || *slot >= model::kSlots || colon == ByteView::npos) {
        return false;
    }
    ByteView port_text = error.substr(colon + 1);
    const auto port = take_number(port_text, ' ');
    const std::uint16_t index =
        port ? index_of(error.substr(0, colon), *port, asked) : std::uint16_t{kNobody};
    if (index == kNobody) {
        return false;
    }
    leaders_[*slot] = index;
    return true;
}

std::uint16_t Routes::index_of(ByteView host, std::uint64_t port, std::size_t asked) {
    if (port == 0 || port > kPortMax) {
        return kNobody;
    }
    const std::string endpoint =
        host_text(host, endpoints_[asked]).append(":").append(std::to_string(port));
    const auto found = std::ranges::find(endpoints_, endpoint);
    if (found == endpoints_.end()) {
        if (endpoints_.size() == kEndpointsMax) {
            return kNobody;
        }
        endpoints_.push_back(endpoint);
        return static_cast<std::uint16_t>(endpoints_.size() - 1);
    }
    return static_cast<std::uint16_t>(found - endpoints_.begin());
}

}  // namespace distkv::load
