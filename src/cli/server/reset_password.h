// `distkv reset-password`: the way back in for an operator who has lost the password.
//
// A process of a node's system user can read all its data and secrets anyway, so only such a
// process may do this. It talks to the node through a Unix socket, which no network reaches, and
// both sides ask the kernel who the other one is.
#pragma once

#include "cli/output.h"
#include "node/assembly.h"

namespace distkv::cli {

struct ResetPassword {
    std::string data;
    std::string user = "default";
};
Result<Exit> run_reset_password(const ResetPassword& options, const Output& output);

// The node's side. Only on its first reactor.
Task<void> serve_password_resets(node::Running& running, directory::Incarnation incarnation);

}  // namespace distkv::cli
