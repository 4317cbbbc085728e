// Checks that the replicas of a group have the same checksum at the same log index.
#pragma once

#include "sim/report.h"
#include "storage/checksum.h"

namespace distkv::workloads {

class Checksums {
public:
    using Position = std::pair<GroupId, std::uint64_t>;  // A group, and an index in its log.

    void add(Position at, NodeId node, const storage::Checksum& sum) {
        sums_[at][node] = fmt::format("{}.{} of {} keys", sum.high, sum.low, sum.keys);
    }

    void compare(sim::RunReport& report) const {
        std::uint64_t& compared = report.figures["checksums compared"];
        for (const auto& [at, by_node] : sums_) {
            const auto& [first, expected] = *by_node.begin();
            compared += by_node.size() - 1;
            for (const auto& [node, sum] : by_node) {
                if (sum != expected) {
                    report.violations.push_back(
                        fmt::format("group {} at index {}: node {} has checksum {}, node {} has {}",
                                    at.first, at.second, node, sum, first, expected));
                }
            }
        }
    }

private:
    std::map<Position, std::map<NodeId, std::string>> sums_;
};

}  // namespace distkv::workloads
