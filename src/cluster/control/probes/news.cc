#include "control/probes/news.h"

#include "base/fields.h"

namespace distkv::control {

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
