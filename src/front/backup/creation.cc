#include "backup/creation.h"

#include "admin/api/cluster.h"
#include "admin/api/regions.h"
#include "admin/api/views.h"
#include "backup/settings.h"
#include "model/feature_level.h"

namespace distkv::backup {

namespace {

// Waits until all regions have a copy of a new active keyspace, if the cluster still runs release
// 1.0. A node of that release fills the copy in its own region, or that of another region while its
// own has none yet. If it changed from one to the other during the fill, the second would lack
// steps that the restore counts as done.
Task<void> await_regions_for_release_1_0(admin::Calls& calls, std::string name) {
    constexpr Duration kPatience = std::chrono::seconds(10);  // A region may be dead.
    const auto status = co_await calls.ask(admin::kClusterStatus, {});
    if (!status || status->cluster.feature_level >= model::kFeatureLevel2) {
        co_return;
    }
    const auto is_whole = [&name](const admin::KeyspaceLag& one) {
        return one.keyspace == name &&
               std::ranges::count(one.regions, admin::LagState::kFollowing,
                                  &admin::RegionLag::state) == std::ssize(one.regions);
    };
    World& world = calls.world();
    for (const auto due = world.mono_now() + kPatience; world.mono_now() < due;
         co_await world.sleep_for(std::chrono::milliseconds(100))) {
        const auto lag = co_await calls.ask(admin::kReplicationLag, {});
        if (!lag || std::ranges::any_of(lag->keyspaces, is_whole)) {
            co_return;
        }
    }
}

}  // namespace

Task<Result<void>> Creation::create_with(admin::Settings settings) const {
    // An active keyspace must name a region if there is only one.
    if (mode_ == "active" && admin::value_in(settings, "regions").empty()) {
        const admin::RegionList all = CO_TRY(co_await calls_.ask(admin::kListRegions, {}));
        if (all.regions.size() == 1) {
            settings.push_back("regions=" + all.regions.front().name);
        }
    }
    const Result<void> made = co_await calls_.create(name_, settings);
    if (made && mode_ == "active") {
        co_await await_regions_for_release_1_0(calls_, name_);
    }
    co_return made ? made : as_refusal(made.error());
}

// Bit i of `choice` gives up spare[i]. The choice with that bit clear was tried earlier, and its
// refusal is reported as the reason for giving that setting up.
Task<Result<std::vector<LeftOut>>> Creation::create_with_less(admin::Settings wanted,
                                                              Error refusal) const {
    std::vector<Names> spare{{"partitions"}, {"regions", "home"}};
    if (mode_ == "global") {  // Only such a keyspace has the same keys in another mode.
        spare.push_back({"mode"});
    }
    std::vector<Error> refusals{std::move(refusal)};
    for (std::size_t choice = 1; choice < 1UZ << spare.size(); ++choice) {
        admin::Settings settings = wanted;
        for (std::size_t i = 0; i < spare.size(); ++i) {
            settings = (choice >> i & 1) != 0 ? without(settings, spare[i]) : settings;
        }
        if (admin::value_in(settings, "partitions").empty()) {
            settings.emplace_back("partitions=64");  // Every mode and release can have that.
        }
        const Result<void> made = co_await create_with(settings);
        if (!made && made.error().code == Errc::kInvalid) {
            refusals.push_back(made.error());
            continue;
        }
        CO_TRY(made);
        std::vector<LeftOut> lacking;
        for (std::size_t i = 0; i < spare.size(); ++i) {
            for (const std::string& word : with(wanted, spare[i])) {
                if (std::ranges::count(settings, word) == 0) {
                    lacking.push_back({word, refusals[choice ^ 1UZ << i].detail});
                }
            }
        }
        co_return lacking;
    }
    co_return std::unexpected(refusals.back());
}

Task<Result<void>> check_lone_child(admin::Calls& calls, std::string name,
                                    admin::Settings settings) {
    const std::string prefix = admin::value_in(settings, "prefix");
    if (prefix.empty() || co_await calls.settings_of(name)) {
        co_return Result<void>();
    }
    co_return fail(Errc::kInvalid,
                   "keyspace {0} was a child of {1}. If that is still its parent's name, first "
                   "run: distkv keyspace create {0} parent={1} prefix={2} allow={3}. With --as "
                   "it is restored as a keyspace of its own",
                   name, admin::value_in(settings, "parent"), prefix,
                   admin::value_in(settings, "allow"));
}

Task<Result<std::optional<std::string>>> present_pin(admin::Calls& calls, std::string identity) {
    const auto status = co_await calls.ask(admin::kClusterStatus, {});
    if (!status && status.error().code == Errc::kInvalid) {
        co_return std::nullopt;
    }
    const std::string cluster = CO_TRY(status).cluster.id;
    const admin::KeyspaceList list = CO_TRY(co_await calls.ask(admin::kListKeyspaces, {false}));
    for (const admin::KeyspaceInfo& one : list.keyspaces) {
        if (one.id && identity_of(cluster, *one.id) == identity) {
            std::string allow = one.policy.text("allow");
            std::erase(allow, ' ');
            co_return allow;
        }
    }
    co_return std::nullopt;
}

// A cluster that knows none of the regions in the backup's pin has other names for its regions, so
// the pins cannot be compared. In that case any pin that the operator has set is accepted.
Task<Result<void>> check_pin_holds(admin::Calls& calls, std::string name, admin::Settings present,
                                   admin::Settings saved) {
    const std::string allow = admin::value_in(present, "allow");
    const std::string pin = admin::value_in(saved, "allow");
    if (!is_pin(pin)) {
        co_return Result<void>();
    }
    const admin::RegionList all = CO_TRY(co_await calls.ask(admin::kListRegions, {}));
    bool knows_the_pin = false;
    bool is_wider = false;
    for (const auto& region : all.regions) {
        knows_the_pin = knows_the_pin || lists(pin, region.name);
        is_wider = is_wider || (lists(allow, region.name) && !lists(pin, region.name));
    }
    if (allow == "any" || (knows_the_pin && is_wider)) {
        co_return fail(Errc::kInvalid,
                       "keyspace {} has allow={}, and the backup is pinned to "
                       "{}; first pin it within those regions",
                       name, allow, pin);
    }
    co_return Result<void>();
}

std::unexpected<Error> as_refusal(Error error) {
    error.code = error.code == Errc::kNotFound ? Errc::kInvalid : error.code;
    return std::unexpected(std::move(error));
}

Task<Result<void>> add_view(admin::Calls& calls, std::string definition, const Reporter& reporter) {
    const auto view = CO_TRY(admin::from_json<admin::ViewDefinition>(definition));
    const Result<admin::Changed> made = co_await calls.ask(admin::kCreateView, view);
    reporter.note(fmt::format("View {} is {}.", view.name,
                              made ? "being built" : "not created: " + made.error().detail));
    co_return Result<void>();
}

Task<Result<void>> add_shared(admin::Calls& calls, Bytes shared, const Reporter& reporter) {
    admin::HttpQuestion question{.method = std::string(admin::kAddSharedSettings.method),
                                 .target = std::string(admin::kAddSharedSettings.path),
                                 .body = std::move(shared)};
    const admin::SharedAdded added =
        CO_TRY(admin::answer_in(admin::kAddSharedSettings, CO_TRY(co_await calls.send(question))));
    reporter.note(fmt::format("Users, libraries and settings added: {}.", added.added));
    for (const std::string& name : added.kept) {
        reporter.note(name + " stays as this cluster has it, and differs from the backup.");
    }
    co_return Result<void>();
}

}  // namespace distkv::backup
