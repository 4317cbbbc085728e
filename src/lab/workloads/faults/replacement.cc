// A spare joins, and an operator drains an old node or removes it after its death. If the cluster
// heals, the operator first waits for that. On another node one replica is corrupted, and bits may
// flip in the log.

#include "directory/branch.h"
#include "workloads/workload.h"

namespace distkv::workloads {

namespace {

constexpr Duration kOperatorPoll = 500ms;
constexpr Duration kOperatorTimeout = 5s;
// An audit that is running misses a new corruption. The next one must end before the final check.
constexpr Duration kTimeToNotice = 48s;

bool is_at_rest(const directory::State& state) {
    return std::ranges::all_of(state.contents().branches, [&state](const auto& at) {
        const directory::Keyspace& keyspace = *state.find(at.second.keyspace);
        return !directory::is_changing(at.second) &&
               directory::wanted_voters(at.second) == keyspace.replication_factor;
    });
}

// With fewer replicas than nodes, the share of a new node may be none.
bool has_its_share(const directory::State& state, NodeId node) {
    std::size_t replicas = 0;
    for (const auto& [group, branch] : state.contents().branches) {
        replicas += branch.replicas.size();
    }
    return !state.branches_on(node).empty() || replicas < node.value;
}

// Whether the node still votes in a group of a keyspace that stays.
bool is_needed(const directory::State& state, NodeId node) {
    return std::ranges::any_of(state.branches_on(node), [&](GroupId group) {
        const directory::Branch& branch = *state.find(group);
        return state.find(branch.keyspace)->state == directory::KeyspaceState::kLive &&
               std::ranges::any_of(branch.replicas, [node](const auto& at) {
                   return at.second.node == node && at.second.votes();
               });
    });
}

// Returns whether the directory's group can survive the loss of a node.
bool is_directory_at_rest(const node::Running& running) {
    const multiraft::GroupView* const group = running.host.find(control::kDirectoryGroup);
    return group != nullptr && !group->core.membership().is_joint() &&
           group->core.membership().voters.size() >= 3;
}

class Replacement final : public Workload {
public:
    explicit Replacement(Testbed& bed) : Workload(bed) {
        if (leaver_ == NodeId{}) {
            return;
        }
        const bool is_replicated = bed.layout.replicas > 1;
        leaver_dies_ = bed.rng.below(2) == 0 && is_replicated;
        bed.facts.corrupted = {1 + (leaver_.value + bed.rng.below(run_.nodes - 1)) % run_.nodes};
        bed.facts.spares_join_at = run_.length / 5;  // The others have settled by then.
        // The log rots only if no node dies. Rot may cost one of three replicas unnoticed.
        rots_ = !run_.calm && !leaver_dies_ && is_replicated && bed.rng.fork("rot").below(2) == 0;
    }

    void start_on_server(world::Scope& tasks, node::Running& running) override {
        tasks.spawn("operator", operate(running));
    }
    void start_on_reactor(world::Scope& tasks, node::Running& running) override {
        tasks.spawn("corruption", corrupt_a_replica(running));
    }

    void check_settled(const node::Running& leader) override {
        const directory::Member* member = leader.directory.state().find(leaver_);
        if (leaver_ != NodeId{} && (member == nullptr || !member->is_removed())) {
            bed_.miss(fmt::format("node {} has not been removed", leaver_));
        }
    }

private:
    Task<void> operate(node::Running& running) {
        while (leaver_ != NodeId{} && running.world.node() != leaver_) {
            co_await running.world.sleep_for(kOperatorPoll);
            // Wait until all nodes have joined, so that no group loses its majority.
            if (bed_.joined.size() == bed_.layout.servers) {
                co_await shrink(running);
            }
        }
    }

    Task<void> shrink(node::Running& running) {
        const directory::State& state = running.directory.state();
        const directory::Member* member = state.find(leaver_);
        if (member == nullptr || member->is_removed()) {
            if (member != nullptr && run_.applications) {
                bed_.bury(
                    leaver_);  // Switch it off, or its blocked clients wait for half a minute.
            }
            co_return;
        }
        const bool all_have_joined = std::ranges::none_of(
            state.contents().members,
            [](const auto& at) { return at.second.state == directory::MemberState::kJoining; });
        const bool is_dead = bed_.dead().contains(leaver_);
        if (is_dead && bed_.facts.heals && is_needed(state, leaver_)) {
            co_return;
        }
        if (is_dead || member->state == directory::MemberState::kDraining) {
            const directory::Remove remove{.node = leaver_, .forced = is_dead};
            const bool may_go =
                is_dead || (state.branches_on(leaver_).empty() && !member->directory_voter);
            if (may_go && co_await submit(running, remove, kOperatorTimeout)) {
                ++(is_dead ? removed_dead_ : drained_);
            }
        } else if (all_have_joined && is_at_rest(state) && is_directory_at_rest(running) &&
                   has_its_share(state, NodeId{bed_.layout.servers})) {
            if (std::exchange(rots_, false)) {
                // By now other replicas have whatever this one loses.
                bed_.after({}, [this] { damage_log(bed_.facts.corrupted); });
            } else if (leaver_dies_) {
                bed_.bury(leaver_);
            } else {
                co_await submit(running, directory::Drain{leaver_}, kOperatorTimeout);
            }
        }
    }

    // Flips bits in the node's log. Then it restarts the node, because only a start reads the log.
    void damage_log(NodeId node) {
        constexpr std::uint64_t kBitsMax = 8;
        for (std::uint64_t bits = 1 + bed_.rng.below(kBitsMax); bits > 0; --bits) {
            bits_flipped_ += bed_.planet.node(node).disk().flip_bit("log") ? 1 : 0;
        }
        bed_.restart(node, 1s);
    }

    // Counts the running replicas whose log reaches the index. Nothing can repair the only one.
    [[nodiscard]] std::ptrdiff_t copies_of(GroupId group, std::uint64_t index) const {
        return std::ranges::count_if(bed_.reactors, [&](const auto& at) {
            const multiraft::GroupView* const here = at.second->host.find(group);
            return here != nullptr && here->core.log().last_index() >= index;
        });
    }

    // Plants a key in one replica, as a faulty disk or a bug would. The other replicas must notice
    // it and replace that replica.
    Task<void> corrupt_a_replica(node::Running& running) {
        if (running.world.node() != bed_.facts.corrupted || corrupted_ > 0) {
            co_return;
        }
        co_await running.world.sleep_for(bed_.time_until(run_.length * 2 / 5));
        while (corrupted_ == 0 && bed_.now() + kTimeToNotice < run_.length) {
            co_await running.world.sleep_for(kOperatorPoll);
            // Three replicas survive the loss of one. The audit drops a corrupt replica if the two
            // others agree, so neither of them may die just then. A dead one gives no checksum.
            if (leaver_dies_ &&
                (!bed_.dead().contains(leaver_) ||
                 (bed_.facts.heals && is_needed(running.directory.state(), leaver_)))) {
                continue;
            }
            for (const auto& [group, machine] : running.store.machines()) {
                const partition::Record& record = machine->now();
                const directory::Branch* wanted = running.directory.state().find(group);
                if (!record.state.is_decided() || wanted == nullptr ||
                    wanted->replicas.size() != 3 || directory::is_changing(*wanted) ||
                    copies_of(group, record.mark.at.index) < 2) {
                    continue;
                }
                const model::KeyName name{record.state.space(), record.state.slots.from, "rot"};
                const crdt::Effect effect{
                    .field = {},
                    .cell = {.dot = {{1}, {{1}, 1}}, .kind = crdt::Kind::kValue, .value = "rot"}};
                storage::Batch batch;
                batch.put(storage::version_key(name, effect.field, effect.cell.dot),
                          crdt::encode_cell(effect.cell));
                if (running.store.engine().apply(batch)) {
                    ++corrupted_;
                    bed_.facts.corrupted_groups.insert(group);
                    break;
                }
            }
        }
    }

    const NodeId leaver_ = bed_.layout.leaver;
    bool leaver_dies_ = false;
    bool rots_ = false;
    std::uint64_t& drained_ = bed_.counter("nodes drained");
    std::uint64_t& removed_dead_ = bed_.counter("dead nodes removed");
    std::uint64_t& bits_flipped_ = bed_.counter("bits flipped");
    std::uint64_t& corrupted_ = bed_.counter("replicas corrupted");
};

}  // namespace

std::unique_ptr<Workload> make_replacement(Testbed& bed) {
    return std::make_unique<Replacement>(bed);
}

}  // namespace distkv::workloads
