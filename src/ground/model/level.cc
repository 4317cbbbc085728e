#include "model/level.h"

namespace distkv::model {

namespace {

constexpr auto kOnLag = std::to_array<std::string_view>({"redirect", "wait", "downgrade", "fail"});

}  // namespace

std::string_view name_of(Level level) {
    return std::ranges::find(kLevels, level, &NamedLevel::level)->name;
}

std::string level_names() {
    std::string names;
    for (const NamedLevel& each : kLevels) {
        names += names.empty() ? "" : &each + 1 == std::end(kLevels) ? " or " : ", ";
        names += each.name;
    }
    return names;
}

std::string_view name_of(OnLag on_lag) {
    return kOnLag.at(static_cast<std::size_t>(on_lag));
}

std::string_view name_of(OnPartition on_partition) {
    return on_partition == OnPartition::kConsistent ? "cp" : "ap";
}

Result<Level> parse_level(std::string_view name) {
    const auto* const found = std::ranges::find(kLevels, name, &NamedLevel::name);
    if (found != std::end(kLevels)) {
        return found->level;
    }
    if (name == "sequential") {
        return Level::kCausal;
    }
    return fail(Errc::kInvalid, "unknown consistency level '" + std::string(name.substr(0, 64)) +
                                    "'; use " + level_names());
}

Result<OnLag> parse_on_lag(std::string_view name) {
    const auto* const found = std::ranges::find(kOnLag, name);
    if (found == kOnLag.end()) {
        return fail(Errc::kInvalid,
                    "the on-lag policy must be redirect, wait, downgrade or fail, not '" +
                        std::string(name.substr(0, 64)) + "'");
    }
    return static_cast<OnLag>(found - kOnLag.begin());
}

Result<OnPartition> parse_on_partition(std::string_view name) {
    if (name != "cp" && name != "ap") {
        return fail(Errc::kInvalid, "the on-partition policy must be cp or ap, not '" +
                                        std::string(name.substr(0, 64)) + "'");
    }
    return name == "cp" ? OnPartition::kConsistent : OnPartition::kAvailable;
}

}  // namespace distkv::model
