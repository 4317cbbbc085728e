#include "service/service.h"

namespace distkv::service {

Task<Result<wire::Json>> Service::trace_without_journal(TraceQuery /*query*/) {
    co_return fail(Errc::kInvalid, "this server keeps no journal");
}

void Service::write_access_metrics(metrics::MetricsText& text) {
    using metrics::Kind;
    text.one("distkv_users", Kind::kGauge, "Users, with the default one.", users_.all().size());
    text.one("distkv_open_to_anyone", Kind::kGauge, "1 if clients need no credentials.",
             users_.is_open() ? 1 : 0);
    text.one("distkv_client_bytes_in_flight", Kind::kGauge,
             "Large requests and replies that are under way.", users_.bytes_in_flight.value());
    text.one("distkv_overloads_total", Kind::kCounter,
             "Refusals by a limit on a user, on bytes in flight, or on logins.",
             users_.overloads.value());
    text.family("distkv_user_requests_limited_total", Kind::kCounter,
                "Requests that a user's maxrequests has delayed or refused.");
    for (const access::User* const user : users_.all()) {
        if (user->limits.requests_per_s != 0) {
            const Account& account = *users_.find(user->name);
            text.sample({{"user", user->name}, {"outcome", "delayed"}}, account.delayed.value());
            text.sample({{"user", user->name}, {"outcome", "refused"}}, account.refused.value());
        }
    }
    text.one("distkv_audit_not_forwarded_total", Kind::kCounter,
             "Entries of the audit log that were dropped on their way to audit.forward.",
             audit_.not_forwarded);
    text.family("distkv_audit_total", Kind::kCounter, "Logins, refusals and administrative acts.");
    for (const auto kind : {AuditEntry::kLogin, AuditEntry::kRefusal, AuditEntry::kAct}) {
        text.sample({{"kind", AuditEntry{.kind = kind}.kind_name()}}, audit_.total(kind));
    }
}

Task<std::vector<Counters>> Service::counters_of_node() {
    return all_counters_.ask_all([](const Counters& there) { return there; });
}

// "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01". A later version may append fields.
std::optional<TraceParent> parse_traceparent(ByteView header) {
    constexpr ByteView kShape = "xx-xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx-xxxxxxxxxxxxxxxx-xx";
    const auto fits = [](char c, char shape) {
        return shape == '-' ? c == '-' : (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f');
    };
    const ByteView known = header.substr(0, kShape.size());
    if (!std::ranges::equal(known, kShape, fits) || header.starts_with("ff") ||
        (header != known && (header.starts_with("00") || header[known.size()] != '-'))) {
        return std::nullopt;
    }
    const auto number = [header](std::size_t from, std::size_t digits) {
        std::uint64_t value = 0;
        std::from_chars(header.data() + from, header.data() + from + digits, value, 16);
        return value;
    };
    const TraceParent parent{.trace = {number(3, 16), number(19, 16)},
                             .span = number(36, 16),
                             .is_sampled = (number(53, 2) & 1U) != 0};
    return parent.trace == TraceId{} || parent.span == 0 ? std::nullopt : std::optional(parent);
}

std::string database_name(std::uint64_t number) {
    return number == 0 ? std::string(kDefaultKeyspace) : "db" + std::to_string(number);
}

std::string database_name(std::uint64_t number, const access::User& user) {
    return number == 0 && !user.keyspace.empty() ? user.keyspace : database_name(number);
}

std::optional<std::uint64_t> database_named(ByteView name) {
    for (std::uint64_t number = 0; number < kDatabases; ++number) {
        if (name == database_name(number)) {
            return number;
        }
    }
    return std::nullopt;
}

}  // namespace distkv::service
