#include "load/recipe.h"

#include <numeric>

namespace distkv::load {

namespace {

struct Named {
    std::string_view name;
    Recipe recipe;
};
constexpr Named kNamed[] = {
    {"a", {{50, 50, 0, 0}, Distribution::kZipfian}},
    {"b", {{95, 5, 0, 0}, Distribution::kZipfian}},
    {"c", {{100, 0, 0, 0}, Distribution::kZipfian}},
    {"d", {{95, 0, 5, 0}, Distribution::kLatest}},
    {"f", {{50, 0, 0, 50}, Distribution::kZipfian}},
    {"get", {{100, 0, 0, 0}, Distribution::kUniform}},
    {"set", {{0, 100, 0, 0}, Distribution::kUniform}},
    {"put", {{0, 100, 0, 0}, Distribution::kUniform}},
};

std::unexpected<Error> no_recipe() {
    return fail(Errc::kInvalid,
                "unknown workload; use a, b, c, d, f, get, set, or percentages of read, update, "
                "insert and modify that add up to 100, such as read=80,update=20");
}

// Adds a share such as "read=80" to the recipe.
bool add_share(std::string_view text, Recipe& recipe) {
    const std::size_t equals = std::min(text.find('='), text.size());
    const auto* const action = std::ranges::find(kActionNames, text.substr(0, equals));
    if (action == kActionNames.end() || equals == text.size()) {
        return false;
    }
    std::uint8_t percent = 0;
    const char* const end = text.data() + text.size();
    const auto [stopped, error] = std::from_chars(text.data() + equals + 1, end, percent);
    recipe.percent[action - kActionNames.begin()] += percent;
    return error == std::errc() && stopped == end && percent <= 100;
}

}  // namespace

Result<Recipe> parse_recipe(std::string_view text) {
    if (text == "e") {
        return fail(Errc::kInvalid,
                    "workload e needs ordered range scans, for which Redis has no "
                    "command; use a, b, c, d or f");
    }
    if (const auto* const named = std::ranges::find(kNamed, text, &Named::name);
        named != std::end(kNamed)) {
        return named->recipe;
    }
    Recipe recipe;
    for (std::string_view rest = text; !rest.empty();) {
        const std::string_view share = rest.substr(0, rest.find(','));
        if (!add_share(share, recipe)) {
            return no_recipe();
        }
        rest.remove_prefix(std::min(share.size() + 1, rest.size()));
    }
    if (std::accumulate(recipe.percent.begin(), recipe.percent.end(), 0U) != 100) {
        return no_recipe();
    }
    return recipe;
}

Result<Distribution> parse_distribution(std::string_view text) {
    const auto* const found = std::ranges::find(kDistributionNames, text);
    if (found == kDistributionNames.end()) {
        return fail(Errc::kInvalid,
                    "unknown distribution; use uniform, zipfian, latest or sequential");
    }
    return static_cast<Distribution>(found - kDistributionNames.begin());
}

}  // namespace distkv::load
