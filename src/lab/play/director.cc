#include "play/director.h"

#include "admin/api/keyspaces.h"

namespace distkv::play {
namespace {

constexpr Duration kGiveUpAfter = 2min;
constexpr Duration kLookEvery = 200ms;
constexpr Duration kOperatorWaits = 15s;
constexpr Duration kLoadInstead = 3s;

Task<Result<admin::HttpCallResult>> ask_server(Stage& stage, const Server& server,
                                               admin::HttpQuestion question) {
    question.endpoint = server.http;
    return stage.call(std::move(question));
}

std::string fault_text(const Fault& fault, const Stage& stage) {
    const std::string one = fault.regions.empty() ? "" : fault.regions.front();
    const std::string other = fault.regions.size() < 2 ? "" : fault.regions.back();
    const std::string by = span_text(std::chrono::abs(fault.by));
    switch (fault.kind) {
        case Fault::Kind::kCut:
            return other.empty() ? one + " is cut off from all other regions"
                                 : fmt::format("The link between {} and {} is cut", one, other);
        case Fault::Kind::kSlow:
            return fmt::format("The round trip between {} and {} grows by {}", one, other, by);
        case Fault::Kind::kSkew:
            return fmt::format("The clocks of {} are {} {}", one, by,
                               fault.by < 0s ? "behind" : "ahead");
        case Fault::Kind::kKill:
            return one + " dies";
        case Fault::Kind::kRevive:
            return one + " starts again";
        case Fault::Kind::kCrash:
            return fmt::format("Node {} in {} crashes", stage.servers().at(fault.server).node,
                               stage.servers().at(fault.server).region);
        case Fault::Kind::kDiskFull:
            return "The disks of " + one + " are full";
        case Fault::Kind::kDiskHang:
            return "The disks of " + one + " hang";
        case Fault::Kind::kHeal:
            break;
    }
    return "All faults end";
}

Result<void> is_ready(const admin::KeyspaceInfo& keyspace, const admin::LagList& lags) {
    TRY(holds_if(keyspace.state == "active" && keyspace.moving + keyspace.changing == 0,
                 keyspace.name + " is changing"));
    TRY(holds_if(!keyspace.safety || keyspace.safety->state <= admin::SafetyState::kOneRegion,
                 keyspace.name + " is not protected"));
    for (const admin::KeyspaceLag& lag : lags.keyspaces) {
        for (const admin::RegionLag& region : lag.regions) {
            TRY(holds_if(lag.keyspace != keyspace.name ||
                             (region.state == admin::LagState::kFollowing && region.age_ms),
                         region.region + " does not follow " + keyspace.name));
        }
    }
    return {};
}

}  // namespace

Task<Result<admin::HttpCallResult>> Stage::call(admin::HttpQuestion question) {
    return admin::http_call(world(), std::move(question),
                            time::Budget::starting(world().mono_now(), kOperatorWaits));
}

std::string span_text(Duration span) {
    const double ms = std::chrono::duration<double, std::milli>(span).count();
    return span >= 2min ? fmt::format("{} min", span / 1min)
           : span >= 1s ? fmt::format("{:.1f} s", ms / 1000)
                        : fmt::format("{:.{}f} ms", ms, span < 10ms ? 1 : 0);
}

Result<void> holds_if(bool holds, std::string otherwise) {
    return holds ? Result<void>() : fail(Errc::kRetry, std::move(otherwise));
}

Director::Director(Stage& its_stage)
    : stage(its_stage),
      admin(world, [this](admin::HttpQuestion question) { return send(std::move(question)); }) {
    for (const Server& server : stage.servers()) {
        if (std::ranges::count(regions, server.region) == 0) {
            regions.push_back(server.region);
        }
    }
    const bool is_usual = std::ranges::is_permutation(regions, kThreeRegions);
    for (std::size_t i = 0; std::string* const part : {&virginia, &ireland, &tokyo}) {
        *part = is_usual ? kThreeRegions.at(i) : regions[i % regions.size()];
        ++i;
    }
}

void Director::tell(ScenarioLine::Kind kind, std::string text) {
    stage.show({static_cast<std::uint64_t>(now() / 1ms), kind, std::move(text)});
}

void Director::check(bool holds, const std::string& claim, const std::string& instead) {
    has_failed_ = has_failed_ || !holds;
    tell(holds ? ScenarioLine::Kind::kPassed : ScenarioLine::Kind::kFailed,
         holds || instead.empty() ? claim : claim + ". Instead: " + instead);
}

Task<Result<void>> Director::cause(Fault fault) {
    if (stage.has_faults()) {
        tell(ScenarioLine::Kind::kFault, fault_text(fault, stage));
    }
    co_return co_await stage.cause(std::move(fault));
}

Task<Result<void>> Director::with_faults(Task<Result<void>> part) {
    if (stage.has_faults()) {
        co_return co_await std::move(part);
    }
    co_await world.sleep_for(kLoadInstead);
    co_return Result<void>();
}

Task<Result<void>> Director::until(std::function<Task<Result<void>>()> condition) {
    for (const Duration due = now() + kGiveUpAfter;; co_await world.sleep_for(kLookEvery)) {
        Result<void> outcome = co_await condition();
        if (outcome || now() > due) {
            co_return outcome;
        }
    }
}

Task<Result<admin::HttpCallResult>> Director::send(admin::HttpQuestion question) {
    auto said = co_await ask_server(stage, stage.servers()[asked_], std::move(question));
    if (!said) {
        asked_ = (asked_ + 1) % stage.servers().size();
    }
    co_return said;
}

Task<Result<void>> Director::create(std::string keyspace, admin::Settings settings) {
    keyspace = stage.name_of(keyspace);
    std::string words;
    for (const std::string& word : settings) {
        words += " " + word;
    }
    note("distkv keyspace create " + keyspace + words);
    if (admin::value_in(settings, "partitions").empty()) {
        settings.emplace_back("partitions=1");
    }
    created_.push_back(keyspace);
    co_return co_await admin.create(std::move(keyspace), std::move(settings));
}

Task<Result<void>> Director::settle() {
    return until([this] { return is_settled(); });
}

// Each node has its own copy of the directory, so each is asked.
Task<Result<void>> Director::is_settled() {
    for (const Server& server : stage.servers()) {
        admin::Calls node(world, [&](admin::HttpQuestion question) {
            return ask_server(stage, server, std::move(question));
        });
        const auto list = CO_TRY(co_await node.ask(admin::kListKeyspaces, {.rpo = false}));
        const auto lags = CO_TRY(co_await node.ask(admin::kReplicationLag, {}));
        for (const std::string& name : created_) {
            const auto found = std::ranges::find(list.keyspaces, name, &admin::KeyspaceInfo::name);
            CO_TRY(holds_if(found != list.keyspaces.end(), server.region + " lacks " + name));
            CO_TRY(is_ready(*found, lags));
        }
    }
    const auto plan = CO_TRY(co_await admin.ask(admin::kPlanFailover, {regions.front()}));
    co_return holds_if(plan.voters_settled, "the metadata group is choosing its voters");
}

}  // namespace distkv::play
