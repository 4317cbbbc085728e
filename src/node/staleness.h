// Measures how far the copies that this reactor leads are behind other regions. It samples in the
// background, so reads pay nothing. A sample is the age of a keyspace's oldest partition here,
// which is the figure that a read at the level `bounded` is checked against. It does not depend on
// any wall clock.
#pragma once

#include "control/probes/recent_durations.h"
#include "metrics/metrics_text.h"
#include "node/assembly.h"

namespace distkv::node {

class StalenessWatch {
public:
    explicit StalenessWatch(Running& node) : node_(node) {}

    Task<void> run();
    // Returns the greatest age that is known now.
    [[nodiscard]] std::optional<Duration> worst() const;
    void write_metrics(metrics::MetricsText& text) const;

private:
    using Source = std::pair<KeyspaceId, model::RegionId>;  // The region that writes.
    [[nodiscard]] std::map<Source, Duration> ages() const;

    Running& node_;
    std::map<Source, control::RecentDurations> samples_;
};

}  // namespace distkv::node
