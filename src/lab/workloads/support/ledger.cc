#include "workloads/support/ledger.h"

#include "model/slot.h"
#include "node/assembly.h"

namespace distkv::workloads {

namespace {

constexpr Duration kOutlastsAFailover = 9s;
constexpr Duration kReadBackWithin = 4s;

// Returns the worst progress among the branches, or nullopt if that of any branch is unknown.
std::optional<partition::Progress> worst_of(const node::Running& running, GroupId home, Hlc cut) {
    std::optional<partition::Progress> worst;
    for (const GroupId branch : running.directory.state().followers_of(home)) {
        const auto progress = running.replicator.progress_of(branch, cut);
        if (!progress || !progress->caught_up) {
            return std::nullopt;
        }
        worst = worst.value_or(*progress);
        worst->lag = std::max(worst->lag, progress->lag);
        worst->taken = std::min(worst->taken, progress->taken);
        worst->closed = std::min(worst->closed, progress->closed);
    }
    return worst;
}

}  // namespace

Task<void> Ledger::write(node::Running& running) {
    const std::size_t number = writes_.size();
    const std::string key = "ledger" + std::to_string(number);
    writes_.push_back({.key = key, .slot = model::slot_of(key)});
    const auto reply = co_await running.coordinator.execute(
        {.context = {.keyspace = keyspace_,
                     .budget =
                         time::Budget::starting(running.world.mono_now(), kOutlastsAFailover)},
         .ops = {{key, model::Increment{1}}}});
    Write& write = writes_[number];
    if (reply) {
        write.acknowledged = now_();
        write.stamp = reply->at;
    } else {
        write.refused = reply.error().code != Errc::kUnknown;
    }
}

void Ledger::note_lags(node::Running& running) {
    for (const auto& [group, machine] : running.store.machines()) {
        const partition::Record& home = machine->now();
        auto worst = worst_of(running, group, time::kHlcMax);
        if (!worst || home.state.keyspace != keyspace_ || !running.host.is_current(group) ||
            !running.partitions.standbys.has_permission(group)) {
            continue;
        }
        closed_[home.state.slots.from] = worst->closed;
        worst = worst_of(running, group, std::ranges::min(std::views::values(closed_)));
        if (!worst || closed_.size() < running.directory.state().find(keyspace_)->partitions) {
            continue;
        }
        const std::int64_t before =
            now_() - (worst->lag + time::kServerDrift.over(worst->lag)).count();
        std::vector<Write*> exposed;
        for (Write& write : writes_) {
            if (write.acknowledged && !write.is_outside_rpo && home.state.holds(write.slot) &&
                write.stamp > home.reigns.last().above) {
                exposed.push_back(&write);
            }
        }
        // The RPO has two bounds, a time and a number of writes. Each must hold.
        std::ranges::sort(exposed, std::greater(), &Write::stamp);
        const std::uint64_t behind = worst->committed - worst->taken.value_or(0);
        for (std::size_t later = 0; later < exposed.size(); ++later) {
            exposed[later]->is_outside_rpo =
                later >= behind || *exposed[later]->acknowledged < before;
        }
    }
}

Task<void> Ledger::read_back(node::Running& running) {
    std::vector<model::Op> reads;
    std::vector<std::size_t> numbers;
    for (std::size_t number = 0; number < writes_.size(); ++number) {
        if (!writes_[number].at_the_end) {
            reads.push_back({writes_[number].key, model::Get{}});
            numbers.push_back(number);
        }
    }
    const auto answers = co_await running.coordinator.execute_each(
        {.keyspace = keyspace_,
         .budget = time::Budget::starting(running.world.mono_now(), kReadBackWithin)},
        reads);
    for (std::size_t i = 0; i < answers.size(); ++i) {
        if (answers[i]) {
            writes_[numbers[i]].at_the_end =
                std::get<model::MaybeBytes>(answers[i]->reply.answer).value_or("");
        }
    }
}

std::vector<std::string> Ledger::check(Hlc kept_until) const {
    std::vector<std::string> violations;
    for (const Write& write : writes_) {
        if (!write.at_the_end) {
            continue;
        }
        const bool is_there = !write.at_the_end->empty();
        if (is_there && *write.at_the_end != "1") {
            violations.push_back(write.key + " was incremented once, but is " + *write.at_the_end);
        } else if (is_there && write.refused) {
            violations.push_back(write.key + " was refused, but exists");
        } else if ((!is_there || is_repaired(write)) && write.acknowledged &&
                   (write.stamp <= kept_until || write.is_outside_rpo)) {
            violations.push_back(fmt::format("{} was acknowledged at {} ms, but is lost", write.key,
                                             *write.acknowledged / 1'000'000));
        }
    }
    return violations;
}

bool Ledger::is_repaired(const Write& write) const {
    const auto orphan = orphans_.find(write.key);
    return orphan != orphans_.end() && orphan->second.state == orphans::State::kApplied;
}

std::vector<std::string> Ledger::check_cut(const directory::Failover& failover) const {
    std::vector<std::string> violations;
    for (const Write& write : writes_) {
        if (has_read_orphans_ && write.at_the_end == "1" && !orphans_.contains(write.key) &&
            write.stamp > failover.kept_until && write.stamp <= failover.decided) {
            violations.push_back(write.key + " was written after the cut, but exists");
        }
    }
    return violations;
}

Task<void> Ledger::read_orphans(node::Running& running) {
    const auto all = co_await orphans::list_all(node::orphan_parts(running));
    if (all && !std::exchange(has_read_orphans_, true)) {
        for (const orphans::Listed& one : *all) {
            orphans_.emplace(one.key, one);
        }
    }
}

std::vector<std::string> Ledger::check_orphans(bool all_are_back) const {
    std::vector<std::string> violations;
    if (all_are_back && !has_read_orphans_) {
        return {"the orphans cannot be read"};
    }
    for (const Write& write : writes_) {
        std::size_t waiting = 0;  // Entries that were not written again,
        std::size_t certain = 0;  // and those of them that say that the write is missing.
        for (auto [at, end] = orphans_.equal_range(write.key); at != end; ++at) {
            const orphans::Listed& one = at->second;
            if (one.state != orphans::State::kApplied) {
                ++waiting;
                certain += one.unsure || one.state == orphans::State::kResolving ? 0 : 1;
            }
            if (one.never_acknowledged && !one.unsure && write.acknowledged) {
                violations.push_back(write.key +
                                     " was acknowledged, but its orphan says that it was not");
            }
        }
        if (certain > 1) {
            violations.push_back(write.key + " is listed twice as an orphan");
        } else if (certain > 0 && write.at_the_end == "1") {
            violations.push_back(
                write.key + " is listed as an orphan, but exists" +
                (orphans_.find(write.key)->second.is_resolved() ? "; it was discarded" : ""));
        } else if (all_are_back && write.acknowledged && write.at_the_end == "" && waiting == 0) {
            violations.push_back(write.key + " is lost, but is not listed as an orphan");
        }
    }
    return violations;
}

}  // namespace distkv::workloads
