// Picks and replaces words like "history=24h" by their names.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "admin/calls.h"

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

}  // namespace distkv::backup
