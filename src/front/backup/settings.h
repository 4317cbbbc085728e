// Reads, picks and replaces words like "history=24h" by their names.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "admin/api/backups.h"
#include "admin/api/regions.h"
#include "admin/calls.h"
#include "base/format.h"

namespace distkv::backup {

using Names = std::vector<std::string_view>;

inline admin::Settings with(admin::Settings settings, const Names& names, bool keeps_them = true) {
    std::erase_if(settings, [&](const std::string& word) {
        return (std::ranges::count(names, word.substr(0, word.find('='))) > 0) != keeps_them;
    });
    return settings;
}

inline admin::Settings without(admin::Settings settings, const Names& names) {
    return with(std::move(settings), names, false);
}

inline void replace_setting(admin::Settings& settings, const std::string& name,
                            const std::string& value) {
    settings = without(std::move(settings), {name});
    settings.push_back(name + '=' + value);
}

// Whether a setting of names and commas has that name.
inline bool lists(std::string_view names, std::string_view name) {
    return fmt::format(",{},", names).contains(fmt::format(",{},", name));
}

// A node of release 1.0 names children only in the list of all keyspaces, which needs another
// right.
inline Task<Result<std::vector<admin::ChildWords>>> children_of(admin::Calls& calls,
                                                                std::string parent) {
    admin::SettingWords words = CO_TRY(co_await calls.ask(admin::kGetKeyspaceSettings, {parent}));
    if (words.children) {
        co_return *std::move(words.children);
    }
    std::vector<admin::ChildWords> children;
    const admin::KeyspaceList list = CO_TRY(co_await calls.ask(admin::kListKeyspaces, {false}));
    for (const admin::KeyspaceInfo& one : list.keyspaces) {
        if (one.state == "active" && !one.policy.text("prefix").empty() &&
            one.policy.text("parent") == parent) {
            admin::Settings settings = CO_TRY(co_await calls.settings_of(one.name));
            children.push_back({one.name, std::move(settings)});
        }
    }
    co_return children;
}

// A restore often follows the loss of a region. A keyspace whose first home is there would
// never serve, because no other region has a copy that could take over.
// Returns whether it has chosen another home.
inline bool avoid_dead_home(const admin::RegionList& all, admin::Settings& settings) {
    const std::string regions = admin::value_in(settings, "regions");
    const std::string home =
        regions.empty() ? admin::value_in(settings, "home") : regions.substr(0, regions.find(','));
    const auto old = std::ranges::find(all.regions, home, &admin::RegionInfo::name);
    const auto next = std::ranges::find_if(all.regions, [&](const admin::RegionInfo& region) {
        return region.healthy && (regions.empty() || lists(regions, region.name));
    });
    if (old == all.regions.end() || old->healthy || next == all.regions.end()) {
        return false;
    }
    settings = without(std::move(settings), {"home"});
    if (!regions.empty()) {
        std::string others = "," + regions + ",";
        others.erase(others.find("," + next->name + ","), next->name.size() + 1);
        others.pop_back();
        replace_setting(settings, "regions", next->name + others);
    }
    return true;
}

}  // namespace distkv::backup
