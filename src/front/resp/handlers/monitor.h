// MONITOR shows the commands of this node's clients as they arrive, before they run.
#pragma once

#include "resp/command.h"

namespace distkv::resp {

void tell_monitors(const Turn& turn);

}  // namespace distkv::resp
