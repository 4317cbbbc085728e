// Checks, when services are configured and long before a request fails, whether their timeouts can
// be kept: a tree of services that call each other, with places, processing times and timeouts.
//
//   required(s) = floor(s) + processing(s) + required of its children (their sum, or the largest
//                 when they are called at the same time)
//   floor(s)    = 2 x light one way from its caller
//
// A timeout is how long the caller of s waits for s, travel included. It is
//   impossible    below required(s): no implementation can ever keep it; refused,
//   tight         below required(s) x safety: no buffer for queues, retransmission, routes; or the
//                 children together want more than 95 % of it,
//   compliant     otherwise.
#pragma once

#include "geo/geography.h"
#include "time/budget.h"

namespace distkv::geo {

struct Service {
    std::string name;
    Coordinates at;
    std::string region;  // For display only.
    Duration processing{0};
    std::optional<Duration> timeout;  // Default: the suggestion, or `patience` for the root.
    bool parallel = false;            // Calls its children at the same time.
    std::vector<Service> children;
};

struct ServiceTreeOptions {
    Duration patience = time::kDefaultTimeout;
    double safety = 2.0;
    std::int64_t child_percent_max = time::kChildPercentMax;
    // Where the requests come from. If unset, the trip to the root takes no time.
    std::optional<Coordinates> client;
};

enum class Compliance : std::uint8_t { kCompliant, kTight, kImpossible };

std::string_view name_of(Compliance compliance);

struct ServiceRow {
    std::string name;
    std::string region;
    std::size_t depth = 0;
    Duration floor{0};
    Duration processing{0};
    Duration children{0};
    Duration required{0};   // floor + processing + children
    Duration buffer{0};     // required x (safety - 1)
    Duration suggested{0};  // required + buffer, and room for the children's timeouts
    Duration timeout{0};    // As configured, or suggested.
    bool timeout_given = false;
    Compliance compliance = Compliance::kCompliant;
    std::string why;  // The arithmetic, unless compliant.
};

struct ServiceTreeReport {
    std::vector<ServiceRow> rows;                    // Callers before callees, in the order given.
    Compliance compliance = Compliance::kCompliant;  // The worst of all rows.
};

// Fails (kInvalid) only on unusable input: bad places, negative times, a tree too large.
Result<ServiceTreeReport> check_services(const Service& root, const ServiceTreeOptions& options);

}  // namespace distkv::geo
