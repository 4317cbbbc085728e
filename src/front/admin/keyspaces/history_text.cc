#include "admin/keyspaces/history_text.h"

#include "directory/contents.h"

namespace distkv::admin {
namespace {

constexpr std::string_view kForEverText = "forever";

struct Unit {
    std::string_view name;
    std::uint64_t ms;
};
constexpr std::array kUnits{Unit{"d", 86'400'000}, Unit{"h", 3'600'000}, Unit{"m", 60'000},
                            Unit{"s", 1'000}, Unit{"ms", 1}};

}  // namespace

Result<std::uint64_t> parse_history(std::string_view text) {
    if (text == kForEverText) {
        return directory::kForEver;
    }
    std::uint64_t number = 0;
    const char* const behind = text.data() + text.size();
    const auto [end, error] = std::from_chars(text.data(), behind, number);
    const auto* unit = std::ranges::find(kUnits, std::string_view(end, behind), &Unit::name);
    if (error != std::errc() || unit == kUnits.end() || number > directory::kForEver / unit->ms) {
        return fail(Errc::kInvalid, base::quoted(text.substr(0, 40)) +
                                        " is not a duration; use 90s, 15m, 24h or 30d, or forever");
    }
    return number * unit->ms;
}

std::string history_text(std::uint64_t history_ms) {
    if (history_ms == directory::kForEver) {
        return std::string(kForEverText);
    }
    if (history_ms == 0) {
        return "0s";
    }
    const auto* unit = std::ranges::find_if(
        kUnits, [history_ms](const Unit& each) { return history_ms % each.ms == 0; });
    return std::to_string(history_ms / unit->ms).append(unit->name);
}

}  // namespace distkv::admin
