#include "cli/arguments.h"

#include <sys/stat.h>

#include <fstream>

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
    const bool is_unbounded = range.max == UINT64_MAX;
    const std::string hint =
        is_unbounded ? "" : "; use " + grouped(range.min) + " to " + grouped(range.max);
    std::uint64_t number = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    if (error == std::errc::result_out_of_range) {
        return fail(Errc::kInvalid, "{} is too large{}", in_quotes(text),
                    is_unbounded ? "; the maximum is 2^64-1" : hint);
    }
    if (error != std::errc() || end != text.data() + text.size()) {
        return fail(Errc::kInvalid, "{} is not a whole number{}", in_quotes(text),
                    is_unbounded ? "; use one like 7" : hint);
    }
    if (number < range.min || number > range.max) {
        return fail(Errc::kInvalid, in_quotes(text) + " is out of range" + hint);
    }
    return number;
}

Result<double> parse_decimal(std::string_view text, DecimalRange range) {
    const double number = base::to_number<double>(text).value_or(NAN);
    // Written so that a NaN is refused too.
    if (!(number >= range.min && number <= range.max)) {
        return fail(Errc::kInvalid, "{} is not a number from {:.0f} to {:.0f}; use one like 2.5",
                    in_quotes(text), range.min, range.max);
    }
    return number;
}

Result<Duration> parse_span(std::string_view text, SpanRange range) {
    const auto wrong = [&](std::string_view what) {
        return fail(Errc::kInvalid, "{}{}; use {} to {} (units: ms, s, m, h)", in_quotes(text),
                    what, exact_text(range.min), exact_text(range.max));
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
    constexpr std::pair<const char*, Duration> kUnits[] = {{"h", 1h},   {"m", 1min}, {"s", 1s},
                                                           {"ms", 1ms}, {"us", 1us}, {"ns", 1ns}};
    if (span == Duration::zero()) {
        return "0s";
    }
    const auto* const unit = std::ranges::find_if(
        kUnits, [span](const auto& each) { return span % each.second == 0ns; });
    return fmt::format("{}{}", span / unit->second, unit->first);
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
