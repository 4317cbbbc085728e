#include "service/counters.h"

#include "commands/coordination/guard.h"

namespace distkv::service {

using metrics::Kind;
using metrics::MetricsText;

void Counters::count_guard(const model::OpReply& reply) {
    const commands::Verdict verdict = commands::verdict_of(reply);
    repeats += verdict == commands::Verdict::kRepeated ? 1 : 0;
    mismatches += verdict == commands::Verdict::kMismatch ? 1 : 0;
    fenced += verdict == commands::Verdict::kFenced ? 1 : 0;
}

void write_metrics(const Counters& resp, const HttpCounters& http, MetricsText& text) {
    struct Family {
        ByteView name;
        Kind kind;
        ByteView help;
        std::uint64_t Counters::* value;
    };
    constexpr Family kFamilies[] = {
        {"distkv_clients", Kind::kGauge, "Open client connections.", &Counters::connections_open},
        {"distkv_clients_accepted_total", Kind::kCounter, "Client connections accepted.",
         &Counters::connections_accepted},
        {"distkv_clients_refused_total", Kind::kCounter,
         "Connections refused at the connection limit.", &Counters::connections_refused},
        {"distkv_clients_silent_total", Kind::kCounter, "Connections closed by the idle timeout.",
         &Counters::connections_silent},
        {"distkv_requests_total", Kind::kCounter, "Client requests and commands.",
         &Counters::commands},
        {"distkv_requests_answered_at_once_total", Kind::kCounter,
         "GETs that were answered from memory, without a request.", &Counters::answered_at_once},
        {"distkv_request_errors_total", Kind::kCounter,
         "Error replies; over HTTP, those with status 400 and above.", &Counters::errors},
        {"distkv_protocol_errors_total", Kind::kCounter,
         "Connections closed after a protocol error.", &Counters::protocol_errors},
        {"distkv_idempotent_repeats_total", Kind::kCounter,
         "Requests answered with the stored reply of their idempotency key.", &Counters::repeats},
        {"distkv_idempotent_mismatches_total", Kind::kCounter,
         "Requests refused because their idempotency key had another body.", &Counters::mismatches},
        {"distkv_fenced_requests_total", Kind::kCounter,
         "Requests refused because their fencing token was stale.", &Counters::fenced},
    };
    for (const Family& family : kFamilies) {
        text.family(family.name, family.kind, family.help);
        text.sample({{"protocol", "resp"}}, resp.*family.value);
        if (family.value != &Counters::answered_at_once) {  // HTTP always makes a request.
            text.sample({{"protocol", "http"}}, http.*family.value);
        }
    }
    // HTTP translates these calls into commands.
    constexpr Family kOfCommands[] = {
        {"distkv_reservations_sold_out_total", Kind::kCounter,
         "Reservations that were answered with SOLDOUT.", &Counters::sold_out},
        {"distkv_sequence_blocks_leased_total", Kind::kCounter,
         "Blocks of numbers that this node has leased for SEQUENCE.", &Counters::blocks_leased},
        {"distkv_delmatch_deleted_keys_total", Kind::kCounter,
         "Keys that DELMATCH is known to have deleted.", &Counters::keys_deleted},
        {"distkv_event_wrong_versions_total", Kind::kCounter,
         "Appends of events that were answered with WRONGVERSION.", &Counters::wrong_versions},
        {"distkv_events_folded_total", Kind::kCounter,
         "Events that reducers have folded for ESTATE.", &Counters::events_folded},
        {"distkv_event_states_saved_total", Kind::kCounter,
         "States that ESTATE has saved in event streams.", &Counters::states_saved},
        {"distkv_event_reducer_failures_total", Kind::kCounter,
         "Folds that ended because their reducer failed.", &Counters::failed_reducers},
    };
    for (const Family& family : kOfCommands) {
        text.one(family.name, family.kind, family.help, resp.*family.value);
    }
    text.family("distkv_http_answers_total", Kind::kCounter, "HTTP responses by status.");
    for (const auto& [status, answers] : http.answers) {
        text.sample({{"status", std::to_string(status)}}, answers);
    }
    text.family("distkv_request_seconds", Kind::kHistogram,
                "Latency from receiving a request to writing its reply to the socket.");
    text.sample({{"protocol", "resp"}, {"kind", "read"}}, resp.reads);
    text.sample({{"protocol", "resp"}, {"kind", "write"}}, resp.writes);
    text.sample({{"protocol", "http"}, {"kind", "read"}}, http.reads);
    text.sample({{"protocol", "http"}, {"kind", "write"}}, http.writes);
}

}  // namespace distkv::service
