#include "node/clients/served_regions.h"

#include "admin/status/safety.h"
#include "directory/branch.h"
#include "model/slot.h"
#include "orphans/list.h"
#include "world/scope.h"

namespace distkv::node {

using service::PlanetFacts;
using service::RegionFacts;
using service::Spread;

namespace {

// The timeout for counting keys: an overview with a gap is better than none.
constexpr Duration kCountFor = 1s;

}  // namespace

std::string ServedRegions::region_of(NodeId node) const {
    const directory::Member* const member = copy_.state().find(node);
    return member == nullptr ? "" : copy_.state().cluster().regions.at(member->region).name;
}

std::map<std::string, std::size_t> ServedRegions::voters_of(const directory::Branch& branch) const {
    std::map<std::string, std::size_t> voters;
    for (const auto& [id, replica] : branch.replicas) {
        if (replica.is_wanted()) {
            ++voters[region_of(replica.node)];
        }
    }
    return voters;
}

// A region has a write for certain if its branch has said so, or if the voters outside of it are
// no majority.
Spread ServedRegions::spread_of(KeyspaceId keyspace, ByteView key, std::uint64_t replicated_to,
                                model::RegionId writer) {
    keyspace = databases_.known(keyspace).value_or(keyspace);
    auto group =
        copy_.state().branch_of(copy_.state().holder_of(keyspace, key), model::slot_of(key));
    if (!group) {
        return {};
    }
    for (const GroupId peer : copy_.state().peers_of(*group)) {
        if (copy_.state().find(peer)->region == writer) {
            group = peer;
        }
    }
    const directory::Branch& home_branch = *copy_.state().find(*group);
    const auto& regions = copy_.state().cluster().regions;
    Spread spread{.home = home_branch.region == model::RegionId{}
                              ? region_of(probes_.leader_of(*group))
                              : regions.at(home_branch.region).name,
                  .acknowledged = {},
                  .on_the_way = {}};
    for (const GroupId branch : copy_.state().followers_of(*group)) {
        const model::RegionId region = copy_.state().find(branch)->region;
        const bool has_it = (replicated_to >> region.value & 1U) != 0;
        (has_it ? spread.acknowledged : spread.on_the_way).push_back(regions.at(region).name);
    }
    for (const GroupId peer : copy_.state().peers_of(*group)) {
        spread.on_the_way.push_back(regions.at(copy_.state().find(peer)->region).name);
    }
    const std::size_t all = directory::wanted_voters(home_branch);
    for (const auto& [region, voters] : voters_of(home_branch)) {
        if (region != spread.home) {
            const bool certain = all - voters <= all / 2 && !directory::is_changing(home_branch);
            (certain ? spread.acknowledged : spread.on_the_way).push_back(region);
        }
    }
    return spread;
}

Task<PlanetFacts> ServedRegions::facts(time::Budget budget) {
    const MonoTime now = world_.mono_now();
    const time::Budget each = time::Budget::starting(now, std::min(kCountFor, budget.left(now)));
    struct Part {
        std::map<std::string, std::size_t> voters;
        std::optional<std::uint64_t> keys;
    };
    std::map<GroupId, Part> parts;
    const auto count = [&](GroupId group, Part& part) -> Task<void> {
        const auto keys = co_await coordinator_.count_keys_of(group, each);
        part.keys = keys ? std::optional(*keys) : std::nullopt;
    };
    world::Scope counting(world_.scheduler());
    for (const auto& [group, home_branch] : copy_.state().contents().branches) {
        const directory::Keyspace* keyspace = copy_.state().find(home_branch.keyspace);
        if (home_branch.is_twin() || (keyspace != nullptr && orphans::listed_by(*keyspace))) {
            continue;
        }
        Part& part = parts[group];
        part.voters = voters_of(home_branch);
        counting.spawn("count", count(group, part));
    }
    co_await counting.join();

    std::map<std::string, RegionFacts> regions;
    for (const auto& [node, member] : copy_.state().contents().members) {
        if (!member.is_removed()) {
            RegionFacts& region = regions[region_of(node)];
            region.healthy = region.healthy || probes_.is_up(node);
        }
    }
    PlanetFacts facts;
    for (const auto& [group, part] : parts) {
        const auto is_sent = [this](GroupId branch) {
            return !copy_.state().is_paused(*copy_.state().find(branch));
        };
        facts.replicates = facts.replicates || part.voters.size() > 1 ||
                           std::ranges::any_of(copy_.state().followers_of(group), is_sent);
        for (const auto& [name, voters] : part.voters) {
            std::optional<std::uint64_t>& records = regions[name].records;
            records = records && part.keys ? std::optional(*records + *part.keys) : std::nullopt;
        }
    }
    for (auto& [name, region] : regions) {
        region.name = name;
        facts.regions.push_back(std::move(region));
    }
    // The home of `default` comes first, and the others in the order in which they joined.
    const directory::State& state = copy_.state();
    const auto usual = state.keyspace_named(directory::kDefaultKeyspace);
    const model::RegionId home = usual ? admin::actual_home(state, *usual) : model::RegionId{};
    std::ranges::sort(facts.regions, {}, [&](const RegionFacts& region) {
        const model::RegionId id = state.region_named(region.name).value_or(model::RegionId{});
        return std::pair(id != home, id);
    });
    co_return facts;
}

}  // namespace distkv::node
