#include "admin/keyspaces/less_protection.h"

namespace distkv::admin {

namespace {

constexpr const char* kLostByActive =
    " would lose the last writes of a region that dies, and refuse strong reads, transactions over "
    "partitions, locks and consumer groups";

std::string lost_by(const directory::State& state, const directory::SetPolicy& command) {
    using directory::Acknowledge;
    using directory::FailoverRule;
    using directory::Mode;
    const directory::Keyspace& keyspace = *state.find(command.keyspace);
    const directory::Protection& before = keyspace.protection;
    const directory::Protection& after = command.policy.protection;
    const std::string name = "'" + keyspace.name + "'";
    if (const directory::Pin& pin = command.policy.pin;
        keyspace.pin.is_set() &&
        (!pin.is_set() || !std::ranges::includes(keyspace.pin.regions, pin.regions))) {
        return name + " could be read and copied in regions that its pin now forbids";
    }
    if (keyspace.is_global() && command.policy.wanted_mode() == Mode::kPrimary) {
        return name + " would acknowledge writes that only its home has, if no region keeps up";
    }
    if (command.policy.has_goal() && command.policy.wanted_mode() == Mode::kActive &&
        keyspace.wanted_mode() != Mode::kActive) {
        return name + kLostByActive;
    }
    if (command.policy.replication_factor < keyspace.replication_factor) {
        return fmt::format("{} would have fewer replicas{}, {} instead of {}", name,
                           keyspace.is_global() ? "" : " in each region",
                           command.policy.replication_factor, keyspace.replication_factor);
    }
    if (keyspace.is_global() || command.policy.is_global()) {
        return command.policy.span().size() < keyspace.span().size() && command.policy.is_global()
                   ? name + " would have its voters in fewer regions"
                   : "";
    }
    if (command.policy.mode() != keyspace.mode()) {
        return name + (command.policy.rules().has_home
                           ? " would take writes only in its home, and refuse escrow counters, "
                             "flags and remove-wins sets"
                           : kLostByActive);
    }
    if (keyspace.regions.size() < 2 || !keyspace.rules().has_standbys) {
        return "";
    }
    if (after.acknowledge == Acknowledge::kAsync && before.acknowledge != Acknowledge::kAsync) {
        return name + " would lose its last acknowledged writes if its home died" +
               (after.failover == FailoverRule::kLossless
                    ? ", and would no longer fail over automatically"
                    : "");
    }
    if (after.acknowledge < before.acknowledge) {
        return name + " would acknowledge writes that only its home has, if no region keeps up";
    }
    if (after.failover == before.failover || after.failover == FailoverRule::kLossless) {
        return "";
    }
    return name + (after.failover == FailoverRule::kManual
                       ? " would take no writes after its home died, until `failover run`"
                       : " would fail over automatically even if that loses acknowledged writes");
}

std::string lost_by(const directory::State& state, const directory::SetRegions& command) {
    const directory::Keyspace& keyspace = *state.find(command.keyspace);
    std::string left;
    for (const directory::RegionId region : keyspace.regions) {
        if (std::ranges::count(command.regions, region) == 0) {
            left += (left.empty() ? "" : " and ") + state.cluster().regions.at(region).name;
        }
    }
    if (left.empty()) {
        return "";
    }
    if (keyspace.has_active()) {
        return fmt::format(
            "'{}' would lose its copy in {}, with every write that has not reached a remaining "
            "region, and every renewal that has reached them too late; `distkv region drop` drains "
            "it first",
            keyspace.name, left);
    }
    return "'" + keyspace.name + "' would lose its copy in " + left +
           (command.regions.size() == 1 ? ", and would not survive the loss of its home" : "");
}

std::string lost_by(const directory::State& /*state*/, const auto& /*command*/) {
    return "";
}

}  // namespace

std::string protection_lost_by(const directory::State& state, const directory::Command& command) {
    return std::visit([&state](const auto& which) { return lost_by(state, which); }, command);
}

}  // namespace distkv::admin
