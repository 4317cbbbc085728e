// Asks one database of a Redis or a Valkey, as any client could.
#pragma once

#include "migrate/link.h"
#include "model/journal.h"

namespace distkv::migrate {

Words split_at(ByteView text, char separator);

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
    using Sink = std::function<Task<Result<void>>(model::Change)>;

    static Task<Result<Source>> open(World& world, Server server, std::uint64_t database);

    [[nodiscard]] const SourceFacts& facts() const { return facts_; }  // As of open().
    // Returns how far the commands for replicas have come.
    Task<Result<std::uint64_t>> offset();
    Task<Result<std::uint64_t>> now_ms();
    Task<Result<Words>> libraries();
    Task<Result<Bytes>> nodes();  // The answer to CLUSTER NODES.

    struct Page {
        Bytes cursor;  // "0" at the end.
        Words keys = {};
    };
    Task<Result<Page>> scan(Bytes cursor);
    // Gives the pieces of those keys that exist, in order.
    Task<Result<void>> dump(const Words& keys, const Sink& sink);
    Task<Result<Words>> missing_among(const Words& keys);

private:
    explicit Source(Link link) : link_(std::move(link)) {}

    Task<Result<std::int64_t>> integer();

    Link link_;
    SourceFacts facts_;
};

}  // namespace distkv::migrate
