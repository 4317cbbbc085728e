// Implements service::Cluster for one reactor of a real node. Requests for keys go through the
// reactor's coordinator. Which node serves what comes from its copy of the directory, and from what
// nodes say of themselves.
//
// Before the coordinator gets a request, three things may lead it elsewhere. The level `none` sends
// it to the node's own memory (scratch.h). The id of a numbered database is a placeholder, whose
// keyspace may have to be created first (databases.h). And a key with the prefix of a child belongs
// to that child (children.h).
#pragma once

#include "control/probes/probes.h"
#include "coordinator/coordinator.h"
#include "gateway/client_networks.h"
#include "node/clients/children.h"
#include "node/clients/databases.h"
#include "node/clients/scratch.h"
#include "node/explain/recorder.h"
#include "service/cluster.h"
#include "txn/snapshot.h"

namespace distkv::node {

struct ServedParts {
    World& world;
    const txn::Parts& txn;
    control::DirectoryClient& directory;
    const control::Probes& probes;
    Databases databases;

    [[nodiscard]] const directory::State& state() const { return directory.copy().state(); }
    // Returns the time of the wall clock, or this reactor's latest timestamp if that is later.
    [[nodiscard]] Hlc now() const {
        return std::max(Hlc::at(txn.clock.stamping_wall()), txn.clock.last());
    }
};

class ServedTopology final : public service::Topology {
public:
    explicit ServedTopology(const ServedParts& parts) : parts_(parts) {}

    // Applies to clients that connect from now on.
    void set_networks(gateway::ClientNetworks networks) { networks_ = std::move(networks); }

    Result<service::Keyspace> find_keyspace(ByteView name) override;
    Result<service::Keyspace> find_numbered(std::uint64_t database) override;
    std::vector<KeyspaceId> children(KeyspaceId keyspace) override;
    std::string home_of(KeyspaceId keyspace, ByteView key) override;
    Result<void> check_is_here(KeyspaceId keyspace) override {
        return parts_.txn.coordinator.border().check_here(keyspace);
    }
    std::vector<model::SlotRange> partitions(KeyspaceId keyspace) override;
    std::optional<Hlc> split_at(KeyspaceId keyspace, model::SlotRange slots) override;
    Result<service::Journal> journal_of(KeyspaceId chosen) override;
    ByteView view_of(KeyspaceId keyspace) override;
    std::uint64_t copies_certain(KeyspaceId keyspace) override;
    Result<std::vector<service::ServedSlots>> slot_map(KeyspaceId keyspace) override;
    std::optional<service::Member> led_elsewhere(KeyspaceId keyspace, SlotId slot) override;
    std::string region_of(NodeId node) override;
    // If the name is a place where the cluster has no region, this returns the nearest region.
    Result<service::Region> find_region(ByteView name) override;
    service::Region region_of_client(ByteView address) override;
    bool was_dropped(KeyspaceId chosen, model::Origin origin) override;

private:
    [[nodiscard]] std::optional<service::Member> member(NodeId node);

    const ServedParts& parts_;
    gateway::ClientNetworks networks_;
};

class ServedKeys final : public service::Keys {
public:
    ServedKeys(ServedParts& parts, service::Topology& topology, Recorder& recorder,
               NodeScratch& scratch)
        : parts_(parts), topology_(topology), recorder_(recorder), scratch_(scratch) {}

    Task<Result<model::Reply>> run(model::Context context, std::vector<model::Op> ops,
                                   std::vector<model::Watched> watched) override;
    [[nodiscard]] std::uint64_t expired_keys() const override {
        return parts_.txn.partitions.writes.expired();
    }
    std::optional<model::ValueView> get_now(const model::Context& context, SlotId slot,
                                            ByteView key) override;
    Task<std::vector<Result<model::Done>>> run_each(model::Context context,
                                                    std::span<const model::Op> ops) override;
    Task<Result<std::unique_ptr<service::Snapshot>>> begin(model::Context context) override;
    Task<Result<model::PastPage>> versions(model::Context context, Bytes key, Hlc until,
                                           std::uint64_t versions_max) override;

private:
    // These call run() and run_each() with an explanation attached, for a request that the recorder
    // has chosen although its client has not asked for one.
    Task<Result<model::Reply>> record_run(model::Context context, std::vector<model::Op> ops,
                                          std::vector<model::Watched> watched);
    Task<std::vector<Result<model::Done>>> record_run_each(model::Context context,
                                                           std::span<const model::Op> ops);
    void note_subject(const model::Context& context, std::span<const model::Op> ops);
    Task<std::vector<Result<model::Done>>> run_each_in_new(model::Context context,
                                                           std::span<const model::Op> ops);

    ServedParts& parts_;
    service::Topology& topology_;
    Recorder& recorder_;
    NodeScratch& scratch_;
    Families families_{parts_.world, parts_.txn.coordinator, parts_.state()};
};

class ServedScans final : public service::Scans {
public:
    ServedScans(ServedParts& parts, NodeScratch& scratch) : parts_(parts), scratch_(scratch) {}

    Task<Result<service::ScanPage>> scan(model::Context context, service::ScanFrom from) override;
    Task<Result<Hlc>> walk_keys(model::Context context, TakeKey take) override;
    Task<Result<model::KeyCount>> count_keys(model::Context context) override;
    Task<Result<Hlc>> flush(model::Context context) override;
    Task<Result<model::EventPage>> listen(model::EventQuery query) override;
    Task<Result<model::JournalPage>> read_journal(model::JournalQuery query) override {
        return parts_.txn.coordinator.read_journal(std::move(query));
    }

private:
    ServedParts& parts_;
    NodeScratch& scratch_;
    Families families_{parts_.world, parts_.txn.coordinator, parts_.state()};
};

class ServedCluster final : public service::Cluster {
public:
    explicit ServedCluster(const ServedParts& parts) : parts_(parts) {}

    [[nodiscard]] const ServedParts& parts() const { return parts_; }
    [[nodiscard]] Recorder& recorder() { return recorder_; }
    [[nodiscard]] const Scratch& scratch() const { return scratch_.own(); }

    ServedKeys& keys() override { return keys_; }
    ServedScans& scans() override { return scans_; }
    ServedTopology& topology() override { return topology_; }

    service::NodeFacts facts() override;
    model::MemoryLimit limit_of(KeyspaceId keyspace) override;
    Task<Result<void>> set_limit(KeyspaceId keyspace, service::LimitChange change,
                                 time::Budget budget) override;
    const model::SharedSettings& settings() override { return parts_.state().contents().settings; }
    Task<Result<void>> change_settings(std::vector<model::SettingChange> changes,
                                       time::Budget budget) override;
    Task<Result<model::ProposalId>> new_id() override;
    base::ClusterId id() override { return parts_.state().cluster().id; }
    Hlc now() override { return parts_.now(); }
    const model::Losses& losses() override { return parts_.txn.coordinator.losses(); }

private:
    Task<Result<void>> submit(directory::Command command, time::Budget budget);
    Task<Result<void>> catch_up(time::Budget budget);

    ServedParts parts_;
    Recorder recorder_{parts_.world};
    NodeScratch scratch_{parts_.world, parts_.state(), parts_.txn.coordinator.border()};
    ServedTopology topology_{parts_};
    ServedKeys keys_{parts_, topology_, recorder_, scratch_};
    ServedScans scans_{parts_, scratch_};
    world::Counterparts<ServedCluster> reactors_{parts_.world, *this};
};

// Tells clients about regions. The answers come from this node's copy of the directory and from the
// probes.

class ServedRegions final : public service::Regions {
public:
    explicit ServedRegions(ServedCluster& cluster)
        : parts_(cluster.parts()), topology_(cluster.topology()) {}

    std::string here() override { return topology_.region_of(parts_.world.node()); }
    service::Spread spread_of(KeyspaceId keyspace, ByteView key, std::uint64_t replicated_to,
                              model::RegionId writer) override;
    Task<service::PlanetFacts> facts(time::Budget budget) override;

private:
    // Counts the partition's voters in each region.
    [[nodiscard]] std::map<std::string, std::size_t> voters_of(
        const directory::Branch& branch) const;

    const ServedParts& parts_;
    service::Topology& topology_;
};

}  // namespace distkv::node
