#include "resp/totals.h"

#include "resp/session.h"

namespace distkv::resp {

namespace {

Totals totals_of_reactor(RespService& service) {
    using service::Counters;
    const Statistics& statistics = service.statistics();
    const auto since_reset = [&](std::uint64_t Counters::* what) {
        return service.counters().*what - statistics.at_reset.*what;
    };
    const MonoTime now = service.world().pass_began();
    service.statistics().traffic.sample(now, service.counters().commands);
    const Traffic::Sample& before = statistics.traffic.older;
    const auto per_second = [&](std::uint64_t count) {
        return count * 1000 / std::max<std::uint64_t>(1, time::to_micros(now - before.at) / 1000);
    };
    const Traffic::Sample& since = statistics.traffic.newer;
    const Tracking::Sizes tracking = service.tracking().sizes();
    Totals own{
        .fields = {{"connected_clients", service.counters().connections_open},
                   {"total_connections_received", since_reset(&Counters::connections_accepted)},
                   {"rejected_connections", since_reset(&Counters::connections_refused)},
                   {"total_commands_processed", since_reset(&Counters::commands)},
                   {"total_error_replies", since_reset(&Counters::errors)},
                   {"protocol_errors", since_reset(&Counters::protocol_errors)},
                   {"total_net_input_bytes", statistics.traffic.bytes_in},
                   {"total_net_output_bytes", statistics.traffic.bytes_out},
                   {"total_reads_processed", statistics.traffic.reads},
                   {"total_writes_processed", statistics.traffic.writes},
                   {"client_recent_max_input_buffer",
                    std::max(before.input_bytes_max, since.input_bytes_max)},
                   {"client_recent_max_output_buffer",
                    std::max(before.output_bytes_max, since.output_bytes_max)},
                   {"tracking_total_keys", tracking.keys},
                   {"tracking_total_items", tracking.readers},
                   {"tracking_total_prefixes", tracking.prefixes},
                   {"used_memory_scripts", service.scripts().code_bytes()},
                   {"instantaneous_ops_per_sec",
                    per_second(service.counters().commands - before.commands)},
                   {"instantaneous_input_kbps",
                    per_second(statistics.traffic.bytes_in - before.bytes_in)},
                   {"instantaneous_output_kbps",
                    per_second(statistics.traffic.bytes_out - before.bytes_out)},
                   {"keyspace_hits", statistics.traffic.hits},
                   {"keyspace_misses", statistics.traffic.misses},
                   {"expired_keys", service.cluster().keys().expired_keys()}},
        .errors = statistics.errors};
    std::uint64_t& blocked = own.fields["blocked_clients"];
    std::uint64_t& subscribed = own.fields["pubsub_clients"];
    std::uint64_t& tracked = own.fields["tracking_clients"];
    std::uint64_t& timed = own.fields["clients_in_timeout_table"];
    std::uint64_t& buffered = own.fields["mem_clients_normal"];
    for (const auto& [id, session] : service.sessions().by_id) {
        blocked += session->is_blocked() ? 1 : 0;
        timed += session->awaits_timeout() ? 1 : 0;
        buffered += session->buffered_bytes();
        subscribed += session->client().subscribed.empty() ? 0 : 1;
        tracked += session->client().tracked ? 1 : 0;
    }
    for (std::size_t i = 0; i < statistics.calls.size(); ++i) {
        if (const auto& [count, rejected, failed, took, latencies] = statistics.calls[i];
            count + rejected > 0 || latencies) {
            own.calls[i] = {count, rejected, failed, took,
                            latencies ? std::optional(*latencies) : std::nullopt};
        }
    }
    return own;
}

}  // namespace

Task<Totals> totals_of_node(RespService& service) {
    const std::vector<Totals> each = co_await service.reactors().ask_all(&totals_of_reactor);
    Totals all;
    for (const Totals& one : each) {
        for (const auto& [name, count] : one.fields) {
            std::uint64_t& total = all.fields[name];
            total = name.contains("_max_") ? std::max(total, count) : total + count;
        }
        for (const auto& [code, count] : one.errors) {
            all.errors[code] += count;
        }
        for (const auto& [place, calls] : one.calls) {
            Totals::Calls& sum = all.calls[place];
            sum.count += calls.count;
            sum.rejected += calls.rejected;
            sum.failed += calls.failed;
            sum.took += calls.took;
            if (calls.latencies) {
                (sum.latencies ? *sum.latencies : sum.latencies.emplace()).add(*calls.latencies);
            }
        }
    }
    co_return all;
}

}  // namespace distkv::resp
