// Reads, picks and replaces words like "history=24h" by their names.
#pragma once

#include "admin/api/backups.h"
#include "admin/api/regions.h"
#include "admin/calls.h"
#include "backup/facts.h"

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

// Whether that value of `allow` keeps a keyspace in some regions.
inline bool is_pin(std::string_view allow) {
    return !allow.empty() && allow != "any";
}

// Whether a list of names with commas between them contains `name`.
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

// Returns the present name of the parent's child that has the prefix in `settings`. A child may
// have been renamed since its backup, but its prefix still tells which one it is.
inline Task<std::optional<std::string>> child_with_prefix(admin::Calls& calls, std::string parent,
                                                          admin::Settings settings) {
    const auto present = co_await children_of(calls, std::move(parent));
    for (std::size_t i = 0; present && i < present->size(); ++i) {
        if (with((*present)[i].settings, {"prefix"}) == with(settings, {"prefix"})) {
            co_return (*present)[i].name;
        }
    }
    co_return std::nullopt;
}

// Returns the identity of a keyspace (facts.h). A node of release 1.0 reveals the id only in a
// cursor, which comes with a page of keys. If the pin forbids reading those here, the keyspace gets
// an identity that no backup has.
inline Task<std::string> identify(admin::Calls& calls, const Archive& archive, std::string cluster,
                                  admin::ChildWords keyspace) {
    std::string unknown = keyspace.name + "@unknown";
    if (keyspace.id || !archive.check_pin(admin::value_in(keyspace.settings, "allow"))) {
        co_return keyspace.id ? identity_of(cluster, *keyspace.id) : unknown;
    }
    const admin::CopiesClient copies = calls.copies(keyspace.name);
    const Result<service::CopyPage> page = co_await copies.read("snapshot");
    co_return identity_in(page ? page->cursor : "", std::move(unknown));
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
