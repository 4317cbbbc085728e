// Sums of what a partition has, for the comparison of its replicas.

#include "partition/upkeep/upkeep.h"

namespace distkv::partition {

namespace {

constexpr Duration kSumUpEvery = 1s;

}  // namespace

Task<Result<std::uint64_t>> Upkeep::begin_audit(GroupId id) {
    static_cast<void>(CO_TRY(replicas_.lead_now(id)));
    if (!store_.find(id)->now().state.is_decided()) {
        co_return fail(Errc::kRetry, "the partition is not configured yet");
    }
    const raft::Position at = CO_TRY(replicas_.append_control(id, Audit{}));
    CO_TRY(co_await host_.outcome(id, at));
    co_return at.index;
}

Result<Sum> Upkeep::sum_at(GroupId id, std::uint64_t index) const {
    StoreMachine* const machine = store_.find(id);
    if (machine == nullptr || machine->audited().index > index) {
        return fail(Errc::kNotFound, "the checksum at that index is no longer kept");
    }
    const StoreMachine::Audited& audited = machine->audited();
    if (audited.index < index && machine->now().mark.at.index >= index) {
        // The replica restarted past that index, from its disk or from a snapshot.
        return fail(Errc::kNotFound, "this replica skipped that index");
    }
    if (audited.index < index || !audited.sum) {
        return fail(Errc::kRetry, "the checksum is not ready yet");
    }
    CHECK(audited.index == index);
    CHECK(!audited.snapshot, "a finished audit holds no snapshot");
    return Sum{.index = index, .of = *audited.sum, .keys_counted = audited.keys_counted};
}

Task<void> Upkeep::sum_up() {
    for (;;) {
        co_await world_.sleep_for(kSumUpEvery);
        for (const GroupId group : host_.groups()) {
            co_await sum_up(group);
        }
    }
}

// The machine may be destroyed, or get another audit, while this task waits.
Task<void> Upkeep::sum_up(GroupId id) {
    StoreMachine* machine = store_.find(id);
    if (machine == nullptr || !machine->audited().snapshot) {
        co_return;
    }
    const std::uint64_t index = machine->audited().index;
    const std::uint64_t life = machine->life();
    CHECK(index <= machine->now().mark.at.index);
    CHECK(!machine->audited().sum);
    const auto snapshot = std::move(machine->audited().snapshot);
    const auto sum = co_await partition::sum_up(store_, machine->audited().state, *snapshot,
                                                world::Share::kTenth);
    if (!sum) {
        world_.log().error("checksum_failed", {{"group", id}, {"why", sum.error()}});
    }
    machine = store_.find(id);
    if (machine == nullptr || machine->audited().index != index) {
        co_return;
    }
    if (sum && machine->life() == life) {
        machine->audited().sum = *sum;
    } else {
        machine->audited() = {};  // Tells callers not to wait for this sum.
    }
}

}  // namespace distkv::partition
