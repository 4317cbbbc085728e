#include "cli/admin/outlook.h"
#include "cli/advise/figures.h"

namespace distkv::cli::advise {

namespace {

// Where a fault leaves a client.
enum class Side : std::uint8_t { kWithHome, kWithoutHome, kHomeAlone, kCopyAlone };

struct Situation {
    const char* fault;
    bool is_at_home;  // Else the client is in the far region.
    Side side;
};
constexpr Situation kSituations[] = {{"home dead", false, Side::kWithoutHome},
                                     {"home cut off", true, Side::kHomeAlone},
                                     {"home cut off", false, Side::kWithoutHome},
                                     {"home hears, but is not heard", true, Side::kHomeAlone},
                                     {"home hears, but is not heard", false, Side::kWithoutHome},
                                     {"nearest region dead", true, Side::kWithHome},
                                     {"nearest region dead", false, Side::kWithHome},
                                     {"far region cut off", true, Side::kWithHome},
                                     {"far region cut off", false, Side::kCopyAlone}};

const char* answer_with_home(const admin::KeyspaceInfo& keyspace, Side side,
                             std::string_view request) {
    if (request == "none" || request == "eventual" || request == "session") {
        return "yes";
    }
    const bool is_global = keyspace.mode == "global";
    if (request == "prefix" || request == "causal") {
        // Snapshots stop in a replica that is cut off from the majority of its group, or standby.
        return side == Side::kHomeAlone || (side == Side::kCopyAlone && is_global) ? "no" : "yes";
    }
    const bool gets_new_home = is_global || !waits_for_operator(keyspace);
    return side == Side::kWithHome || (side == Side::kWithoutHome && gets_new_home) ? "yes"
           : request.ends_with(", ap")                                              ? "stale"
                                                                                    : "no";
}

// Each fault takes one region away from some other, and no region is special.
const char* answer_if_active(std::string_view request) {
    if (request == "prefix" || request.starts_with("quorum") || request.starts_with("strong")) {
        return "refused";
    }
    return request == "causal"        ? "mostly"
           : request == "bounded"     ? "no"
           : request == "bounded, ap" ? "stale"
                                      : "yes";
}

}  // namespace

Result<Matrix> matrix_for(const admin::KeyspaceInfo& keyspace, const admin::RegionList& planet) {
    if (keyspace.regions.size() < 3 || keyspace.policy.text("failover") != "lossless" ||
        keyspace.policy.text("tags") != "none") {
        return fail(Errc::kInvalid,
                    "The matrix is known for three or more regions, with failover=lossless "
                    "and without tags. See docs/operate/availability.md.");
    }
    const std::string& home = *keyspace.home;
    const std::string far = std::ranges::max(keyspace.regions, {}, [&](const std::string& region) {
        return round_trip_ms(planet, home, region);
    });
    Matrix matrix{.requests = {"none", "eventual", "prefix", "session", "causal", "bounded",
                               "quorum", "strong", "bounded, ap", "quorum, ap", "strong, ap",
                               "write"}};
    for (const Situation& each : kSituations) {
        matrix.rows.push_back({each.fault, each.is_at_home ? home : far, {}});
        for (const std::string& request : matrix.requests) {
            matrix.rows.back().answers.emplace_back(
                keyspace.mode == "active" ? answer_if_active(request)
                                          : answer_with_home(keyspace, each.side, request));
        }
    }
    return matrix;
}

}  // namespace distkv::cli::advise
