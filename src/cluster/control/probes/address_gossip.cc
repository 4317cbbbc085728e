#include "control/probes/address_gossip.h"

#include <iterator>

namespace distkv::control {

namespace {

constexpr Duration kLookEvery = 500ms;
constexpr Duration kTellEvery = 5s;
constexpr Duration kGossipTimeout = 1s;

}  // namespace

AddressGossip::AddressGossip(World& world, peer::Calls& calls, AddressBook& addresses,
                             const std::optional<Panel>& panel,
                             std::function<std::vector<NodeId>()> hears)
    : world_(world),
      calls_(calls),
      addresses_(addresses),
      panel_(panel),
      hears_(std::move(hears)),
      under_way_(world.scheduler()) {
    calls_.serve(peer::Service::kNews, [this](peer::Call& call, Bytes question) {
        return serve(call.from.node, std::move(question));
    });
}

Task<void> AddressGossip::run() {
    for (;;) {
        const std::vector<NodeId> hears = hears_();
        take(world_.node(), own_without_seats());
        for (const NodeId node : nodes_to_watch(panel_, addresses_)) {
            if (is_due(node, hears) && asked_.insert(node).second) {
                under_way_.spawn("news", exchange(node));
            }
        }
        co_await world_.sleep_aligned(kLookEvery);
    }
}

bool AddressGossip::is_due(NodeId node, const std::vector<NodeId>& hears) const {
    const auto sent = sent_.find(node);
    return sent == sent_.end() || sent->second.revision != addresses_.revision() ||
           sent->second.lacks_clock_bound != lacks_clock_bound_ || sent->second.hears != hears ||
           world_.mono_now() - sent->second.at >= kTellEvery;
}

News AddressGossip::own_without_seats() const {
    News news{
        .disk = disk_, .hears = hears_(), .seats = {}, .lacks_clock_bound = lacks_clock_bound_};
    if (panel_) {
        std::ranges::set_difference(panel_->members, news.hears,
                                    std::inserter(news.misses, news.misses.end()));
    }
    return news;
}

News AddressGossip::own() const {
    News news = own_without_seats();
    news.seats = panel_ ? addresses_.urgent_seats(panel_->voters) : addresses_.seats();
    return news;
}

void AddressGossip::take_hearsay(NodeId node, DiskUse disk, bool lacks_clock_bound) {
    sent_.erase(node);
    take(node, {.disk = disk, .hears = {}, .seats = {}, .lacks_clock_bound = lacks_clock_bound});
}

const AddressGossip::Last* AddressGossip::last_of(NodeId node) const {
    const auto found = last_.find(node);
    return found == last_.end() ? nullptr : &found->second;
}

Task<void> AddressGossip::exchange(NodeId node) {
    CHECK(node != world_.node());
    CHECK(asked_.contains(node), "one exchange with a node at a time");
    const News news = own();
    const Sent sent{.revision = addresses_.revision(),
                    .hears = news.hears,
                    .lacks_clock_bound = news.lacks_clock_bound,
                    .at = world_.mono_now()};
    const auto answer = co_await calls_.ask(world::control_address(node), peer::Service::kNews,
                                            encode(news), kGossipTimeout);
    if (auto theirs = answer ? decode_news(*answer) : std::unexpected(answer.error())) {
        sent_[node] = sent;
        take(node, *std::move(theirs));
    }
    asked_.erase(node);
}

Task<Result<Bytes>> AddressGossip::serve(NodeId from, Bytes question) {
    // Learn the news first: the answer may need the asker's new address.
    take(from, CO_TRY(decode_news(question)));
    co_return encode(own());
}

void AddressGossip::take(NodeId from, News news) {
    addresses_.learn(news.seats);
    Last& last = last_[from];
    if (last.news.hears != news.hears || last.news.misses != news.misses) {
        last.hears_since = world_.mono_now();
    }
    last.news = std::move(news);
}

// ---- The bytes of news

void fields(auto& f, base::Like<News> auto& news) {
    const std::uint8_t version = f.version(news.misses.empty() ? 1 : 2, 2);
    f(news.disk.used_bytes, news.disk.free_bytes);
    f.bits(news.disk.is_short, news.lacks_clock_bound);
    f.list(news.hears, kSeatsMax, "node");
    f.check(std::ranges::adjacent_find(news.hears, std::greater_equal()) == news.hears.end(),
            "nodes are out of order");
    f.list(news.seats, kSeatsMax, "seat", [](auto& f, auto& seat) {
        f(seat.node, seat.replica, seat.said);
        f.bytes(seat.endpoint, directory::kEndpointBytesMax);
    });
    if (version == 2) {
        f.set(news.misses, kSeatsMax, "node");
    }
}

Bytes encode(const News& news) {
    return base::to_bytes(news);
}

Result<News> decode_news(ByteView bytes) {
    return base::from_bytes<News>(bytes);
}

}  // namespace distkv::control
