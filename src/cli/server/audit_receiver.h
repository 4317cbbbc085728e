// Connects a node's audit log to the journal of the system or to syslog, as its settings say.
#pragma once

#include "node/assembly.h"
#include "node/settings/settings.h"
#include "os/endpoint.h"

namespace distkv::cli {

inline node::AuditReceiver audit_receiver(const node::Settings& settings) {
    if (settings.audit_forward == "off") {
        return {};
    }
    const bool is_journal = settings.audit_forward == "journal";
    const std::string usual = is_journal ? "/run/systemd/journal/socket" : "/dev/log";
    const std::string path = settings.audit_socket.empty() ? usual : settings.audit_socket;
    return {is_journal, std::bind_front(os::send_datagram, path)};
}

}  // namespace distkv::cli
