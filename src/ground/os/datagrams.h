// Sends datagrams to a Unix socket, such as that of the journal or of syslog, and never waits.
#pragma once

#include "base/prelude.h"

namespace distkv::os {

// Fails if no socket is bound to `path`, or if its queue is full. Each call finds the socket
// anew, so the receiver may restart.
Result<void> send_datagram(const std::string& path, std::string_view datagram);

}  // namespace distkv::os
