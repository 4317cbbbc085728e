// The verbs that start nodes, and make their certificates.
#pragma once

#include "cli/options.h"

namespace distkv::cli {

void add_server_verbs(Verb program);

}  // namespace distkv::cli
