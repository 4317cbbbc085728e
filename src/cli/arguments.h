// From the words of a command line to values, each within its limits. The error says what was wrong
// and what is expected.
#pragma once

#include "time/instant.h"

namespace distkv::cli {

struct WholeRange {
    std::uint64_t min = 0;
    std::uint64_t max = UINT64_MAX;
};
Result<std::uint64_t> parse_whole(std::string_view text, WholeRange range);

struct DecimalRange {
    double min;
    double max;
};
Result<double> parse_decimal(std::string_view text, DecimalRange range);

struct SpanRange {
    Duration min;
    Duration max;
};
// Parses a span as configuration files write it, or several in a row: "10m", "1h30m".
Result<Duration> parse_span(std::string_view text, SpanRange range);

// Uses the largest unit that leaves no fraction, so parse_span() gives the same span back.
std::string exact_text(Duration span);

// Replaces what may be a password: the part of a URL before its '@', and the value of --password=.
std::string without_password(std::string_view text);

// Returns "'x'", short and without a password. Untrusted text goes into messages only like this.
std::string in_quotes(std::string_view text);

// "HOST:PORT,HOST:PORT".
Result<std::vector<std::string>> parse_endpoints(const std::string& text);

// Reads a whole file that a person wrote. Refuses one that is too large for that.

Result<std::string> read_config_file(const std::string& path);

}  // namespace distkv::cli
