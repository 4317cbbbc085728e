// What a consumer makes of the changes of a feed, which have come as RESP2.
#pragma once

#include "time/hlc.h"
#include "workloads/support/application.h"

namespace distkv::workloads {

// Returns null if the map has no such member.
const wire::RespValue& member_of(const wire::RespValue& map, std::string_view name);
Hlc stamp_of(const wire::RespValue& text);

// A key as a consumer has it.
struct Replayed {
    std::string type = "none";
    bool is_known = false;  // Some change has had all of it.
    bool expires = false;
    std::string value = {};
    std::map<std::string, std::string> elements = {};
    std::set<std::string> expiring = {};  // These elements may be gone before the feed says so.

    void apply(const wire::RespValue& change);
    // Returns the command whose reply equals() judges.
    [[nodiscard]] Words read(const std::string& key) const;
    [[nodiscard]] bool equals(const wire::RespValue& found) const;
};

std::map<std::string, Replayed> replay(std::span<const wire::RespValue> changes);

// A region that hears late of the journal begins it late, and may become the home.
bool have_all_a_journal(const Testbed& bed);

}  // namespace distkv::workloads
