#include "http/query.h"

#include <charconv>
#include <cmath>

#include "base/digits.h"
#include "model/past.h"
#include "time/text.h"

namespace distkv::http {

namespace {

constexpr double kMillisMax = 1000.0 * 366 * 86'400 * 1000;  // A thousand years.

std::unexpected<Error> wrong(const std::string& what) {
    return fail(Errc::kInvalid, what);
}

// Rounds up to whole milliseconds, so that no key expires early.
Result<model::Lifetime> lifetime_in(const std::string& name, ByteView said, double millis_each) {
    double amount = 0;
    const char* end = said.data() + said.size();
    const auto [stopped, error] =
        std::from_chars(said.data(), end, amount, std::chars_format::fixed);
    const double millis = std::ceil(amount * millis_each);
    if (error != std::errc() || stopped != end || !(millis >= 1 && millis <= kMillisMax)) {
        return wrong(name + " must be a number above 0, at most a thousand years");
    }
    return model::Lifetime{model::Lifetime::Kind::kFor, static_cast<std::int64_t>(millis)};
}

}  // namespace

Result<model::Lifetime> http_ttl(const wire::HttpTarget& target) {
    const auto seconds = target.find("ttl");
    const auto millis = target.find("ttl_ms");
    if (seconds && millis) {
        return wrong("the expiry is given twice; use either ttl or ttl_ms");
    }
    return seconds  ? lifetime_in("ttl", *seconds, 1000)
           : millis ? lifetime_in("ttl_ms", *millis, 1)
                    : model::Lifetime();
}

Result<HttpView> http_view(const wire::HttpTarget& target, WallTime now) {
    constexpr std::uint64_t kVersions = 100;
    HttpView view;
    view.consistency = TRY(http_consistency(target));
    view.certificate = TRY(http_flag(target, "certificate"));
    if (const auto said = target.find("as_of")) {
        std::string moment(*said);
        std::ranges::replace(moment, ' ', '+');  // A '+' in a query was decoded as a space.
        view.as_of = TRY(time::parse_past(moment, now));
    }
    const auto limit =
        TRY(http_number(target, "limit", {.min = 1, .max = model::kPastVersionsMax}));
    if (TRY(http_flag(target, "history"))) {
        view.versions_max = limit.value_or(kVersions);
    } else if (limit) {
        return wrong("limit requires history=true");
    }
    return view;
}

Result<service::Consistency> http_consistency(const wire::HttpTarget& target) {
    service::Consistency said;
    for (const auto& [name, value] : target.query) {
        static_cast<void>(TRY(service::take_parameter(name, value, said)));
    }
    return said;
}

Result<bool> http_flag(const wire::HttpTarget& target, ByteView name) {
    const ByteView said = target.find(name).value_or("false");
    if (said != "true" && said != "false") {
        return wrong(fmt::format("{} must be true or false", name));
    }
    return said == "true";
}

Result<std::optional<std::uint64_t>> http_number(const wire::HttpTarget& target, ByteView name,
                                                 HttpRange range) {
    const auto said = target.find(name);
    if (!said) {
        return std::nullopt;
    }
    const auto number = base::to_number<std::uint64_t>(*said);
    if (!number || *number < range.min || *number > range.max) {
        return wrong(fmt::format("{} must be a number from {} to {}", name, range.min, range.max));
    }
    return number;
}

}  // namespace distkv::http
