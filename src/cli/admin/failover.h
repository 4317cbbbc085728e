// `distkv failover ...`: asks any node of a running cluster over HTTP.
#pragma once

#include "cli/admin/region.h"

namespace distkv::cli {

Exit run_failover_plan(const RegionQuestion& question, const Output& output);
Exit run_failover_run(const RegionQuestion& question, const Output& output);
Exit run_failover_report(const RegionQuestion& question, const Output& output);

}  // namespace distkv::cli
