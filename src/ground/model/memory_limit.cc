#include "model/memory_limit.h"

namespace distkv::model {

namespace {

constexpr std::array<std::string_view, 8> kPolicyNames = {
    "volatile-lru", "volatile-lfu", "volatile-random", "volatile-ttl",
    "allkeys-lru",  "allkeys-lfu",  "allkeys-random",  "noeviction"};

bool says(std::string_view text, std::string_view small) {
    return std::ranges::equal(text, small, {}, [](char each) {
        return each >= 'A' && each <= 'Z' ? static_cast<char>(each | ' ') : each;
    });
}

}  // namespace

std::string_view name_of(Eviction eviction) {
    return kPolicyNames.at(std::to_underlying(eviction));
}

Result<Eviction> parse_eviction(std::string_view text) {
    std::string all;
    for (std::size_t i = 0; i < kPolicyNames.size(); ++i) {
        if (says(text, kPolicyNames[i])) {
            return static_cast<Eviction>(i);
        }
        all += (i == 0 ? "" : ", ") + std::string(kPolicyNames[i]);
    }
    return fail(Errc::kInvalid, "argument(s) must be one of the following: " + all);
}

Result<std::uint64_t> parse_memory(std::string_view text) {
    constexpr std::pair<std::string_view, std::uint64_t> kUnits[] = {
        {"", 1},          {"b", 1},          {"k", 1000},
        {"kb", 1U << 10}, {"kib", 1U << 10}, {"m", 1'000'000},
        {"mb", 1U << 20}, {"mib", 1U << 20}, {"g", 1'000'000'000},
        {"gb", 1U << 30}, {"gib", 1U << 30}};
    std::uint64_t number = 0;
    const auto [end, problem] = std::from_chars(text.data(), text.data() + text.size(), number);
    for (const auto& [unit, bytes] : kUnits) {
        if (problem == std::errc() && says({end, text.data() + text.size()}, unit) &&
            number <= INT64_MAX / bytes) {
            return number * bytes;
        }
    }
    return fail(Errc::kInvalid, "argument must be a memory value");
}

}  // namespace distkv::model
