// The servers that hold the keys of a source: the masters of a Redis Cluster, or a single server.
//
// An import relies on each key having one shard from its start to its end, because no order holds
// between the commands of two shards. So whatever shows that a slot moves is an error.
#pragma once

#include <bitset>

#include "migrate/source.h"
#include "model/key_name.h"

namespace distkv::migrate {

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
