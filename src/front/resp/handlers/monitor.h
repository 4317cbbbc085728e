// MONITOR shows the commands of this node's clients as they arrive, before they run.
#pragma once

#include "resp/command.h"

namespace distkv::resp {

void tell_monitors(const Turn& turn);
void stop_monitoring(RespService& service, Connection& client);

}  // namespace distkv::resp
