// Writes the metrics of what goes wrong for clients over RESP.

#include "node/node_metrics.h"

namespace distkv::node {

using metrics::Kind;
using metrics::MetricsText;

void write_client_errors(const Running& node, MetricsText& text) {
    resp::Statistics& statistics = node.service.statistics();
    text.family("distkv_resp_errors_total", Kind::kCounter, "Error replies over RESP, by code.");
    for (const auto& [code, count] : statistics.known_errors) {
        text.sample({{"code", code}}, count);
    }
    std::erase_if(statistics.mixed_levels, [&node](const auto& at) {
        return !node.directory.state().keyspace_named(at.first.first);
    });
    text.family("distkv_writes_after_weaker_reads_total", Kind::kCounter,
                "Writes whose connection had just read at a weaker level than the keyspace's.");
    for (const auto& [of, count] : statistics.mixed_levels) {
        const auto* const read =
            std::ranges::find(model::kLevels, of.second, &model::NamedLevel::level);
        text.sample({{"keyspace", of.first}, {"read", read->name}}, count);
    }
}

}  // namespace distkv::node
