// The latency, availability, size and cost of a plan, each with its formula.
#pragma once

#include "cli/advise/plan.h"
#include "time/timeouts.h"

namespace distkv::cli::advise {

// The options of the same names say what these mean.
struct Inputs {
    double route_factor = time::kRouteFactor;
    double uptime = 99.9;
    double outages = 4;
    double failover_s = 4;
    double operator_s = 900;
    double keys = 1e7;
    double size = 1000;
    double reads = 1000;
    double writes = 100;
    double nodes = 3;
    double price_node = 140;
    double price_disk = 0.08;
    double price_transfer = 0.02;
};

// What a running cluster says. All but the planet is about one keyspace.
struct Measured {
    admin::RegionList planet;
    std::map<std::string, double> read_ms;  // By region.
    std::map<std::string, double> write_ms;
    std::map<std::string, double> age_ms;
    std::optional<double> failover_s;
    std::optional<double> bytes;       // Of the keys and values of one copy.
    std::optional<double> disk_bytes;  // On all nodes.
};

struct Figure {
    std::string name;
    std::string formula;
    std::string unit;  // "ms", "s", "%", "bytes" or "dollars".
    double estimate = 0;
    std::optional<double> measured = {};
    admin::Fields fields() {
        return {{"name", name},
                {"formula", formula},
                {"unit", unit},
                {"estimate", estimate},
                {"measured", measured}};
    }
};
using Figures = std::vector<Figure>;

Figures pacelc_figures(const Plan& plan, const Inputs& inputs, const Measured& measured);
Figures storage_figures(const Plan& plan, const Inputs& inputs, const Measured& measured);
Figures cost_figures(const Plan& plan, const Inputs& inputs, const Measured& measured);

// "Reads are PA/EL, and writes are PC/EC."
std::string pacelc_class(const admin::KeyspaceInfo& keyspace);

}  // namespace distkv::cli::advise
