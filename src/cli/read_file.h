// Reads a whole file that a person wrote. Refuses one that is too large for that.
#pragma once

#include "base/prelude.h"

namespace distkv::cli {

Result<std::string> read_config_file(const std::string& path);

}  // namespace distkv::cli
