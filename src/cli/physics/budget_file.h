// A tree of services, read from a TOML file that a person wrote (docs/examples/budget.toml).
#pragma once

#include "geo/service_tree.h"

namespace distkv::cli {

struct BudgetFile {
    geo::Service root;
    geo::ServiceTreeOptions options;
};

// Errors name the line or the service, and say what is expected.
Result<BudgetFile> parse_budget(std::string_view toml_text, const std::string& name);

}  // namespace distkv::cli
