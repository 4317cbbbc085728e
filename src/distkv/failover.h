// `distkv failover ...`: asks any node of a running cluster over HTTP.
#pragma once

#include "distkv/region.h"

namespace distkv::distkv {

Exit run_failover_plan(const RegionQuestion& question, const Output& output);
Exit run_failover_run(const RegionQuestion& question, const Output& output);
Exit run_failover_report(const RegionQuestion& question, const Output& output);

}  // namespace distkv::distkv
