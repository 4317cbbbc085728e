#include "admin/keyspaces/places_text.h"

#include <ranges>

#include "admin/keyspaces/history_text.h"
#include "admin/routes/handlers.h"
#include "admin/status/region_info.h"
#include "directory/pins.h"
#include "directory/region_names.h"

namespace distkv::admin {

using directory::Policy;
using directory::RegionId;
using directory::State;
using wire::Json;

namespace {

using HomesByWord = std::vector<std::pair<std::string, RegionId>>;

// Reads "word/region,word/region".
Result<HomesByWord> homes_in(const std::string& text, const State& state, std::size_t count_max,
                             std::string_view example) {
    HomesByWord homes;
    for (const auto part : std::views::split(text, ',')) {
        const std::string item(part.begin(), part.end());
        const std::size_t slash = item.rfind('/');
        if (slash == std::string::npos || homes.size() == count_max) {
            return fail(Errc::kInvalid, "give up to {} pairs like {}", count_max, example);
        }
        homes.emplace_back(item.substr(0, slash),
                           TRY(directory::find_region(state, item.substr(slash + 1))));
    }
    return homes;
}

Result<std::uint64_t> minute_of_day(const std::string& text) {
    const auto digit = [&text](std::size_t at) {
        return static_cast<std::uint64_t>(text[at] - '0');
    };
    const bool has_form =
        text.size() == 5 && text[2] == ':' &&
        std::ranges::count_if(text, [](char c) { return c >= '0' && c <= '9'; }) == 4;
    if (!has_form || digit(3) > 5 || (digit(0) * 10) + digit(1) > 23) {
        return fail(Errc::kInvalid, "'{:.16}' is no time of day; use 00:00 to 23:59, in UTC", text);
    }
    return (digit(0) * 600) + (digit(1) * 60) + (digit(3) * 10) + digit(4);
}

bool is_visible_word(std::string_view text, std::size_t bytes_max) {
    return !text.empty() && text.size() <= bytes_max &&
           std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~'; });
}

}  // namespace

Result<void> parse_allow(const Json& value, KeyspaceDraft& draft) {
    draft.allowed.clear();
    for (const Json& name : *value.items()) {
        if (*name.text() == "any" && value.items()->size() == 1) {
            break;
        }
        const RegionId region = TRY(directory::find_region(draft.state, *name.text()));
        if (std::ranges::count(draft.allowed, region) == 0) {
            draft.allowed.push_back(region);
        }
    }
    draft.policy.pin.regions = draft.allowed;
    std::ranges::sort(draft.policy.pin.regions);
    return {};
}

Json show_allow(const Policy& policy, const State& state) {
    return to_json(policy.pin.is_set() ? region_names(state, policy.pin.regions)
                                       : std::vector<std::string>{"any"});
}

Result<void> parse_tags(const Json& value, KeyspaceDraft& draft) {
    draft.policy.tags.clear();
    if (*value.text() == "none") {
        return {};
    }
    for (const auto& [tag, region] :
         TRY(homes_in(*value.text(), draft.state, directory::kTagsMax, "acme/eu-west, or none"))) {
        if (!is_visible_word(tag, directory::kTagBytesMax) ||
            !draft.policy.tags.emplace(tag, region).second) {
            return fail(Errc::kInvalid, "name each tag once, in 1 to 64 visible ASCII characters");
        }
    }
    return {};
}

Json show_tags(const Policy& policy, const State& state) {
    std::string text;
    for (const auto& [tag, region] : policy.tags) {
        text += fmt::format("{}{}/{}", text.empty() ? "" : ",", tag,
                            directory::list_of(state, {region}));
    }
    return text.empty() ? "none" : text;
}

Result<void> parse_sun(const Json& value, KeyspaceDraft& draft) {
    directory::Sun& sun = draft.policy.sun;
    sun.schedule.clear();
    sun.is_paused = false;
    sun.follows_load = *value.text() == "load";
    if (sun.follows_load || *value.text() == "off") {
        return {};
    }
    for (const auto& [when, region] :
         TRY(homes_in(*value.text(), draft.state, directory::kSunStopsMax,
                      "08:00/eu-west, or load, or off"))) {
        if (!sun.schedule.emplace(TRY(minute_of_day(when)), region).second) {
            return fail(Errc::kInvalid, when + " is named twice");
        }
    }
    return {};
}

Json show_sun(const Policy& policy, const State& state) {
    std::string text;
    for (const auto& [minute, region] : policy.sun.schedule) {
        text += fmt::format("{}{:02}:{:02}/{}", text.empty() ? "" : ",", minute / 60, minute % 60,
                            directory::list_of(state, {region}));
    }
    return policy.sun.follows_load ? "load" : text.empty() ? "off" : text;
}

Result<void> parse_sun_patience(const Json& value, KeyspaceDraft& draft) {
    const std::uint64_t ms = draft.policy.sun.patience_ms = TRY(parse_history(*value.text()));
    return ms >= 1000 && ms <= 3'600'000 ? Result<void>()
                                         : fail(Errc::kInvalid, "must be 1s to 1h");
}

Result<void> parse_parent(const Json& value, KeyspaceDraft& draft) {
    if (!value.text()->empty()) {
        draft.policy.parent = TRY(find_keyspace(draft.state, *value.text()));
    }
    return {};
}

Json show_parent(const Policy& policy, const State& state) {
    const directory::Keyspace* const parent = state.find(policy.parent);
    return parent == nullptr ? std::string() : parent->name;
}

Result<void> parse_prefix(const Json& value, KeyspaceDraft& draft) {
    draft.policy.prefix = *value.text();
    return draft.policy.prefix.empty() ||
                   is_visible_word(draft.policy.prefix, model::kPrefixBytesMax)
               ? Result<void>()
               : fail(Errc::kInvalid, "must be 1 to 64 visible ASCII characters");
}

}  // namespace distkv::admin
