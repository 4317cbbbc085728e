// CLIENT TRACKING: tells clients with a cache when a key that they have read changes.
//
// A key is noted before it is read, and the read is made to see every change that this node has
// heard of. So each later change is heard, and its push follows the reply. When changes may have
// been missed, the clients are told to drop everything.
//
// As in Redis, a push names one key. With BCAST it names all keys of one prefix that have changed
// together.
#pragma once

#include "resp/connection.h"
#include "service/event_watch.h"
#include "world/counterparts.h"

namespace distkv::resp {

struct RespSessions;

class Tracking final : service::EventWatch::Listener {
public:
    Tracking(World& world, service::Cluster& cluster, const RespSessions& sessions)
        : cluster_(cluster),
          sessions_(sessions),
          watch_(world, cluster, model::Topic::kChanges, *this),
          reactors_(world, *this) {}

    Task<Result<void>> prepare(KeyspaceId keyspace, time::Budget budget) {
        return watch_.begun({keyspace}, budget);
    }
    // The client's `tracked` and keyspace must be set.
    void start(Connection& client);
    void stop(Connection& client);

    // Call both before the operations are executed.
    void note_reads(const Connection& client, std::span<const model::Op> ops) {
        if (client.tracked) {
            note_tracked_reads(client, ops);
        }
    }
    void adjust(const Connection& client, std::span<const model::Op> ops,
                model::Context& context) const;

    // Returns the staleness of the client's cache: it has been sent the invalidations for all
    // writes that were acknowledged at least this long ago.
    Duration age(const Connection& client);

    [[nodiscard]] std::size_t clients() const { return clients_.size(); }
    struct Sizes {
        std::size_t keys = 0;
        std::size_t readers = 0;  // A client counts once for each key that it has read.
        std::size_t prefixes = 0;
    };
    [[nodiscard]] Sizes sizes() const;

private:
    // Clients that have stopped stay among the readers until the key changes.
    using Readers = std::map<Bytes, std::set<std::uint64_t>, std::less<>>;
    struct Watch {
        std::string keyspace;
        std::set<std::uint64_t> clients;
        std::set<std::uint64_t> broadcast;
        Readers readers;
        std::size_t reader_count = 0;
        std::size_t bytes = 0;
    };

    [[nodiscard]] bool wants(KeyspaceId keyspace) const override;
    void hear(KeyspaceId keyspace, const model::Event& event) override;
    void end_page() override;
    void miss(KeyspaceId keyspace, model::SlotRange slots) override;

    Watch& join(const Connection& client);
    void note_tracked_reads(const Connection& client, std::span<const model::Op> ops);
    void note_read(Watch& watch, std::uint64_t client, ByteView key);
    void note_write(Watch& watch, const Connection& client, ByteView key);
    void forget(Watch& watch, Readers::iterator key, ByteView writer);
    void invalidate(std::uint64_t id, std::set<Bytes> keys);
    void redirect(std::uint64_t from, std::uint64_t to, const std::set<Bytes>& keys);
    void tell_of_broken_redirect(std::uint64_t id);

    service::Cluster& cluster_;
    const RespSessions& sessions_;
    std::map<std::uint64_t, Connection*> clients_;
    std::map<KeyspaceId, Watch> watches_;
    // The changed keys of the present page, by client and prefix.
    std::map<std::pair<std::uint64_t, Bytes>, std::set<Bytes>> gathered_;
    service::EventWatch watch_;
    world::Counterparts<Tracking> reactors_;
};

}  // namespace distkv::resp
