// The settings of directory::Protection as operators write and read them.
#pragma once

#include <array>

#include "directory/state.h"
#include "wire/json.h"

namespace distkv::node {

struct ProtectionSetting {
    const char* name;
    const char* what;
    const char* example;  // JSON.
};
inline constexpr auto kProtectionSettings = std::to_array<ProtectionSetting>(
    {{"acknowledge", "Says which other regions must have a write: async, semi-sync or sync.",
      R"("semi-sync")"},
     {"standby", "Names the region that semi-sync prefers, or nearest.", R"("nearest")"},
     {"failover", "Says when a silent home is replaced: lossless, always or manual.",
      R"("lossless")"},
     {"failback", "Says whether a region that returns becomes the home again.", "true"},
     {"orphans",
      "Says what becomes of lost writes: review, newest, first-write, sum, minimum or union.",
      R"("review")"}});

// Returns `protection` with those of the settings above that the body names.
base::Result<directory::Protection> protection_in(const directory::State& state,
                                                  const wire::Json& body,
                                                  directory::Protection protection);

// Refuses sync for a keyspace with fewer than two regions: it could not keep its promise.
base::Result<void> check_sync(const directory::Protection& protection, std::size_t regions);

// Returns all settings, as protection_in() reads them.
wire::Json::Object protection_json(const directory::State& state,
                                   const directory::Protection& protection);

}  // namespace distkv::node
