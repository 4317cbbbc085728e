#include "cli/advise/needs.h"

#include "base/suggestion.h"
#include "directory/global.h"
#include "http/names.h"

namespace distkv::cli::advise {

namespace {

constexpr std::string_view kFreshness[] = {"latest", "ordered", "own", "any"};
constexpr std::string_view kConflicts[] = {"forbid", "merge"};
constexpr std::string_view kLoss[] = {"never", "rare", "seconds", "all"};
constexpr std::string_view kCutOff[] = {"wait", "serve"};

constexpr Property kProperties[] = {
    {"--freshness", &Needs::freshness, kFreshness,
     "What must a read show? latest: every write; ordered: causes before their effects; own: the "
     "client's own writes; any"},
    {"--conflicts", &Needs::conflicts, kConflicts,
     "May two writes of a key miss each other? forbid: they check a rule, like 'never below 0'; "
     "merge: they add up, or the last one wins"},
    {"--loss", &Needs::loss, kLoss,
     "Which acknowledged writes may be lost with a region? never; rare: only after a second "
     "fault; seconds: the last ones; all"},
    {"--cut-off", &Needs::cut_off, kCutOff,
     "What does a region do while it is cut off? wait; serve: it goes on reading and writing"}};

constexpr DataKind kDataKinds[] = {{"balances", {"latest", "forbid", "never", "wait"}},
                                   {"inventory", {"latest", "forbid", "rare", "wait"}},
                                   {"chat", {"ordered", "merge", "rare", "wait"}},
                                   {"profiles", {"own", "merge", "rare", "wait"}},
                                   {"logins", {"own", "forbid", "seconds", "wait"}},
                                   {"carts", {"own", "merge", "seconds", "serve"}},
                                   {"likes", {"any", "merge", "seconds", "serve"}}};

// The weakest level that gives each freshness, in the order of kFreshness.
constexpr std::pair<const char*, const char*> kLevelFor[] = {
    {"strong", "a read must show every write, and only the home has them all"},
    {"causal", "a read must show causes before their effects, as a snapshot nearby does"},
    {"session", "a client must see its own writes, and its session waits for those alone"},
    {"eventual", "a read may be stale, so the nearest replica answers"}};

std::vector<std::string> open_questions(const Needs& needs, std::size_t regions) {
    std::vector<std::string> open;
    const auto ask_if = [&open](bool holds, std::string question) {
        if (holds) {
            open.push_back(std::move(question));
        }
    };
    for (const Property& each : kProperties) {
        ask_if((needs.*each.member).empty(), fmt::format("{}: {}.", each.option, each.question));
    }
    const bool serves = needs.cut_off == "serve";
    ask_if(serves && needs.freshness == "latest",
           "A region that is cut off cannot know the latest write: that would be C, A and P at "
           "once. Choose --cut-off wait, or a weaker --freshness.");
    ask_if(serves && needs.conflicts == "forbid",
           "Regions that are cut off cannot check a rule together. Choose --cut-off wait. If the "
           "rule is 'never below 0', use an escrow counter (BCOUNTER) and --conflicts merge.");
    ask_if(serves && (needs.loss == "never" || needs.loss == "rare"),
           "A region that is cut off has the only copy of its writes. Choose --cut-off wait, or "
           "--loss seconds.");
    const std::size_t needed = needs.loss == "never" ? directory::kSpanMin : 2;
    ask_if(!needs.loss.empty() && needs.loss != "all" && regions < needed,
           fmt::format("--loss {} needs {} regions. Name more in --regions, or accept more loss.",
                       needs.loss, needed));
    return open;
}

}  // namespace

std::span<const Property> properties() {
    return kProperties;
}

std::span<const DataKind> data_kinds() {
    return kDataKinds;
}

Result<Needs> needs_of(const std::string& name, Needs stated) {
    const auto* const kind = std::ranges::find(kDataKinds, name, &DataKind::name);
    bool is_described = kind != std::end(kDataKinds);
    for (const Property& each : kProperties) {
        std::string_view& value = stated.*each.member;
        if (!value.empty() && std::ranges::count(each.values, value) == 0) {
            return std::unexpected(http::unknown_name(each.option + std::string(" value"), value,
                                                      {each.values.begin(), each.values.end()}));
        }
        is_described = is_described || !value.empty();
        value = value.empty() && kind != std::end(kDataKinds) ? kind->needs.*each.member : value;
    }
    std::vector<std::string> names;
    for (const DataKind& each : kDataKinds) {
        names.emplace_back(each.name);
    }
    if (!is_described && !base::suggestion(name, names).empty()) {
        return std::unexpected(http::unknown_name("kind of data", name, names));
    }
    return stated;
}

Choice classify(const Needs& needs, std::size_t regions) {
    if (auto open = open_questions(needs, regions); !open.empty()) {
        return {.open = std::move(open)};
    }
    const auto& [level, because] =
        kLevelFor[std::ranges::find(kFreshness, needs.freshness) - std::begin(kFreshness)];
    const auto choose = [&](const char* mode, const char* acknowledge, const char* why) {
        return Choice{.level = level,
                      .mode = mode,
                      .acknowledge = acknowledge,
                      .reasons = {fmt::format("The level is {}: {}.", level, because),
                                  fmt::format("The mode is {}: {}.", mode, why)}};
    };
    if (needs.loss == "never") {
        return regions <= directory::kReplicationFactorMax
                   ? choose("global", "sync", "no write may be lost, so each waits for a majority")
                   : choose("primary", "sync", "no write may be lost, and global has 7 regions");
    }
    if (needs.loss == "rare") {
        return choose("primary", "semi-sync",
                      "a write waits for a standby region, and goes on alone only without one");
    }
    if (needs.conflicts == "merge" && needs.freshness != "latest" && regions > 1) {
        return choose("active", "async",
                      "writes merge and the last ones may be lost, so every region takes them");
    }
    return choose("primary", "async", "one home orders the writes, and waits for no other region");
}

}  // namespace distkv::cli::advise
