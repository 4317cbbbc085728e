#include "service/counters.h"

namespace distkv::service {

using metrics::Kind;
using metrics::MetricsText;

void write_metrics(const Counters& resp, const HttpCounters& http, MetricsText& text) {
    struct Family {
        base::ByteView name;
        Kind kind;
        base::ByteView help;
        std::uint64_t Counters::* value;
    };
    constexpr Family kFamilies[] = {
        {"distkv_clients", Kind::kGauge, "Clients that are connected.",
         &Counters::connections_open},
        {"distkv_clients_accepted_total", Kind::kCounter, "Clients that have connected.",
         &Counters::connections_accepted},
        {"distkv_clients_refused_total", Kind::kCounter,
         "Clients that were sent away because there were too many.",
         &Counters::connections_refused},
        {"distkv_clients_silent_total", Kind::kCounter,
         "Clients that were sent away because they said nothing for too long.",
         &Counters::connections_silent},
        {"distkv_requests_total", Kind::kCounter, "Requests and commands of clients.",
         &Counters::commands},
        {"distkv_requests_answered_at_once_total", Kind::kCounter,
         "Reads that this node could answer without waiting for anybody.",
         &Counters::answered_at_once},
        {"distkv_request_errors_total", Kind::kCounter,
         "Answers that are an error; over HTTP those with status 400 and above.",
         &Counters::errors},
        {"distkv_protocol_errors_total", Kind::kCounter,
         "Clients that were sent away because they did not speak the protocol.",
         &Counters::protocol_errors},
    };
    for (const Family& family : kFamilies) {
        text.family(family.name, family.kind, family.help);
        text.sample({{"protocol", "resp"}}, resp.*family.value);
        text.sample({{"protocol", "http"}}, http.*family.value);
    }
    text.family("distkv_http_answers_total", Kind::kCounter, "Answers over HTTP.");
    for (const auto& [status, answers] : http.answers) {
        text.sample({{"status", std::to_string(status)}}, answers);
    }
    text.family("distkv_request_seconds", Kind::kHistogram,
                "From when a request had arrived until its answer was handed to the system.");
    text.sample({{"protocol", "resp"}, {"kind", "read"}}, resp.reads);
    text.sample({{"protocol", "resp"}, {"kind", "write"}}, resp.writes);
    text.sample({{"protocol", "http"}, {"kind", "read"}}, http.reads);
    text.sample({{"protocol", "http"}, {"kind", "write"}}, http.writes);
}

}  // namespace distkv::service
