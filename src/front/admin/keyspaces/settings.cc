#include "admin/keyspaces/settings.h"

#include <span>
#include <string_view>
#include <utility>

#include "directory/region_names.h"

namespace distkv::node {

using base::Errc;
using base::Result;
using directory::Protection;
using wire::Json;

namespace {

// Each list has the order of its enum.
constexpr std::string_view kAcknowledge[] = {"async", "semi-sync", "sync"};
constexpr std::string_view kFailover[] = {"lossless", "always", "manual"};
constexpr std::string_view kOrphans[] = {"review", "newest",  "first-write",
                                         "sum",    "minimum", "union"};
constexpr std::string_view kFailback[] = {"false", "true"};
constexpr std::string_view kNearest = "nearest";

std::string word_of(const Json& value) {
    return value.text() == nullptr ? value.line() : *value.text();
}

template <class Choice>
Result<void> choose(const Json& body, const std::string& name,
                    std::span<const std::string_view> words, Choice& choice) {
    const Json* const said = body.find(name);
    if (said == nullptr) {
        return {};
    }
    std::string all;
    for (std::size_t i = 0; i < words.size(); ++i) {
        if (words[i] == word_of(*said)) {
            choice = static_cast<Choice>(i);
            return {};
        }
        all += i == 0 ? "" : i + 1 < words.size() ? ", " : " or ";
        all += words[i];
    }
    return base::fail(Errc::kInvalid,
                      name + ": '" + word_of(*said).substr(0, 64) + "' is not known; say " + all);
}

}  // namespace

Result<Protection> protection_in(const directory::State& state, const Json& body,
                                 Protection protection) {
    TRY(choose(body, "acknowledge", kAcknowledge, protection.acknowledge));
    TRY(choose(body, "failover", kFailover, protection.failover));
    TRY(choose(body, "failback", kFailback, protection.fails_back));
    TRY(choose(body, "orphans", kOrphans, protection.orphans));
    if (const Json* const said = body.find("standby")) {
        const std::string name = word_of(*said);
        protection.standby =
            name == kNearest ? directory::RegionId{} : TRY(directory::find_region(state, name));
    }
    return protection;
}

Result<void> check_sync(const Protection& protection, std::size_t regions) {
    if (protection.acknowledge == directory::Acknowledge::kSync && regions < 2) {
        return base::fail(Errc::kInvalid,
                          "a sync keyspace needs at least two regions; name them in 'regions', or "
                          "choose another 'acknowledge'");
    }
    return {};
}

Json::Object protection_json(const directory::State& state, const Protection& protection) {
    return {{"acknowledge", kAcknowledge[std::to_underlying(protection.acknowledge)]},
            {"standby", protection.standby == directory::RegionId{}
                            ? Json(kNearest)
                            : Json(state.cluster().regions.at(protection.standby).name)},
            {"failover", kFailover[std::to_underlying(protection.failover)]},
            {"failback", protection.fails_back},
            {"orphans", kOrphans[std::to_underlying(protection.orphans)]}};
}

}  // namespace distkv::node
