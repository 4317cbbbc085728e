// Asks one database of a Redis or a Valkey, as any client could.
#pragma once

#include <bitset>

#include "migrate/link.h"
#include "model/journal.h"
#include "model/key_name.h"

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

// The servers that hold the keys of a source: the masters of a Redis Cluster, or a single server.
//
// An import relies on each key having one shard from its start to its end, because no order holds
// between the commands of two shards. So whatever shows that a slot moves is an error.

struct Master {
    Server server;
    Bytes name = {};  // Its id and its epoch, which change with a failover or a moved slot.
    std::bitset<model::kSlots> slots = {};

    [[nodiscard]] Result<void> check_holds(ByteView key) const;
};
using Masters = std::vector<Master>;  // By their first slots. Each slot has exactly one.

// Reads an answer to CLUSTER NODES. Each master gets the login of the server that was asked.
Result<Masters> masters_in(ByteView nodes, const Server& asked);
Result<void> check_same_slots(const Masters& before, const Masters& now);

struct Shards {
    // `any` may be any node of a cluster. kRetry: its masters disagree on who has which slots.
    static Task<Result<Shards>> open(World& world, Server any, std::uint64_t database);

    [[nodiscard]] std::size_t size() const { return masters.size(); }
    [[nodiscard]] std::size_t index_of(ByteView key) const;
    [[nodiscard]] std::vector<Words> split(Words keys) const;  // By shard.
    [[nodiscard]] std::uint64_t keys_in(std::uint64_t database) const;
    Task<Result<std::vector<std::uint64_t>>> offsets();
    Task<Result<Words>> libraries();  // Those of any shard, each once.
    // Asks a cluster again. kInvalid: slots have moved. kRetry: a shard has another master.
    Task<Result<void>> check_unchanged(World& world) const;

    Masters masters;
    std::vector<Source> sources;  // One for each master.
};

}  // namespace distkv::migrate
