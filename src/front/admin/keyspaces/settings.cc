#include "admin/keyspaces/settings.h"

#include "admin/keyspaces/history_text.h"
#include "admin/routes/routes.h"
#include "admin/status/region_info.h"
#include "commands/active/siblings.h"
#include "consistency/need.h"
#include "directory/pins.h"
#include "directory/region_names.h"
#include "directory/splits.h"

namespace distkv::admin {

using directory::Policy;
using directory::Protection;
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

// "acme/eu-west,globex/us-east", or "none".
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

// "08:00/eu-west,14:00/us-east", "load" or "off".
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

constexpr std::string_view kAccessNames[] = {"readwrite", "readonly", "closed"};

// Each list has the order of its enum.
constexpr std::string_view kAcknowledge[] = {"async", "semi-sync", "sync"};
constexpr std::string_view kFailoverRules[] = {"lossless", "always", "manual"};
constexpr std::string_view kOrphanRules[] = {"review",  "newest", "first-write", "sum",
                                             "minimum", "union",  "saga"};
constexpr std::string_view kAtomicIn[] = {"partition", "keyspace"};
constexpr std::string_view kIdempotentIn[] = {"keyspace", "regional"};
constexpr std::string_view kOffOrOn[] = {"off", "on"};
constexpr std::string_view kFlagValues[] = {"false", "true"};

template <class T>
Result<void> store(Result<T> parsed, T& into) {
    into = TRY(std::move(parsed));
    return {};
}

template <class T>
Result<void> choose(const Json& value, Choices choices, T& into) {
    into = static_cast<T>(TRY(read_choice(value, choices)));
    return {};
}

// A setting that is one member of the policy is named by its path of pointers to members.
template <auto... kPath>
auto& member_at(auto& policy) {
    return (policy.*....*kPath);
}

template <const auto& kNames, auto... kPath>
Result<void> parse_choice(const Json& value, KeyspaceDraft& draft) {
    return choose(value, kNames, member_at<kPath...>(draft.policy));
}

template <const auto& kNames, auto... kPath>
Json show_choice(const Policy& policy, const State& /*state*/) {
    return Json(kNames[static_cast<std::size_t>(member_at<kPath...>(policy))]);
}

template <auto... kPath>
Json show_duration(const Policy& policy, const State& /*state*/) {
    return Json(history_text(member_at<kPath...>(policy)));
}

Result<void> require(bool holds, std::string otherwise) {
    return holds ? Result<void>() : fail(Errc::kInvalid, std::move(otherwise));
}

Result<void> parse_mode(const Json& value, KeyspaceDraft& draft) {
    const std::string mode = value.text()->substr(0, 64);
    if (std::ranges::count(kAcknowledge, mode) > 0) {
        return fail(Errc::kInvalid, "'{}' is a value of 'acknowledge'", mode);
    }
    if (mode == "pinned") {
        return fail(Errc::kInvalid, "any mode can be pinned: name its regions in 'allow'");
    }
    const directory::ModeSetting settings[] = {directory::Primary{}, directory::Active{},
                                               directory::Global{}};
    const std::optional<model::Mode> named = model::mode_named(mode);
    draft.policy.mode_setting = settings[std::to_underlying(named.value_or(model::Mode::kPrimary))];
    return require(named.has_value(),
                   fmt::format("'{}' is unknown; use 'primary', 'active' or 'global'", mode));
}

Result<void> check_code_length(const std::string& text) {
    return require(text.size() <= base::limits::kMergeCodeBytesMax,
                   fmt::format("the code may have {} bytes", base::limits::kMergeCodeBytesMax));
}

Result<void> parse_merge(const Json& value, KeyspaceDraft& draft) {
    const std::string& rule = *value.text();
    draft.policy.merge = rule == "last-writer" ? "" : rule;
    return rule.starts_with(commands::kLuaMerge)
               ? check_code_length(rule)
               : require(rule == "last-writer" || rule == "siblings",
                         "use last-writer, siblings or lua:FILE");
}

Result<void> parse_orphans(const Json& value, KeyspaceDraft& draft) {
    const std::string& rule = *value.text();
    const bool is_saga = rule.starts_with("saga:");
    TRY(require(rule != "saga" && rule != "saga:", "name the script: saga:FILE"));
    draft.policy.compensation = is_saga ? rule.substr(rule.find(':') + 1) : "";
    TRY(check_code_length(draft.policy.compensation));
    return choose(is_saga ? Json("saga") : value, kOrphanRules, draft.policy.protection.orphans);
}

Result<void> parse_regions(const Json& value, KeyspaceDraft& draft) {
    for (const Json& name : *value.items()) {
        draft.regions.push_back(TRY(directory::find_region(draft.state, *name.text())));
    }
    return require(!draft.regions.empty(), "must name at least the home");
}

using enum Setting::Type;

Result<void> parse_partitions(const Json& value, KeyspaceDraft& draft) {
    using enum directory::Growth;
    constexpr std::uint64_t kMax = std::bit_floor(directory::kPartitionsMax);
    const std::string word = value.text() != nullptr ? *value.text() : "";
    draft.policy.growth = word == "auto" ? kAuto : word == "sharded" ? kSharded : kFixed;
    draft.partitions = draft.policy.growth == kAuto      ? 1
                       : draft.policy.growth == kSharded ? partitions_for_machines(draft.state)
                                                         : value.number().value_or(0);
    return require(std::has_single_bit(*draft.partitions) && *draft.partitions <= kMax,
                   fmt::format("must be auto, sharded, or a power of two up to {}", kMax));
}

// clang-format off
constexpr Setting kKeyspaceSettings[] = {
    {.name = "regions", .type = kList, .example = "us-east,eu-west",
     .by_default = "all, also those that join later",
     .help = "The regions that have a copy, the home first.",
     .parse = parse_regions},
    {.name = "home", .example = "eu-west",
     .by_default = "the first of `regions`, or else the home of `default`",
     .help = "The region that takes the writes. Moving it loses nothing.",
     .parse = [](const Json& value, KeyspaceDraft& draft) {
         return store(directory::find_region(draft.state, *value.text()), draft.home);
     }},
    {.name = "mode", .example = "primary", .by_default = "`primary`",
     .help = "Who decides on a write: with primary the home, with active every region, with global "
             "a majority of regions.",
     .parse = parse_mode},
    {.name = "allow", .type = kList, .example = "us-east,eu-west",
     .by_default = "`any`; for a child that of its parent",
     .help = "Pins it: no key or value leaves these regions. any lifts the pin.",
     .parse = parse_allow, .show = show_allow},
    {.name = "parent", .example = "default", .by_default = "none",
     .help = "The keyspace whose keys with `prefix` live in this one.", .is_fixed = true,
     .parse = parse_parent, .show = show_parent},
    {.name = "prefix", .example = "eu:", .by_default = "none",
     .help = "How those keys begin. The parent must have none yet.", .is_fixed = true,
     .parse = parse_prefix,
     .show = [](const Policy& policy, const State&) { return Json(policy.prefix); }},
    {.name = "tags", .example = "acme/eu-west", .by_default = "`none`",
     .help = "Gives the partition of each {hash tag} its home in that region.",
     .parse = parse_tags, .show = show_tags},
    {.name = "sun", .example = "08:00/eu-west,14:00/us-east", .by_default = "`off`",
     .help = "Moves the home at these times in UTC, or with load to where the writes come from.",
     .parse = parse_sun, .show = show_sun},
    {.name = "sun_patience", .example = "5m", .by_default = "`5m`",
     .help = "How long a region must have kept up, and been the better home, before the sun moves.",
     .parse = parse_sun_patience,
     .show = show_duration<&Policy::sun, &directory::Sun::patience_ms>},
    {.name = "sun_dry_run", .type = kFlag, .example = "true", .by_default = "`false`",
     .help = "Whether the sun only logs the moves that it would make.",
     .parse = parse_choice<kFlagValues, &Policy::sun, &directory::Sun::is_dry_run>,
     .show = [](const Policy& policy, const State&) { return Json(policy.sun.is_dry_run); }},
    {.name = "database", .type = kNumber, .example = "16", .by_default = "`0`",
     .help = "A number from 16 on that selects it too, as in redis://host/16; 0 means none.",
     .is_new = true,
     .parse = [](const Json& value, KeyspaceDraft& draft) {
         draft.policy.database = *value.number();
         return Result<void>();
     },
     .show = [](const Policy& policy, const State&) { return Json(policy.database); }},
    {.name = "merge", .example = "last-writer", .by_default = "`last-writer`",
     .help = "What concurrent values of an active string become: last-writer, siblings, lua:FILE.",
     .parse = parse_merge,
     .show = [](const Policy& policy, const State&) {
         const std::string rule = policy.merge.substr(0, policy.merge.find(':'));
         return Json(rule.empty() ? "last-writer" : rule);
     }},
    {.name = "idempotency", .example = "regional", .by_default = "`keyspace`",
     .help = "Where an idempotency key stops a second run: keyspace, or regional, which an active "
             "keyspace needs.",
     .is_new = true,
     .parse = parse_choice<kIdempotentIn, &Policy::has_regional_idempotency>,
     .show = show_choice<kIdempotentIn, &Policy::has_regional_idempotency>},
    {.name = "partitions", .type = kCount, .example = "64",
     .by_default = "`auto`; `64` with mode=active, audit=on or tags, which cannot split",
     .help = "A power of two, which can be raised; or auto or sharded, to grow by itself.",
     .parse = parse_partitions},
    {.name = "replication", .type = kNumber, .example = "3", .by_default = "`3`",
     .help = "The replicas of a partition in each region, 1 to 7. If global: in all together.",
     .parse = [](const Json& value, KeyspaceDraft& draft) {
         const std::uint64_t factor = draft.policy.replication_factor = *value.number();
         return require(factor >= 1 && factor <= directory::kReplicationFactorMax,
                        fmt::format("must be 1 to {}", directory::kReplicationFactorMax));
     },
     .show = [](const Policy& policy, const State&) { return Json(policy.replication_factor); }},
    {.name = "history", .example = "24h", .by_default = "`0s`",
     .help = "How long old versions are kept: 90s, 15m, 24h, 30d or forever.",
     .parse = [](const Json& value, KeyspaceDraft& draft) {
         return store(parse_history(*value.text()), draft.policy.history_ms);
     },
     .show = show_duration<&Policy::history_ms>},
    {.name = "journal", .example = "24h", .by_default = "`0s`",
     .help = "How long changes are kept for change data capture (feeds): 90s, 15m, 24h, 30d or "
             "forever. 0s keeps none.",
     .parse = [](const Json& value, KeyspaceDraft& draft) {
         return store(parse_history(*value.text()), draft.policy.journal_ms);
     },
     .show = show_duration<&Policy::journal_ms>},
    {.name = "audit", .example = "on", .by_default = "`off`",
     .help = "Whether nodes sign the journal, so that `distkv audit verify` shows tampering.",
     .parse = parse_choice<kOffOrOn, &Policy::is_audited>,
     .show = show_choice<kOffOrOn, &Policy::is_audited>},
    {.name = "access", .example = "readonly", .by_default = "`readwrite`",
     .help = "What clients may do: readwrite, readonly or closed. A restore or an import sets it.",
     .parse = [](const Json& value, KeyspaceDraft& draft) {
         const auto* const found = std::ranges::find(kAccessNames, *value.text());
         draft.policy.access = static_cast<model::Access>(found - std::begin(kAccessNames));
         return require(found != std::end(kAccessNames), "must be readwrite, readonly or closed");
     },
     .show = show_choice<kAccessNames, &Policy::access>},
    {.name = "level", .example = "session",
     .by_default = "`session` with several regions, else `strong`",
     .help = "The default level of requests: any but bounded.",
     .parse = [](const Json& value, KeyspaceDraft& draft) -> Result<void> {
         TRY(require(*value.text() != "bounded", "only a request can be bounded; use session"));
         draft.policy.level_is_named = true;
         return store(model::parse_level(*value.text()), draft.policy.level);
     },
     .show = [](const Policy& policy, const State&) { return Json(name_of(policy.level)); }},
    {.name = "on_partition", .example = "ap", .by_default = "`cp`",
     .help = "If the home cannot answer a read: cp waits, ap asks the nearest replica.",
     .parse = [](const Json& value, KeyspaceDraft& draft) {
         return store(model::parse_on_partition(*value.text()), draft.policy.on_partition);
     },
     .show = [](const Policy& policy, const State&) { return Json(name_of(policy.on_partition)); }},
    {.name = "versions_behind", .type = kNumber, .example = "100", .by_default = "`0`",
     .help = "How many acknowledged writes of a partition a region may lack; 0 means any number.",
     .parse = [](const Json& value, KeyspaceDraft& draft) {
         draft.policy.versions_behind = *value.number();
         return require(draft.policy.versions_behind <= consistency::kVersionsMax,
                        fmt::format("must be 0 to {}", consistency::kVersionsMax));
     },
     .show = [](const Policy& policy, const State&) { return Json(policy.versions_behind); }},
    {.name = "maxmemory", .type = kSize, .example = "1gb", .by_default = "`0`",
     .help = "The limit on the bytes of keys and values; 0 means no limit.",
     .parse = [](const Json& value, KeyspaceDraft& draft) {
         const auto bytes = model::parse_memory(plain_text(value));
         draft.policy.limit.bytes = bytes.value_or(0);
         return require(bytes.has_value(), "must be a size like 100mb or 2gb, or 0");
     },
     .show = [](const Policy& policy, const State&) { return Json(policy.limit.bytes); }},
    {.name = "maxmemory-policy", .example = "allkeys-lru", .by_default = "`noeviction`",
     .help = "Which keys are evicted at that limit, as in Redis.",
     .parse = [](const Json& value, KeyspaceDraft& draft) {
         return store(model::parse_eviction(*value.text()), draft.policy.limit.eviction);
     },
     .show = [](const Policy& policy, const State&) {
         return Json(name_of(policy.limit.eviction));
     }},
    {.name = "acknowledge", .example = "semi-sync", .by_default = "`semi-sync`",
     .help = "Which other regions a write waits for: async, semi-sync or sync.",
     .parse = parse_choice<kAcknowledge, &Policy::protection, &Protection::acknowledge>,
     .show = show_choice<kAcknowledge, &Policy::protection, &Protection::acknowledge>},
    {.name = "standby", .example = "nearest", .by_default = "`nearest`",
     .help = "The region that semi-sync prefers as its standby, or nearest.",
     .parse = [](const Json& value, KeyspaceDraft& draft) {
         return store(*value.text() == kNearest
                          ? Result<directory::RegionId>()
                          : directory::find_region(draft.state, *value.text()),
                      draft.policy.protection.standby);
     },
     .show = [](const Policy& policy, const State& state) {
         const directory::RegionId standby = policy.protection.standby;
         return standby == directory::RegionId{} ? Json(kNearest)
                                                 : Json(state.cluster().regions.at(standby).name);
     }},
    {.name = "failover", .example = "lossless", .by_default = "`lossless`",
     .help = "When a silent home is replaced automatically: lossless, always or manual.",
     .parse = parse_choice<kFailoverRules, &Policy::protection, &Protection::failover>,
     .show = show_choice<kFailoverRules, &Policy::protection, &Protection::failover>},
    {.name = "failback", .type = kFlag, .example = "true", .by_default = "`false`",
     .help = "Whether a former home takes over again when it returns.",
     .parse = parse_choice<kFlagValues, &Policy::protection, &Protection::fails_back>,
     .show = [](const Policy& policy, const State&) { return Json(policy.protection.fails_back); }},
    {.name = "orphans", .example = "review", .by_default = "`review`",
     .help = "How lost writes are resolved: review, newest, first-write, sum, minimum, union or "
             "saga:FILE.",
     .parse = parse_orphans,
     .show = show_choice<kOrphanRules, &Policy::protection, &Protection::orphans>},
    {.name = "atomic", .example = "keyspace",
     .by_default = "`keyspace`; `partition` if `partitions` is a number",
     .help = "Where MSET, MGET, DEL and their kin are atomic: in each partition, or the keyspace.",
     .parse = parse_choice<kAtomicIn, &Policy::is_atomic>,
     .show = show_choice<kAtomicIn, &Policy::is_atomic>},
    {.name = "commit_wait", .type = kFlag, .example = "true", .by_default = "`false`",
     .help = "Whether timestamps follow true time. Every node needs a bound on its clock error.",
     .parse = parse_choice<kFlagValues, &Policy::commit_wait>,
     .show = [](const Policy& policy, const State&) { return Json(policy.commit_wait); }},
};
// clang-format on

// Keeps a value as JSON once it has proved to be a T, or a string if `kOrText`.
template <class T, bool kOrText = false>
constexpr http::Shape kCheckedJson{
    .write =
        [](const void* value) {
            return static_cast<const std::optional<Json>*>(value)->value_or(Json());
        },
    .read =
        [](const Json& json, void* value) {
            *static_cast<std::optional<Json>*>(value) = json;
            T checked{};
            return kOrText && json.text() != nullptr ? Result<void>() : read_json(json, checked);
        },
    .schema =
        [] {
            return kOrText ? http::either_schema(schema_of<T>(), http::type_schema("string"))
                           : schema_of<T>();
        },
    .is_absent =
        [](const void* value) {
            return !static_cast<const std::optional<Json>*>(value)->has_value();
        }};

// In the order of Setting::Type.
constexpr const http::Shape* kSettingShapes[] = {&kCheckedJson<std::string>,
                                                 &kCheckedJson<std::uint64_t>,
                                                 &kCheckedJson<bool, true>,
                                                 &kCheckedJson<std::uint64_t, true>,
                                                 &kCheckedJson<std::vector<std::string>>,
                                                 &kCheckedJson<std::uint64_t, true>};

}  // namespace

std::span<const Setting> keyspace_settings() {
    return kKeyspaceSettings;
}

const Setting& setting_named(std::string_view name) {
    const auto* const found = std::ranges::find(kKeyspaceSettings, name, &Setting::name);
    CHECK(found != std::end(kKeyspaceSettings), name);
    return *found;
}

Result<Json> Setting::json_of(const std::string& text) const {
    if (type == kList) {
        Json::Array items;
        for (const auto item : std::views::split(text, ',')) {
            items.emplace_back(std::string(item.begin(), item.end()));
        }
        return Json(std::move(items));
    }
    if (type != kNumber && (type != kCount || !from_json<std::uint64_t>(text))) {
        return type == kFlag && std::ranges::count(kFlagValues, text) > 0 ? Json(text == "true")
                                                                          : Json(text);
    }
    const auto number = from_json<std::uint64_t>(text);
    TRY(require(number.has_value(),
                fmt::format("{}: '{}' is not a whole number", name, text.substr(0, 64))));
    return Json(*number);
}

SettingValues SettingValues::of(const Policy& policy, const State& state) {
    SettingValues all;
    for (const Setting& setting : kKeyspaceSettings) {
        if (setting.show != nullptr) {
            all.values[setting.name] = setting.show(policy, state);
        }
    }
    return all;
}

Result<const Setting*> SettingValues::take(const std::string& word, bool is_new_keyspace) {
    const std::string name = word.substr(0, word.find('='));
    std::vector<std::string> known;
    for (const Setting& setting : kKeyspaceSettings) {
        known.emplace_back(setting.name);
        if (setting.name == name) {
            TRY(require(
                is_new_keyspace || !setting.is_fixed,
                fmt::format("setting '{}' cannot be changed; give it to `keyspace create`", name)));
            TRY(require(
                word.size() > name.size() + 1,
                fmt::format("setting '{0}' needs a value, like {0}={1}", name, setting.example)));
            if (values[setting.name]) {
                return std::unexpected(http::repeated_name("setting", name));
            }
            values[setting.name] = TRY(setting.json_of(word.substr(name.size() + 1)));
            return &setting;
        }
    }
    return std::unexpected(unknown_name("setting", name, known));
}

std::string SettingValues::text(std::string_view name) const {
    return plain_text(*values.at(name));
}

Result<void> SettingValues::apply_to(KeyspaceDraft& draft) const {
    for (const auto& [name, value] : values) {
        if (const auto parsed = value ? setting_named(name).parse(*value, draft) : Result<void>();
            !parsed) {
            return fail(parsed.error().code, fmt::format("{}: {}", name, parsed.error().detail));
        }
    }
    return {};
}

Field SettingValues::field(const Setting& setting) {
    return {setting.name, &values[setting.name], *kSettingShapes[std::to_underlying(setting.type)],
            setting.help};
}

Fields SettingValues::fields() {
    Fields all;
    for (const Setting& setting : kKeyspaceSettings) {
        if (setting.show != nullptr) {
            all.push_back(setting.is_new ? maybe(field(setting)) : field(setting));
        }
    }
    return all;
}

}  // namespace distkv::admin
