// The part of a node that signs. It follows the journal of each audited replica here, up to the
// safe time, and keeps its chain. No write waits for it.
//
//     signing.key             in the data directory (chain.h); the program makes it
//     chains/KEYSPACE-SLOT    the last statement, in JSON; replaced at most once a minute
//
// A crash loses only work: the notary resumes from the file, and hashes the rest again.
#pragma once

#include "audit/chain.h"
#include "control/probes/probes.h"
#include "partition/partitions.h"
#include "service/cluster.h"

namespace distkv::audit {

Bytes encode(const partition::OwnPage& page);
Result<partition::OwnPage> decode_own_page(ByteView bytes);

class Notary {
public:
    struct Parts {
        World& world;
        peer::Calls& calls;
        partition::Partitions& partitions;
        control::DirectoryCopy& copy;
        control::Probes& probes;
        service::Cluster& cluster;
    };
    explicit Notary(const Parts& parts);

    Task<void> run();

    struct Replica {
        NodeId node;
        GroupId group;
    };
    // Asks the replica's node to sign its chain up to now. If catching up takes more than two
    // seconds, the node signs as far as it has come.
    Task<Result<Statement>> statement_of(Replica replica);
    // The keyspace need not be audited. With a key, the page has only its changes, and flushes.
    Task<Result<partition::OwnPage>> page_of(Replica replica, Hlc after, std::optional<Bytes> key);

    // Returns, for each audited keyspace with replicas here, how far its chains lag behind the
    // present.
    [[nodiscard]] std::map<KeyspaceId, Duration> lags() const;

private:
    struct Question;
    struct Followed {
        Followed(World& world, Chain blank)
            : chain(std::move(blank)),
              current_at(world.mono_now()),
              asked(world.scheduler()),
              task(world.scheduler()) {}

        Chain chain;
        std::optional<Chain> saved;
        MonoTime save_from = MonoTime::min();
        Hlc wanted;  // The stamp up to which a request for a statement needs the chain.
        MonoTime current_at;
        world::Signal asked;
        world::Scope task;
    };

    void follow_directory();
    Task<void> remove_old_files();
    Task<void> follow(GroupId group, Followed& one);
    Task<Result<void>> load(Followed& one);
    Task<Result<void>> catch_up(GroupId group, Followed& one);
    bool take_losses(Chain& chain);
    Task<Result<void>> save(Followed& one);
    [[nodiscard]] Hlc newest_of(GroupId group) const;
    [[nodiscard]] bool is_excused(GroupId group) const;

    Task<Result<Bytes>> ask(NodeId node, Question question);
    Task<Result<Bytes>> serve(peer::Call& call, Bytes bytes);
    Task<Result<Statement>> sign_now(GroupId group);
    Task<Result<partition::OwnPage>> read(Question question);

    Parts parts_;
    World& world_ = parts_.world;
    std::optional<SigningKey> key_;
    std::map<GroupId, Followed> followed_;
};

// Returns the voters of a partition in all regions.
std::vector<Notary::Replica> voters_of(const directory::State& state, GroupId home);

}  // namespace distkv::audit
