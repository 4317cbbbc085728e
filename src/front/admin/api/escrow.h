// The operation that releases the frozen units of escrow counters (decision 40).
#pragma once

#include "admin/api/conflicts.h"

namespace distkv::admin {

struct FrozenCounter {
    TextOrBase64 name;
    std::int64_t units = 0;
    Fields fields() { return {{"name", name}, {"units", units, "So many could be oversold."}}; }
};

struct ReleaseFrozen {
    std::string region;
    std::string keyspace;
    std::optional<std::string> from = {};
    std::optional<std::vector<FrozenCounter>> release = {};
    Fields fields() {
        return {{"region", region},
                {"keyspace", keyspace},
                maybe({"from", from, "The `next` of the previous page."}),
                maybe({"release", release, "The `frozen` of a page. Without it, it only lists."})};
    }
};

struct FrozenPage {
    std::vector<FrozenCounter> frozen;
    std::vector<FrozenCounter> released;
    std::optional<std::string> next;
    Fields fields() {
        return {{"frozen", frozen, "A counter with more units than `release` says stays frozen."},
                {"released", released},
                {"next", next, "Null on the last page. Other pages may be empty."}};
    }
};
inline constexpr Operation<ReleaseFrozen, FrozenPage> kReleaseFrozen{
    {"releaseFrozen", "POST", "/v1/regions/{region}/release", Permission::kKeyspaceAdmin,
     "Lists or releases the units of escrow counters that a dropped region may have sold.",
     R"({"keyspace":"carts"})", std::size_t{16} << 20}};

}  // namespace distkv::admin
