// Says which requests a keyspace answers under which fault. A test holds these rules to the tables
// of docs/operate/availability.md, and another test holds those to the simulator.
#pragma once

#include "admin/api/keyspaces.h"

namespace distkv::cli::advise {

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
