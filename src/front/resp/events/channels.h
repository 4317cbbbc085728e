// The subscribers of this node. A message is a part of a partition's log, so the node listens to
// every partition in which one could be published.
//
// Databases 0 to 15 share their channels, as in Redis. A keyspace with a name has its own.
#pragma once

#include "resp/connection.h"
#include "service/event_watch.h"
#include "world/counterparts.h"

namespace distkv::resp {

class Channels final : service::EventWatch::Listener {
public:
    using Kind = Subscriptions::Kind;
    // A client of another reactor is null here, and is only counted.
    using Subscribers = std::map<Bytes, std::map<std::uint64_t, Connection*>, std::less<>>;

    Channels(World& world, service::Cluster& cluster)
        : cluster_(cluster),
          watch_(world, cluster, model::Topic::kMessages, *this),
          reactors_(world, *this) {}

    // Returns the id of the set of channels that a keyspace uses. All numbered databases share one.
    static KeyspaceId space_of(const service::Keyspace& keyspace);

    // Returns once this node is sure to receive every later message for the client's keyspace,
    // which must be set.
    Task<Result<void>> prepare(const Connection& client, time::Budget budget);

    // prepare() must have succeeded for the client.
    void subscribe(Connection& client, Kind kind, ByteView name);
    void unsubscribe(Connection& client, Kind kind, ByteView name);
    void unsubscribe_all(Connection& client);

    [[nodiscard]] const Subscribers& subscribers(const service::Keyspace& keyspace,
                                                 Kind kind) const;
    // Returns how many pushes a message would cause on this node.
    [[nodiscard]] std::size_t receivers(const service::Keyspace& keyspace, bool is_sharded,
                                        ByteView channel) const;
    // Returns the subscriptions of this node, for a script. If they are too many to travel with it,
    // the channels among `named` come first, then the patterns.
    [[nodiscard]] std::vector<model::Audience> audiences(const service::Keyspace& keyspace,
                                                         wire::RespArguments named) const;
    [[nodiscard]] bool has_subscribers(const service::Keyspace& keyspace) const;

    // Sends the keymiss notification. Reads are in no log, so only this node's subscribers get it.
    void notify_of_miss(const service::Keyspace& keyspace, ByteView key);

private:
    struct Heard {
        KeyspaceId space;
        std::string name;
        // The names of the keyspace in notification channels. A subscriber may know it by its name,
        // by its number or as its own database 0, and receives only the channels with that name.
        std::set<std::string> labels;
    };
    using Space = std::array<Subscribers, Subscriptions::kKinds>;

    void hear_of_miss(const service::Keyspace& keyspace, ByteView key);
    [[nodiscard]] bool wants(KeyspaceId keyspace) const override;
    void hear(KeyspaceId keyspace, const model::Event& event) override;
    void miss(KeyspaceId keyspace, model::SlotRange slots) override;

    service::Cluster& cluster_;
    std::map<KeyspaceId, Heard> heard_;
    std::map<KeyspaceId, Space> spaces_;     // 0 stands for all databases.
    std::map<KeyspaceId, std::size_t> own_;  // The subscriptions of this reactor, by space.
    Subscribers nobody_;
    service::EventWatch watch_;
    world::Counterparts<Channels> reactors_;
};

}  // namespace distkv::resp
