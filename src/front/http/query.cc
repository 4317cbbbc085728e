#include "http/query.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <string>

#include "model/past.h"
#include "time/moment_text.h"

namespace distkv::http {

using base::Result;

namespace {

constexpr double kMillisMax = 1000.0 * 366 * 86'400 * 1000;  // A thousand years.

std::unexpected<base::Error> wrong(const std::string& what) {
    return base::fail(base::Errc::kInvalid, what);
}

// Rounds up to whole milliseconds, so that no key expires early.
Result<model::Lifetime> lifetime_in(const wire::HttpTarget::Parameter& said, double millis_each) {
    double amount = 0;
    const char* end = said.value.data() + said.value.size();
    const auto [stopped, error] =
        std::from_chars(said.value.data(), end, amount, std::chars_format::fixed);
    const double millis = std::ceil(amount * millis_each);
    if (error != std::errc() || stopped != end || !(millis >= 1 && millis <= kMillisMax)) {
        return wrong(said.name + " must be a number above 0, at most a thousand years");
    }
    return model::Lifetime{model::Lifetime::Kind::kFor, static_cast<std::int64_t>(millis)};
}

}  // namespace

Result<model::Lifetime> http_ttl(const wire::HttpTarget& target) {
    if (target.query.empty()) {
        return model::Lifetime();
    }
    const wire::HttpTarget::Parameter& said = target.query.front();
    if (target.query.size() > 1 || (said.name != "ttl" && said.name != "ttl_ms")) {
        return wrong(
            "invalid query; PUT takes either ttl=SECONDS or ttl_ms=MILLISECONDS, and "
            "write_level=quorum or strong");
    }
    return lifetime_in(said, said.name == "ttl" ? 1000 : 1);
}

Result<HttpView> http_view(const wire::HttpTarget& target, time::WallTime now) {
    constexpr std::uint64_t kVersions = 100;
    HttpView view;
    std::uint64_t limit = 0;
    for (const auto& [name, value] : target.query) {
        if (name == "as_of" && !view.as_of) {
            std::string moment = value;
            std::ranges::replace(moment, ' ', '+');  // A '+' in a query was decoded as a space.
            view.as_of = TRY(time::parse_past(moment, now));
        } else if (name == "certificate" && value == "true") {
            view.certificate = true;
        } else if (name == "history" && value == "true") {
            view.versions_max = kVersions;
        } else if (name == "limit") {
            const char* const end = value.data() + value.size();
            const auto read = std::from_chars(value.data(), end, limit);
            if (read.ec != std::errc() || read.ptr != end || limit == 0 ||
                limit > model::kPastVersionsMax) {
                return wrong("limit must be a number from 1 to " +
                             std::to_string(model::kPastVersionsMax));
            }
        } else if (!TRY(service::take_parameter(name, value, view.consistency))) {
            return wrong(
                "invalid query; GET takes level=strong, session, eventual or bounded with "
                "max_staleness=500ms, on_lag=redirect, wait, downgrade or fail, certificate=true, "
                "as_of=MOMENT, and history=true with limit=NUMBER");
        }
    }
    if (limit > 0 && view.versions_max == 0) {
        return wrong("limit requires history=true");
    }
    view.versions_max = limit > 0 ? limit : view.versions_max;
    return view;
}

Result<void> http_no_query(const wire::HttpTarget& target) {
    return target.query.empty()
               ? Result<void>()
               : wrong("invalid query; the only parameter here is write_level=quorum|strong");
}

}  // namespace distkv::http
