// `distkv cluster recover`: asks all nodes, shows the plan, and hands it to the survivors.
#pragma once

#include "cli/admin/admin_client.h"

namespace distkv::cli {

// Only shows the plan, unless `confirm` is its code.
Task<Result<void>> cluster_recover(const AdminClient& client, const std::string& confirm,
                                   const Output& output);

}  // namespace distkv::cli
