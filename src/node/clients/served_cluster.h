// The cluster as the gateway sees it. Requests for keys go through this node's coordinator. Which
// node serves what comes from its copy of the directory, and from what nodes say of themselves.
#pragma once

#include "control/probes/probes.h"
#include "coordinator/coordinator.h"
#include "node/clients/children.h"
#include "node/clients/databases.h"
#include "node/clients/scratch.h"
#include "node/explain/recorder.h"
#include "node/settings/client_networks.h"
#include "service/cluster.h"
#include "txn/snapshot.h"

namespace distkv::node {

class ServedCluster : public service::Cluster {
public:
    ServedCluster(World& world, clock::DurableClock& clock, const txn::Parts& txn,
                  control::DirectoryClient& directory, const control::Probes& probes,
                  Databases databases)
        : world_(world),
          clock_(clock),
          txn_(txn),
          coordinator_(txn.coordinator),
          directory_(directory),
          copy_(directory.copy()),
          probes_(probes),
          databases_(databases) {}

    [[nodiscard]] const Databases& databases() const { return databases_; }

    // Applies to clients that connect from now on.
    void set_networks(ClientNetworks networks) { networks_ = std::move(networks); }
    [[nodiscard]] Recorder& recorder() { return recorder_; }
    [[nodiscard]] const Scratch& scratch() const { return scratch_; }

    Task<Result<model::Reply>> run(model::Context context, std::vector<model::Op> ops,
                                   std::vector<model::Watched> watched) override;
    [[nodiscard]] std::uint64_t expired_keys() const override {
        return txn_.partitions.writes.expired();
    }
    std::optional<model::ValueView> get_now(const model::Context& context, SlotId slot,
                                            ByteView key) override;
    Task<std::vector<Result<model::Done>>> run_each(model::Context context,
                                                    std::span<const model::Op> ops) override;

    Task<Result<std::unique_ptr<service::Snapshot>>> begin(model::Context context) override;
    Task<Result<model::PastPage>> versions(model::Context context, Bytes key, Hlc until,
                                           std::uint64_t versions_max) override;
    Result<service::Journal> journal_of(KeyspaceId chosen) override;
    Task<Result<model::JournalPage>> read_journal(model::JournalQuery query) override {
        return coordinator_.read_journal(std::move(query));
    }
    bool was_dropped(KeyspaceId chosen, model::Origin origin) override;
    ByteView view_of(KeyspaceId keyspace) override;
    Task<Result<service::ScanPage>> scan(model::Context context, service::ScanFrom from) override;
    Task<Result<Hlc>> walk_keys(model::Context context, TakeKey take) override;
    Task<Result<model::KeyCount>> count_keys(model::Context context) override;
    Task<Result<Hlc>> flush(model::Context context) override;
    std::vector<KeyspaceId> children(KeyspaceId keyspace) override;
    std::string home_of(KeyspaceId keyspace, ByteView key) override;
    Result<void> check_is_here(KeyspaceId keyspace) override {
        return coordinator_.border().check_here(keyspace);
    }
    std::vector<model::SlotRange> partitions(KeyspaceId keyspace) override;
    std::optional<Hlc> split_at(KeyspaceId keyspace, model::SlotRange slots) override;
    Task<Result<model::EventPage>> listen(model::EventQuery query) override;

    Result<service::Keyspace> find_keyspace(ByteView name) override;
    Result<service::Keyspace> find_numbered(std::uint64_t database) override;
    model::MemoryLimit limit_of(KeyspaceId keyspace) override;
    Task<Result<void>> set_limit(KeyspaceId keyspace, service::LimitChange change,
                                 time::Budget budget) override;
    std::uint64_t copies_certain(KeyspaceId keyspace) override;
    Result<std::vector<service::ServedSlots>> topology(KeyspaceId keyspace) override;
    std::optional<service::Member> led_elsewhere(KeyspaceId keyspace, SlotId slot) override;
    service::NodeFacts facts() override;
    const model::SharedSettings& settings() override { return copy_.state().contents().settings; }
    Task<Result<void>> change_settings(std::vector<model::SettingChange> changes,
                                       time::Budget budget) override;
    Task<Result<model::ProposalId>> new_id() override;
    base::ClusterId id() override { return copy_.state().cluster().id; }
    Hlc now() override;
    const model::Losses& losses() override { return coordinator_.losses(); }
    std::string region_of(NodeId node) override;
    // For a place without a region, returns the nearest region.
    Result<service::Region> find_region(ByteView name) override;
    service::Region region_of_client(ByteView address) override;

private:
    // served_recordings.cc: these call their namesakes above with an explanation.
    Task<Result<model::Reply>> record_run(model::Context context, std::vector<model::Op> ops,
                                          std::vector<model::Watched> watched);
    Task<std::vector<Result<model::Done>>> record_run_each(model::Context context,
                                                           std::span<const model::Op> ops);
    void note_subject(const model::Context& context, std::span<const model::Op> ops);

    [[nodiscard]] std::optional<service::Member> member(NodeId node);
    // served_scratch.cc
    Task<Result<model::Reply>> run_in_scratch(model::Context context, std::vector<model::Op> ops,
                                              std::vector<model::Watched> watched);
    Task<std::vector<Result<model::Done>>> run_each_in_scratch(model::Context context,
                                                               std::span<const model::Op> ops);
    Task<Result<service::ScanPage>> scan_scratch(KeyspaceId keyspace, service::ScanFrom from);
    Result<model::Reply> run_in_own_scratch(const model::Context& context,
                                            std::span<const model::Op> ops,
                                            std::span<const model::Watched> watched);

    Task<Result<void>> submit(directory::Command command, time::Budget budget);
    Task<Result<void>> catch_up(time::Budget budget);
    Task<std::vector<Result<model::Done>>> run_each_in_new(model::Context context,
                                                           std::span<const model::Op> ops);

    World& world_;
    clock::DurableClock& clock_;
    const txn::Parts& txn_;
    coordinator::Coordinator& coordinator_;
    control::DirectoryClient& directory_;
    const control::DirectoryCopy& copy_;
    const control::Probes& probes_;
    Databases databases_;
    ClientNetworks networks_;
    Recorder recorder_{world_};
    Scratch scratch_{world_};
    Families families_{world_, coordinator_, copy_.state()};
    world::Counterparts<ServedCluster> reactors_{world_, *this};
};

}  // namespace distkv::node
