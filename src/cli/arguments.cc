#include "cli/arguments.h"

#include <sys/stat.h>

#include <charconv>
#include <cmath>
#include <fstream>

#include "base/digits.h"
#include "cli/text/format.h"
#include "os/endpoint.h"
#include "time/text.h"

namespace distkv::cli {
namespace {

constexpr std::size_t kQuotedMax = 60;
constexpr std::size_t kSpanBytesMax = 40;

}  // namespace

std::string without_password(std::string_view text) {
    const std::size_t scheme = text.find("://");
    if (const std::size_t at = text.rfind('@'); at != std::string_view::npos && scheme < at) {
        return std::string(text.substr(0, scheme)) + "://***" + std::string(text.substr(at));
    }
    return text.starts_with("--pass") && text.contains('=')
               ? std::string(text.substr(0, text.find('='))) + "=***"
               : std::string(text);
}

std::string in_quotes(std::string_view text) {
    const std::string safe = without_password(text);
    const std::string clean = printable(safe.substr(0, kQuotedMax));
    return "'" + clean + (safe.size() > kQuotedMax ? "...'" : "'");
}

Result<std::uint64_t> parse_whole(std::string_view text, WholeRange range) {
    const std::string right =
        range.max == UINT64_MAX ? "" : "; use " + grouped(range.min) + " to " + grouped(range.max);
    std::uint64_t number = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    if (error == std::errc::result_out_of_range) {
        return fail(Errc::kInvalid, in_quotes(text) + " is too large" +
                                        (range.max == UINT64_MAX ? "; the maximum is 2^64-1" : "") +
                                        right);
    }
    if (error != std::errc() || end != text.data() + text.size()) {
        return fail(Errc::kInvalid, in_quotes(text) + " is not a whole number" +
                                        (range.max == UINT64_MAX ? "; use one like 7" : "") +
                                        right);
    }
    if (number < range.min || number > range.max) {
        return fail(Errc::kInvalid, in_quotes(text) + " is out of range" + right);
    }
    return number;
}

Result<double> parse_decimal(std::string_view text, DecimalRange range) {
    const double number = base::to_number<double>(text).value_or(NAN);
    // Written so that a NaN is refused too.
    if (!(number >= range.min && number <= range.max)) {
        return fail(Errc::kInvalid, in_quotes(text) + " is not a number from " +
                                        fixed_decimals(range.min, 0) + " to " +
                                        fixed_decimals(range.max, 0) + "; use one like 2.5");
    }
    return number;
}

Result<Duration> parse_span(std::string_view text, SpanRange range) {
    const auto wrong = [&](std::string_view what) {
        return fail(Errc::kInvalid, in_quotes(text) + std::string(what) + "; use " +
                                        exact_text(range.min) + " to " + exact_text(range.max) +
                                        " (units: ms, s, m, h)");
    };
    if (text.empty() || text.size() > kSpanBytesMax) {
        return wrong(" is not a duration");
    }
    Duration sum{0};
    for (std::string_view rest = text; !rest.empty();) {
        // A part ends where, after its unit, the next number begins.
        std::size_t end = 0;
        while (end < rest.size() && (base::is_digit(rest[end]) || rest[end] == '.')) {
            ++end;
        }
        while (end < rest.size() && !base::is_digit(rest[end])) {
            ++end;
        }
        const auto part = time::parse_duration(rest.substr(0, end));
        if (!part) {
            return wrong(" is not a duration");
        }
        sum = time::saturating_add(sum, *part);
        rest.remove_prefix(end);
    }
    if (sum < range.min || sum > range.max) {
        return wrong(sum < range.min ? " is too short" : " is too long");
    }
    return sum;
}

std::string exact_text(Duration span) {
    struct Unit {
        std::string_view name;
        std::int64_t nanos;
    };
    constexpr std::array kUnits{
        Unit{"h", 3'600'000'000'000}, Unit{"m", 60'000'000'000}, Unit{"s", 1'000'000'000},
        Unit{"ms", 1'000'000},        Unit{"us", 1'000},         Unit{"ns", 1}};
    if (span == Duration::zero()) {
        return "0s";
    }
    const auto unit = std::ranges::find_if(
        kUnits, [&](const Unit& candidate) { return span.count() % candidate.nanos == 0; });
    return std::to_string(span.count() / unit->nanos).append(unit->name);
}

Result<std::vector<std::string>> parse_endpoints(const std::string& text) {
    constexpr std::size_t kEndpointsMax = 64;
    std::vector<std::string> endpoints;
    for (std::string_view rest = text; !rest.empty();) {
        const std::string_view endpoint = rest.substr(0, rest.find(','));
        if (!os::parse_endpoint(endpoint) || endpoints.size() == kEndpointsMax) {
            endpoints.clear();
            break;
        }
        endpoints.emplace_back(endpoint);
        rest.remove_prefix(std::min(endpoint.size() + 1, rest.size()));
    }
    if (endpoints.empty()) {
        return fail(Errc::kInvalid,
                    in_quotes(text) +
                        " is not a list of endpoints; use one like 127.0.0.1:7001,127.0.0.1:7002");
    }
    return endpoints;
}

Result<std::string> read_config_file(const std::string& path) {
    using base::limits::kConfigBytesMax;
    // A pipe or a device may never end, or never begin.
    struct stat about{};
    if (::stat(path.c_str(), &about) != 0) {
        return fail(Errc::kNotFound, "cannot read " + path + "; there is no such file");
    }
    if (!S_ISREG(about.st_mode)) {
        return fail(Errc::kNotFound,
                    "cannot read " + path + "; it is a folder, a pipe or a device, not a file");
    }
    std::ifstream file(path, std::ios::binary);
    std::string text(kConfigBytesMax + 1, '\0');
    file.read(text.data(), static_cast<std::streamsize>(text.size()));
    if (file.bad() || (file.fail() && !file.eof())) {
        return fail(Errc::kNotFound, "cannot read " + path + "; check its permissions");
    }
    text.resize(static_cast<std::size_t>(file.gcount()));
    if (text.size() > kConfigBytesMax) {
        return fail(Errc::kInvalid, path + " is larger than 1 MiB; use a smaller file");
    }
    return text;
}

}  // namespace distkv::cli
