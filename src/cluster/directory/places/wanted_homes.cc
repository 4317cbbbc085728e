// Where a partition should have its home: where a tag says, or else in the first region, which the
// sun may change (decision 53). The home's leader then moves it (decision 23).

#include "directory/places/pins.h"
#include "directory/state.h"
#include "model/slot.h"

namespace distkv::directory {

namespace {

bool has_tag(const Branch& branch, const std::string& tag) {
    const SlotId slot = model::slot_of(tag);
    return branch.slots.from <= slot && slot < branch.slots.until;
}

Result<void> check_tags(const Policy& policy, std::uint64_t partitions) {
    if (!rules_of(policy.wanted_mode()).has_standbys ||
        policy.protection.acknowledge == Acknowledge::kAsync ||
        policy.protection.failover == FailoverRule::kAlways) {
        return fail(Errc::kInvalid,
                    "tags need mode=primary and standbys, or a failover could tear a transaction: "
                    "give up acknowledge=async and failover=always, or set tags=none");
    }
    std::map<model::PartitionId, const Tags::value_type*> firsts;
    for (const Tags::value_type& tag : policy.tags) {
        if (tag.first.empty() || tag.first.find_first_of("{}") != std::string::npos) {
            return fail(Errc::kInvalid, "a tag is the text between the braces of a key");
        }
        const auto partition = model::partition_of(model::slot_of(tag.first), partitions);
        const Tags::value_type& first = *firsts.try_emplace(partition, &tag).first->second;
        if (first.second != tag.second) {
            return fail(Errc::kInvalid,
                        "the tags '{}' and '{}' are in one partition, which has one "
                        "home; rename one, or use a keyspace of more partitions",
                        first.first, tag.first);
        }
    }
    return {};
}

}  // namespace

RegionId State::region_wanted(const Branch& branch) const {
    const Keyspace& keyspace = contents_.keyspaces.at(branch.keyspace);
    for (const auto& [tag, region] : keyspace.tags) {
        if (has_tag(branch, tag)) {
            return region;
        }
    }
    return keyspace.regions.empty() ? RegionId{} : keyspace.regions.front();
}

void State::make_first(RegionId region, Keyspace& keyspace) {
    std::vector<RegionId>& regions =
        keyspace.regions.empty() ? std::get<Global>(keyspace.mode_setting).span : keyspace.regions;
    const auto place = std::ranges::find(regions, region);
    CHECK(place != regions.end());
    std::rotate(regions.begin(), place, place + 1);
    std::erase(keyspace.paused, region);
}

// An operator has ordered it, so neither a tag nor the sun may undo it.
void State::want_home(const Branch& home, RegionId region) {
    Keyspace& keyspace = contents_.keyspaces.at(home.keyspace);
    bool is_tagged = false;
    for (auto& [tag, its] : keyspace.tags) {
        if (has_tag(home, tag)) {
            its = region;
            is_tagged = true;
        }
    }
    if (!is_tagged) {
        make_first(region, keyspace);
        keyspace.sun.pause();
    }
}

Result<void> State::check_homes(const Policy& policy, const std::vector<RegionId>& places,
                                std::uint64_t partitions) const {
    const auto check_has = [&](const char* setting, const auto& table) -> Result<void> {
        for (const auto& [key, region] : table) {
            if (std::ranges::count(places, region) == 0) {
                return fail(Errc::kInvalid,
                            "'{}' names {}, where the keyspace would have no copy; "
                            "change that, or 'regions'",
                            setting, list_of(*this, {region}));
            }
        }
        return {};
    };
    TRY(check_has("tags", policy.tags));
    TRY(check_has("sun", policy.sun.schedule));
    if (policy.sun.is_set() && !rules_of(policy.wanted_mode()).has_home) {
        return fail(Errc::kInvalid, "an active keyspace has no home to move; set sun=off");
    }
    if (policy.tags.empty()) {
        return {};
    }
    return places.size() > 1 ? check_tags(policy, partitions)
                             : fail(Errc::kInvalid, "tags need two regions; or set tags=none");
}

// The policy version stays, because no partition's state depends on the order of the regions. A new
// one would stop every write until its partition had logged it.
Result<Answer> State::run(const FollowSun& command) {
    Keyspace& keyspace = *TRY(keyspace_at(command.keyspace));
    if (keyspace.sun_moved == command.at) {
        return Answer{};
    }
    TRY(check_version(keyspace, command.expected_version));
    const Sun& sun = keyspace.sun;
    const auto is_deposed = [this](GroupId home) { return find(home)->deposed != Deposed::kNo; };
    if (!sun.is_set() || sun.is_paused || sun.is_dry_run ||
        keyspace.sun_moved != command.last_move || command.at < command.last_move ||
        std::ranges::count(keyspace.places(), command.to) == 0 ||
        std::ranges::binary_search(keyspace.paused, command.to) ||
        !keyspace.strictest_rules().has_home ||
        (keyspace.is_global() && !keyspace.regions.empty()) ||
        std::ranges::any_of(branches_in(command.keyspace), is_deposed)) {
        return fail(Errc::kInvalid, "the sun cannot move '" + keyspace.name + "' now: plan again");
    }
    make_first(command.to, keyspace);
    keyspace.sun_moved = command.at;
    return Answer{.changed = true};
}

}  // namespace distkv::directory
