// `distkv planet ...`: cuts links, moves clocks and kills regions of a running `distkv dev`.
#pragma once

#include "cli/admin/verbs.h"
#include "cli/dev/faults.h"

namespace distkv::cli {

void add_planet_verbs(AdminVerbs& verbs);
void add_demo_verbs(AdminVerbs& verbs);  // `distkv demo ...` plays on such a planet.

// Describe a current fault, "us-east is dead", and its end, "us-east starts again".
std::string fault_text(const Fault& fault);
std::string healed_text(const Fault& fault);

}  // namespace distkv::cli
