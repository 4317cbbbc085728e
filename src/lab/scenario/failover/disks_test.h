// Three regions whose disks can go back in time, and a client that remembers what it has written.
#pragma once

#include <gtest/gtest.h>

#include "directory/branch.h"
#include "scenario/nodes/three_nodes_test.h"
#include "workloads/support/ledger.h"

namespace distkv::scenario::test {

inline constexpr Duration kBackedUpAt = 36s;  // Nine nodes have settled by then.
inline constexpr Duration kDiskFailsAt = 40s;
inline constexpr Duration kTakesOverWithin = 15s;

// Virginia has the first nodes, and is the home. The last node is in Tokyo, and stays well.
class Disks : public ThreeNodes {
public:
    Disks(std::uint64_t each, Duration after)
        : ThreeNodes(1, kDiskFailsAt + after, regions_of(each), true),
          each_(each),
          ends_(kDiskFailsAt + after) {
        keep_defaults();
        at(ends_ - 2s, [this](ThreeNodes&) { note_newest(); });
    }

    [[nodiscard]] std::vector<std::uint64_t> region(std::uint64_t number) const {
        std::vector<std::uint64_t> nodes;
        while (nodes.size() < each_) {
            nodes.push_back(number * each_ + nodes.size() + 1);
        }
        return nodes;
    }
    [[nodiscard]] std::uint64_t far() const { return 3 * each_; }
    [[nodiscard]] const directory::State& state() { return running(far())->directory.state(); }
    [[nodiscard]] const directory::Keyspace& keyspace() { return *state().find(kDefault); }

    void order(Duration when, std::function<directory::Command()> command) {
        spawn_at(when, far(), [command = std::move(command)](node::Running& running) {
            return submit(running, command(), 5s);
        });
    }
    void make_async(directory::FailoverRule rule = directory::Protection().failover) {
        order(kBackedUpAt - 4s, [this, rule] {
            return directory::set_policy(
                kDefault, keyspace(), &directory::Policy::protection,
                {.acknowledge = directory::Acknowledge::kAsync, .failover = rule});
        });
    }
    void pause_the_others(Duration when, bool paused) {
        for (const char* const name : {"eu-west", "asia-pac"}) {
            order(when, [=, this] {
                return directory::PauseRegion{kDefault, *state().region_named(name), paused};
            });
        }
    }

    void move_home(Duration when, const char* region) {
        order(when, [=, this] {
            directory::FailOver move{.cause = directory::FailoverCause::kPlanned,
                                     .to = *state().region_named(region)};
            for (const GroupId home : state().branches_in(kDefault)) {
                move.homes[home] = state().find(home)->epoch;
            }
            return move;
        });
    }

    // The nodes lose their power, and start on their disks as of kBackedUpAt.
    void go_back(const std::vector<std::uint64_t>& nodes, Duration down,
                 Duration when = kDiskFailsAt) {
        for (const std::uint64_t node : nodes) {
            sim::Node& its = planet().node({node});
            sim::DiskImage::Backup& backup = backups_[node];
            at(kBackedUpAt, [&its, &backup](ThreeNodes&) { backup = its.disk().back_up(); });
            at(when, [&its, &backup](ThreeNodes&) {
                its.crash();
                its.disk().restore(backup);
            });
            at(when + down, [&its](ThreeNodes&) { its.start(); });
        }
    }

    Task<void> write(node::Running& running) { return ledger_.write(running); }

    // Writes between the backup and the failure, and reads each key once, as soon as it can.
    // Returns what is wrong with the answers.
    std::vector<std::string> run_with_ledger(Duration reads_from = kDiskFailsAt) {
        for (Duration when = kBackedUpAt; when < kDiskFailsAt - 2s; when += 100ms) {
            spawn_at(when, far(), [this](node::Running& running) { return write(running); });
        }
        for (Duration when = reads_from; when < ends_; when += 1s) {
            spawn_at(when, far(),
                     [this](node::Running& running) { return ledger_.read_back(running); });
        }
        run();
        for (const workloads::Ledger::Write& write : ledger_.writes()) {
            EXPECT_TRUE(write.acknowledged && write.at_the_end) << write.key;
        }
        return ledger_.check(time::kHlcMax);
    }

    [[nodiscard]] std::optional<directory::FailoverCause> first_failover() {
        const auto& all = keyspace().failovers;
        return all.empty() ? std::nullopt : std::optional(all.front().cause);
    }

    // Returns the first failover away from a silent home.
    [[nodiscard]] directory::Failover takeover() {
        const auto& all = keyspace().failovers;
        const auto found =
            std::ranges::find(all, directory::FailoverCause::kSilence, &directory::Failover::cause);
        CHECK(found != all.end());
        return *found;
    }

    // Every replica has what any had a moment ago, and every node has the whole directory.
    void expect_all_is_well() {
        for (std::uint64_t node = 1; node <= far(); ++node) {
            EXPECT_TRUE(verdict_at(node).healthy) << verdict_at(node).text;
            EXPECT_EQ(running(node)->directory.state().revision(), state().revision()) << node;
            for (const auto& [group, machine] : running(node)->store.machines()) {
                const partition::Record& record = machine->now();
                EXPECT_GE(record.seen.newest(), newest_.at(partition_of(record)))
                    << "node " << node << ", group " << group.value;
            }
        }
    }
    void expect_writes_go_on() {
        EXPECT_LE(noticed(far(), kDiskFailsAt, 1h).longest / 1ms, kTakesOverWithin / 1ms);
        expect_writes(far(), 4, kDiskFailsAt + kTakesOverWithin);
    }

private:
    static constexpr KeyspaceId kDefault{1};

    using Partition = std::pair<KeyspaceId, SlotId>;
    static Partition partition_of(const partition::Record& record) {
        return {record.state.keyspace, record.state.slots.from};
    }
    void note_newest() {
        for (std::uint64_t node = 1; node <= far(); ++node) {
            if (running(node) == nullptr) {
                continue;
            }
            for (const auto& [group, machine] : running(node)->store.machines()) {
                Hlc& newest = newest_[partition_of(machine->now())];
                newest = std::max(newest, machine->now().seen.newest());
            }
        }
    }

    std::uint64_t each_;
    std::map<Partition, Hlc> newest_;
    Duration ends_;
    workloads::Ledger ledger_{kDefault, [] { return 0; }};
    std::map<std::uint64_t, sim::DiskImage::Backup> backups_;
};

inline const std::vector<std::string> kNothingWrong = {};

}  // namespace distkv::scenario::test
