// What the advisor says about a plan: its latency, availability, size and cost, each with its
// formula, and which requests it answers under which fault.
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

// Says which requests a keyspace answers under which fault. A test holds these rules to the tables
// of docs/operate/availability.md, and another test holds those to the simulator.
struct MatrixRow {
    std::string fault;
    std::string client;                // Its region.
    std::vector<std::string> answers;  // For each request: yes, no, stale, mostly or refused.
    admin::Fields fields() { return {{"fault", fault}, {"client", client}, {"answers", answers}}; }
};

struct Matrix {
    std::vector<std::string> requests;
    std::vector<MatrixRow> rows;
    admin::Fields fields() { return {{"requests", requests}, {"rows", rows}}; }
};

// Fails if the tables do not cover the keyspace.
Result<Matrix> matrix_for(const admin::KeyspaceInfo& keyspace, const admin::RegionList& planet);

}  // namespace distkv::cli::advise
