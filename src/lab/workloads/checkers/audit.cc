// Reads every replica near the end of the run, when the writes have stopped, and checks:
//
//  - The replicas of a group hold the same data at the same log index, and count their keys right.
//  - A home and its branches hold the same data at the same index of the home's log.

#include "crdt/merge.h"
#include "partition/machine/sum.h"
#include "storage/key_load.h"
#include "workloads/support/checksums.h"
#include "workloads/workload.h"

namespace distkv::workloads {

using storage::VersionWalk;

namespace {

constexpr Duration kAuditBefore = 5s;  // Before the end of the run.
constexpr std::size_t kPrefetchBytes = std::size_t{256} << 10;

using SlotAndKey = std::pair<SlotId, std::string>;
using Contents = std::map<SlotAndKey, std::string>;

// Returns a digest of each live key. The names omit the space, which differs from group to group.
Task<Result<Contents>> contents_of(partition::Store& store, partition::Record record,
                                   const storage::Snapshot& at) {
    Contents contents;
    const storage::Range rows = storage::slots(record.state.space(), record.state.slots);
    VersionWalk walk = CO_TRY(VersionWalk::over(store.engine(), rows, &at, &record.seen));
    storage::WalkResult place = CO_TRY(walk.seek(rows.from));
    std::map<SlotAndKey, crdt::KeyState> states;
    while (place != storage::WalkResult::kEnd) {
        if (place == storage::WalkResult::kWouldBlock) {
            CO_TRY(co_await store.engine().prefetch_ranges({walk.missing()}, kPrefetchBytes, &at));
            place = CO_TRY(walk.resume());
            continue;
        }
        if (place == storage::WalkResult::kAtCell) {
            const storage::VersionKey row = CO_TRY(walk.key());
            crdt::Effect cell = CO_TRY(walk.cell());
            states[{row.name.slot, row.name.key}].put(std::move(cell));
        }
        place = CO_TRY(walk.next());
    }
    for (const auto& [name, state] : states) {
        base::Encoder digest;
        if (crdt::digest(state, digest)) {
            contents[name] = digest.view();
        }
    }
    co_return contents;
}

Contents within(model::SlotRange slots, const Contents& contents) {
    return {contents.lower_bound({slots.from, ""}), contents.lower_bound({slots.until, ""})};
}

std::string first_difference(const Contents& one, const Contents& other) {
    for (const auto& [name, cells] : one) {
        const auto found = other.find(name);
        if (found == other.end() || found->second != cells) {
            return name.second + (found == other.end() ? " is missing" : " differs");
        }
    }
    return one == other ? "" : "it has extra keys";
}

class Audit final : public Workload {
public:
    explicit Audit(Testbed& bed) : Workload(bed) {
        bed.on.stop.emplace_back([this](const node::Running& running) {
            replaced_ += running.auditor.counts().replaced;
        });
    }

    void start_on_reactor(world::Scope& tasks, node::Running& running) override {
        tasks.spawn("auditor", audit(running));
    }

    void check() override {
        checksums_.compare(bed_.report);
        for (const auto& [at, replicas] : contents_) {
            const auto home = std::ranges::find(replicas, at.first, &Replica::group);
            for (const Replica& replica : replicas) {
                if (home == replicas.end() || replica.group == at.first) {
                    continue;
                }
                ++branches_compared_;
                // Each group learns of a split by itself, so one of the two may have given up the
                // upper half already. That half is then a partition of its own.
                const std::string difference = first_difference(
                    within(replica.slots, home->contents), within(home->slots, replica.contents));
                if (!difference.empty()) {
                    bed_.violate(fmt::format(
                        "group {} on node {} has followed group {} up to index {}, but {}",
                        replica.group, replica.node, at.first, at.second, difference));
                }
            }
        }
    }

private:
    struct Replica {
        NodeId node;
        GroupId group;
        model::SlotRange slots;
        Contents contents;
    };

    Task<void> audit(node::Running& running) {
        co_await running.world.sleep_for(bed_.time_until(run_.length - kAuditBefore));
        std::vector<GroupId> groups;
        for (const auto& [group, machine] : running.store.machines()) {
            groups.push_back(group);
        }
        for (const GroupId group : groups) {
            const partition::StoreMachine* machine = running.store.find(group);
            // Skip a replica that is being loaded or copied. Also skip one that has crashed and has
            // no leader yet: its store may hold rows of later states.
            if (machine == nullptr || !machine->now().state.is_decided() ||
                machine->now().mark.at.index == 0 || !machine->now().is_whole() ||
                !machine->is_exact()) {
                continue;
            }
            const partition::Record record = machine->now();
            const auto snapshot = running.store.engine().snapshot();
            const auto sum = co_await partition::sum_up(running.store, record.state, *snapshot,
                                                        world::Share::kHalf);
            if (!sum) {
                bed_.violate(
                    fmt::format("the checksum of group {} failed: {}", group, sum.error()));
                co_return;
            }
            // Replicas at the same index have removed the same expired keys.
            checksums_.add({group, record.mark.at.index}, running.world.node(), *sum);
            if (static_cast<std::int64_t>(sum->keys) != record.counts.keys) {
                bed_.violate(fmt::format("group {} counts {} keys, but has {}", group,
                                         record.counts.keys, sum->keys));
            }
            if (run_.branches) {
                co_await read_all(running, group);
            }
        }
    }

    Task<void> read_all(node::Running& running, GroupId group) {
        const partition::StoreMachine* const machine = running.store.find(group);
        if (machine == nullptr || !machine->now().state.is_decided() || !machine->is_exact()) {
            co_return;
        }
        const partition::Record record = machine->now();
        const auto snapshot = running.store.engine().snapshot();
        auto contents = co_await contents_of(running.store, record, *snapshot);
        if (!contents) {
            bed_.violate(fmt::format("group {} cannot be read: {}", group, contents.error()));
            co_return;
        }
        const auto at = record.state.is_home()
                            ? Checksums::Position{group, record.mark.at.index}
                            : Checksums::Position{record.followed.source, record.followed.index};
        contents_[at].push_back(
            {running.world.node(), group, record.state.slots, *std::move(contents)});
    }

    Checksums checksums_;
    std::map<Checksums::Position, std::vector<Replica>>
        contents_;  // By position in the home's log.
    std::uint64_t& branches_compared_ = bed_.counter("branches compared");
    std::uint64_t& replaced_ = bed_.counter("replicas replaced");  // By the nodes' own audits.
};

}  // namespace

std::unique_ptr<Workload> make_audit(Testbed& bed) {
    return std::make_unique<Audit>(bed);
}

}  // namespace distkv::workloads
