// What is wrong with a node for now. Most conditions bar it from leading: its groups move to other
// leaders, and come back afterwards. Each probe carries the node's conditions.
#pragma once

#include "base/prelude.h"

namespace distkv::control {

// Each is one bit on the wire, so a number must never be reused.
enum class Condition : std::uint8_t {
    kStopping = 0,   // It is about to stop.
    kDiskLow = 1,    // Its disk is nearly full.
    kDiskHangs = 2,  // Its disk finishes no write. It still sends probes, but hears nothing.
    kDiskFull = 3,   // Beside kDiskLow: it refuses even the directory's entries.
    kHomeWaits = 4,  // A home that it leads has no permission. A new leader would not help.
    kCutOff = 5,  // It cannot read the directory, so its homes are about to lose their permission.
    kOutdated = 6,        // An active branch that it leads has lost committed entries.
    kRegionsDiffer = 7,   // It has compared regions that have the same writes.
    kFutureStamps = 8,    // An active branch that it leads refuses writes that are stamped ahead.
    kUnsigned = 9,        // It is late in signing the journal of an audited keyspace.
    kRefusesWrites = 10,  // Those of a node whose messages come faster than light.
    kAhead = 11,          // Its stamps are ahead of the time, because its clock once was.
    // It has not heard another voter of a global partition since it started. If its own disk is an
    // older copy, only that voter may have the latest writes.
    kUnconfirmed = 12,
    kDiverged = 13,  // One of its replicas has committed entries that the group has lost.
    // Probes carry these only from feature level 2 on: they would bar leading at release 1.0.
    kSagaIsParked = 14,
    kViewIsParked = 15,
    kDamageStays = 16,  // It has found replicas that differ, and could give up none of them.
    kOpenOrphans = 17,  // It leads a list of orphans, of which some wait for an operator.
};

class Conditions {
public:
    Conditions() = default;
    explicit Conditions(std::uint64_t bits) : bits_(bits) {}

    // Also counts conditions that this version does not know.
    [[nodiscard]] bool bar_leading() const {
        return (bits_ & ~bit(Condition::kHomeWaits) & ~bit(Condition::kOutdated) &
                ~bit(Condition::kRegionsDiffer) & ~bit(Condition::kFutureStamps) &
                ~bit(Condition::kUnsigned) & ~bit(Condition::kRefusesWrites) &
                ~bit(Condition::kUnconfirmed) & ~bit(Condition::kDiverged) &
                ~bit(Condition::kSagaIsParked) & ~bit(Condition::kViewIsParked) &
                ~bit(Condition::kDamageStays) & ~bit(Condition::kOpenOrphans)) != 0;
    }
    [[nodiscard]] bool has(Condition why) const { return (bits_ & bit(why)) != 0; }
    void set(Condition why, bool holds) { bits_ = holds ? bits_ | bit(why) : bits_ & ~bit(why); }

    [[nodiscard]] std::uint64_t bits() const { return bits_; }
    bool operator==(const Conditions&) const = default;

private:
    static constexpr std::uint64_t bit(Condition why) {
        return std::uint64_t{1} << static_cast<unsigned>(why);
    }
    std::uint64_t bits_ = 0;
};

}  // namespace distkv::control
