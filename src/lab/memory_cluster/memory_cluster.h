// A cluster in memory. `commands` evaluates its operations, so it has the real semantics. The
// default keyspace has sixteen partitions, and others have one. Tests set its delays and failures.
#pragma once

#include "crdt/key_state.h"
#include "model/slot.h"
#include "service/cluster.h"
#include "world/signal.h"
#include "world/world.h"

namespace distkv::memory_cluster {

class MemoryCluster : public service::Cluster,
                      public service::Keys,
                      public service::Scans,
                      public service::Topology {
public:
    static constexpr std::uint64_t kPartitions = 16;

    explicit MemoryCluster(World& world);

    service::Keys& keys() override { return *this; }
    service::Scans& scans() override { return *this; }
    service::Topology& topology() override { return *this; }

    bool answers_at_once = true;  // Whether a read that a replica can serve waits for nothing.
    Duration round{std::chrono::milliseconds(1)};  // How long a request waits.
    std::optional<Error> fails;                    // The error of each request that waits.
    std::optional<std::uint64_t> age_us;           // The age of the replicas' data.
    bool replicas_lag = false;                     // Other replicas have nothing yet.
    Hlc arrived = time::kHlcMax;                   // Sessions that saw later stamps must wait.
    std::set<std::uint64_t> broken;                // Partitions that answer `kRetry`.
    std::size_t together_max = 1000;               // The most operations in one request.
    std::uint64_t requests = 0;                    // Counts the requests that waited.
    std::vector<service::ServedSlots> served;
    service::Region clients_are_in;  // The region of all client addresses.
    base::ClusterId own_id{7};
    model::Losses lost;
    Hlc forgotten;  // Events up to this stamp are gone.

    // Makes a key that string commands refuse.
    void make_hash(const Bytes& key, KeyspaceId keyspace = {1});

    Task<Result<model::Reply>> run(model::Context context, std::vector<model::Op> ops,
                                   std::vector<model::Watched> watched) override;
    std::optional<model::ValueView> get_now(const model::Context& context, SlotId slot,
                                            ByteView key) override;
    Task<std::vector<Result<model::Done>>> run_each(model::Context context,
                                                    std::span<const model::Op> ops) override;
    Task<Result<model::PastPage>> versions(model::Context context, Bytes key, Hlc until,
                                           std::uint64_t versions_max) override;
    Task<Result<service::ScanPage>> scan(model::Context context, service::ScanFrom from) override;
    Task<Result<Hlc>> walk_keys(model::Context context, TakeKey take) override;
    Task<Result<model::KeyCount>> count_keys(model::Context context) override;
    Task<Result<Hlc>> flush(model::Context context) override;
    std::vector<model::SlotRange> partitions(KeyspaceId keyspace) override;
    Task<Result<model::EventPage>> listen(model::EventQuery query) override;
    Result<service::Keyspace> find_keyspace(ByteView name) override;
    model::MemoryLimit limit_of(KeyspaceId keyspace) override { return limits_[keyspace]; }
    Task<Result<void>> set_limit(KeyspaceId keyspace, service::LimitChange change,
                                 time::Budget budget) override;
    std::uint64_t copies_certain(KeyspaceId keyspace) override {
        return keyspace.value == 3 ? 1 : 2;
    }
    Result<std::vector<service::ServedSlots>> slot_map(KeyspaceId keyspace) override;
    std::optional<service::Member> led_elsewhere(KeyspaceId keyspace, SlotId slot) override;
    service::NodeFacts facts() override {
        return {.id = {1}, .version = "test", .members = 3, .databases = {0, 1}};
    }
    const model::SharedSettings& settings() override { return settings_; }
    Task<Result<void>> change_settings(std::vector<model::SettingChange> changes,
                                       time::Budget budget) override;
    Task<Result<model::ProposalId>> new_id() override {
        co_return model::ProposalId{1, 7, next_dot().hlc.word};
    }
    base::ClusterId id() override { return own_id; }
    Hlc now() override;
    const model::Losses& losses() override { return lost; }
    std::string region_of(NodeId node) override {
        return node == NodeId{} ? "" : node == NodeId{1} ? "eu-west" : "us-east";
    }
    Result<service::Region> find_region(ByteView name) override;
    service::Region region_of_client(ByteView /*address*/) override { return clients_are_in; }

private:
    using KeyStates = std::map<Bytes, crdt::KeyState>;

    static std::uint64_t branch_of(KeyspaceId keyspace, const Bytes& key) {
        return keyspace.value > 1 ? 0 : model::partition_of(model::slot_of(key), kPartitions).value;
    }
    // Returns whether a replica answers. Fails with kRedirect if it lags and no other may answer.
    Result<bool> takes_replica(model::Context& context) const;
    // Returns nullopt unless the operations only read, and need not wait.
    std::optional<Result<model::Reply>> from_memory(const model::Context& context,
                                                    std::span<const model::Op> ops);
    void certify(const model::Context& context, bool by_replica, Hlc at) const;
    model::Dot next_dot();
    Result<model::Reply> carry_out(KeyspaceId keyspace, std::span<const model::Op> ops,
                                   std::span<const model::Watched> watched);
    Result<std::vector<model::OpReply>> run(KeyspaceId keyspace, std::span<const model::Op> ops);
    bool is_as_it_was(KeyStates& keys, const model::Watched& watched);
    std::vector<service::ScannedKey> living(KeyspaceId keyspace);

    World& world_;
    std::map<KeyspaceId, KeyStates> keyspaces_;
    std::map<Bytes, Hlc> written_;  // When each key was last written.
    model::VersionVector seen_;
    Hlc last_;
    Bytes got_;  // The last value of get_now().
    model::SharedSettings settings_;

    struct Happened {
        const KeyStates* keyspace;
        SlotId slot;
        Hlc at;
        model::Event event;
    };
    std::vector<Happened> events_;
    world::Signal happened_;
    Bytes writer_;
    std::map<KeyspaceId, model::MemoryLimit> limits_;  // Stored, but not enforced.
};

}  // namespace distkv::memory_cluster
