// Asks one database of a Redis or a Valkey, as any client could.
#pragma once

#include <functional>
#include <map>

#include "migrate/link.h"
#include "model/journal.h"

namespace distkv::migrate {

struct SourceFacts {
    bool has_absolute_times = false;  // Since Redis 7. Replicas get the moments of expiries.
    bool is_shard = false;            // Of a Redis Cluster.
    bool is_cut_off = false;          // It is a replica, and has no link to its master.
    std::map<std::uint64_t, std::uint64_t> keys;  // By database.

    [[nodiscard]] std::uint64_t keys_in(std::uint64_t database) const {
        return keys.contains(database) ? keys.at(database) : 0;
    }
};

class Source {
public:
    using Sink = std::function<world::Task<base::Result<void>>(model::Change)>;

    static world::Task<base::Result<Source>> open(world::World& world, Server server,
                                                  std::uint64_t database);

    [[nodiscard]] const SourceFacts& facts() const { return facts_; }  // As of open().
    // Returns how far the commands for replicas have come.
    world::Task<base::Result<std::uint64_t>> offset();
    world::Task<base::Result<std::uint64_t>> now_ms();
    world::Task<base::Result<Words>> libraries();

    struct Page {
        base::Bytes cursor;  // "0" at the end.
        Words keys = {};
    };
    world::Task<base::Result<Page>> scan(base::Bytes cursor);
    // Gives the pieces of those keys that exist, in order.
    world::Task<base::Result<void>> dump(const Words& keys, const Sink& sink);
    world::Task<base::Result<Words>> missing_among(const Words& keys);

private:
    explicit Source(Link link) : link_(std::move(link)) {}

    world::Task<base::Result<std::int64_t>> integer();

    Link link_;
    SourceFacts facts_;
};

}  // namespace distkv::migrate
