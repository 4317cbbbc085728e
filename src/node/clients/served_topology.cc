// Answers questions about keyspaces, partitions and regions from this reactor's directory.
#include "admin/status/safety.h"
#include "directory/branch.h"
#include "directory/contents.h"
#include "directory/region_names.h"
#include "directory/splits.h"
#include "directory/spread.h"
#include "model/slot.h"
#include "node/clients/served_cluster.h"
#include "orphans/list.h"
#include "world/scope.h"
#include "world/stream.h"

namespace distkv::node {

using service::PlanetFacts;
using service::RegionFacts;
using service::Spread;

namespace {

// Returns how many replicas of the branch are certain to keep an acknowledged write. A majority of
// the voters has it, but the voters that are being removed may have been part of that majority.
std::uint64_t copies_in(const directory::Branch& branch) {
    std::int64_t voters = 0;
    std::int64_t leaving = 0;
    for (const auto& [id, replica] : branch.replicas) {
        if (replica.role == directory::Role::kVoter || replica.role == directory::Role::kOutgoing) {
            ++voters;
            leaving += replica.is_wanted() ? 0 : 1;
        }
    }
    return static_cast<std::uint64_t>(std::max<std::int64_t>(1, (voters / 2) + 1 - leaving));
}

bool is_live(const directory::Keyspace* keyspace) {
    return keyspace != nullptr && keyspace->state == directory::KeyspaceState::kLive;
}

}  // namespace

Result<service::Keyspace> ServedTopology::find_keyspace(ByteView name) {
    if (parts_.probes.is_removed()) {
        return fail(Errc::kRetry, "this node has been removed from its cluster; use another");
    }
    const directory::State& directory = parts_.state();
    if (!directory.exists()) {
        return fail(Errc::kRetry, "this node does not know its cluster yet");
    }
    if (const auto number = service::database_named(name); number && *number != 0) {
        const KeyspaceId alias = Databases::alias(*number);
        const auto known = parts_.databases.known(alias);
        return service::Keyspace{
            .id = alias,
            .name = std::string(name),
            .level = known
                         ? directory.find(*known)->level
                         : directory::default_level(directory::regions_with_data(directory).size()),
            .on_partition = known ? directory.find(*known)->on_partition : model::OnPartition()};
    }
    const auto found = directory.keyspace_named(name);
    if (!found && !parts_.directory.copy().was_current_since(MonoTime::min())) {
        return fail(Errc::kRetry, "this node has just started, and may not know all keyspaces");
    }
    if (!found || directory.find(*found)->state != directory::KeyspaceState::kLive ||
        name.starts_with(directory::kViewPrefix)) {
        return fail(Errc::kNotFound, "there is no keyspace '{}'", name.substr(0, 64));
    }
    if (orphans::listed_by(*directory.find(*found))) {
        return fail(Errc::kNotFound, "'{}' is closed to clients; use distkv orphans list", name);
    }
    return service::Keyspace{.id = *found,
                             .name = std::string(name),
                             .level = directory.find(*found)->level,
                             .on_partition = directory.find(*found)->on_partition,
                             .is_view = !directory.find(*found)->view.empty()};
}

Result<service::Keyspace> ServedTopology::find_numbered(std::uint64_t database) {
    if (const auto found = parts_.state().keyspace_numbered(database)) {
        return find_keyspace(parts_.state().find(*found)->name);
    }
    if (!parts_.directory.copy().was_current_since(MonoTime::min())) {
        return fail(Errc::kRetry, "this node has just started, and may not know all keyspaces");
    }
    return fail(Errc::kNotFound, "no keyspace has that number");
}

std::vector<KeyspaceId> ServedTopology::children(KeyspaceId chosen) {
    std::vector<KeyspaceId> here;
    if (const auto* const parent =
            parts_.state().find(parts_.databases.known(chosen).value_or(chosen))) {
        for (const auto& [number, child] : parent->children) {
            if (parts_.txn.coordinator.border().admits(parts_.world.node(), child)) {
                here.push_back(child);
            }
        }
    }
    return here;
}

std::string ServedTopology::home_of(KeyspaceId chosen, ByteView key) {
    const directory::State& state = parts_.state();
    const KeyspaceId id = state.holder_of(parts_.databases.known(chosen).value_or(chosen), key);
    const auto group = state.branch_of(id, model::slot_of(key));
    if (!group || !state.find(*group)->is_sole_home() || state.find(id)->places().empty()) {
        return {};
    }
    const directory::Keyspace& keyspace = *state.find(id);
    const auto region =
        keyspace.regions.empty() ? keyspace.span().front() : state.find(*group)->region;
    return state.cluster().regions.at(region).name;
}

// A keyspace that is being dropped loses its partitions one by one. Callers rely on a list that
// covers every slot or is empty, so such a keyspace has none from the start.
std::vector<model::SlotRange> ServedTopology::partitions(KeyspaceId chosen) {
    const auto keyspace = parts_.databases.known(chosen);
    if (!keyspace) {
        return {{.from = {0}, .until = {model::kSlots}}};
    }
    if (!is_live(parts_.state().find(*keyspace))) {
        return {};
    }
    std::vector<model::SlotRange> slots;
    for (const GroupId group : parts_.state().branches_in(*keyspace)) {
        slots.push_back(parts_.state().find(group)->slots);
    }
    return slots;
}

// Returns when the partition with these slots was split, or nullopt if it has not been. The upper
// half records that time, and keeps it even if it splits again.
std::optional<Hlc> ServedTopology::split_at(KeyspaceId chosen, model::SlotRange slots) {
    const auto keyspace = parts_.databases.known(chosen);
    const SlotId middle = directory::upper_half(slots).from;
    const auto upper = keyspace ? parts_.state().branch_of(*keyspace, middle) : std::nullopt;
    const directory::Branch* const branch = upper ? parts_.state().find(*upper) : nullptr;
    return branch != nullptr && branch->slots.from > slots.from ? std::optional(branch->split_at)
                                                                : std::nullopt;
}

Result<service::Journal> ServedTopology::journal_of(KeyspaceId chosen) {
    const KeyspaceId id = parts_.databases.known(chosen).value_or(KeyspaceId());
    const directory::Keyspace* const keyspace = parts_.state().find(id);
    if ((keyspace == nullptr || keyspace->journal_ms == 0) &&
        !parts_.directory.copy().was_current_since(MonoTime::min())) {
        return fail(Errc::kRetry, "this node has just started, and may not know all settings");
    }
    if (!is_live(keyspace)) {
        return fail(Errc::kNotFound, "the keyspace does not exist, so it has no journal");
    }
    service::Journal journal{id, keyspace->name, parts_.state().revision(),
                             keyspace->strictest_mode()};
    if (keyspace->journal_ms == 0) {
        journal.is_kept = fail(Errc::kInvalid,
                               "keyspace '{0}' has no journal; `distkv keyspace set {0} "
                               "journal=24h` begins one",
                               keyspace->name);
    } else if (rules_of(journal.mode).merges) {
        const auto homes = parts_.state().branches_in(id);
        const auto active = std::ranges::count_if(
            homes, [this](GroupId home) { return parts_.state().find(home)->rules().merges; });
        if (active == std::ssize(homes)) {
            journal.regions = keyspace->regions;
            std::ranges::rotate(
                journal.regions,
                std::ranges::find(journal.regions, parts_.txn.coordinator.active_region(id)));
        } else if (active > 0) {
            journal.is_kept =
                fail(Errc::kInvalid,
                     "TRYAGAIN the keyspace is changing its mode; feeds go on after that");
        }
    }
    for (const auto& [number, child] : keyspace->children) {
        const directory::Keyspace& its = *parts_.state().find(child);
        journal.children.emplace_back(its.name, its.prefix);
    }
    return journal;
}

ByteView ServedTopology::view_of(KeyspaceId keyspace) {
    const directory::Keyspace* const found = parts_.state().find(keyspace);
    return found == nullptr ? ByteView() : found->view;
}

// A node that does not hear the directory cannot know whether replicas have been removed, so it
// promises only one copy.
std::uint64_t ServedTopology::copies_certain(KeyspaceId chosen) {
    if (parts_.probes.leader_of(directory::kDirectoryGroup) == NodeId()) {
        return 1;
    }
    std::uint64_t copies = directory::kReplicationFactorMax;
    for (const KeyspaceId child : children(chosen)) {
        copies = std::min(copies, copies_certain(child));
    }
    const KeyspaceId keyspace = parts_.databases.known(chosen).value_or(KeyspaceId());
    for (const GroupId group : parts_.state().branches_in(keyspace)) {
        copies = std::min(copies, copies_in(*parts_.state().find(group)));
        for (const GroupId peer : parts_.state().peers_of(group)) {
            copies = std::min(copies, copies_in(*parts_.state().find(peer)));
        }
    }
    return copies;
}

// Returns nullopt for a node without an endpoint for Redis clients, since they could not reach it.
std::optional<service::Member> ServedTopology::member(NodeId node) {
    const directory::Member* const member = parts_.state().find(node);
    if (member == nullptr) {
        return std::nullopt;
    }
    const directory::Endpoints& at = member->info.endpoints;
    // Clients of Redis Cluster expect an IPv6 address without brackets.
    const auto endpoint = world::parse_endpoint(at.cluster.empty() ? at.resp : at.cluster);
    if (!endpoint) {
        return std::nullopt;
    }
    return service::Member{
        .id = node, .host = endpoint->host, .port = endpoint->port, .region = region_of(node)};
}

// A database that was never written to has the topology of the default keyspace. The node that gets
// the first write creates it.
Result<std::vector<service::ServedSlots>> ServedTopology::slot_map(KeyspaceId chosen) {
    std::vector<service::ServedSlots> topology;
    auto keyspace = parts_.databases.known(chosen);
    if (!keyspace) {
        keyspace = parts_.state().keyspace_named(service::kDefaultKeyspace);
    }
    for (const GroupId home : parts_.state().branches_in(keyspace.value_or(KeyspaceId()))) {
        const GroupId group = parts_.state().writer_for(home, parts_.world.node());
        const directory::Branch& home_branch = *parts_.state().find(group);
        const NodeId leader = parts_.probes.leader_of(group);
        service::ServedSlots served{.slots = home_branch.slots, .members = {}, .led = false};
        if (auto first = member(leader)) {
            served.members.push_back(*std::move(first));
            served.led = true;
        }
        const auto add_replicas = [&](const directory::Branch& its) {
            for (const auto& [id, replica] : its.replicas) {
                auto other = replica.is_wanted() && replica.node != leader ? member(replica.node)
                                                                           : std::nullopt;
                if (other) {
                    served.members.push_back(*std::move(other));
                }
            }
        };
        add_replicas(home_branch);
        for (const GroupId branch : parts_.state().followers_of(group)) {
            // Listed so that clients can read in their own region.
            add_replicas(*parts_.state().find(branch));
        }
        topology.push_back(std::move(served));
    }
    if (topology.empty()) {
        return fail(Errc::kNotFound, "the keyspace has been dropped");
    }
    return topology;
}

std::optional<service::Member> ServedTopology::led_elsewhere(KeyspaceId chosen, SlotId slot) {
    const auto keyspace = parts_.databases.known(chosen);
    const auto group = keyspace ? parts_.state().branch_of(*keyspace, slot) : std::nullopt;
    const NodeId leader =
        group ? parts_.probes.leader_of(parts_.state().writer_for(*group, parts_.world.node()))
              : NodeId();
    return leader == NodeId() || leader == parts_.world.node() ? std::nullopt : member(leader);
}

std::string ServedTopology::region_of(NodeId node) {
    const directory::Member* const member = parts_.state().find(node);
    return member == nullptr ? "" : parts_.state().cluster().regions.at(member->region).name;
}

Result<service::Region> ServedTopology::find_region(ByteView name) {
    const model::RegionId id = TRY(directory::nearest_region(parts_.state(), name));
    return service::Region{.id = id, .name = parts_.state().cluster().regions.at(id).name};
}

service::Region ServedTopology::region_of_client(ByteView address) {
    const std::string_view name = gateway::region_of_client(networks_, address);
    return name.empty() ? service::Region() : find_region(name).value_or(service::Region());
}

bool ServedTopology::was_dropped(KeyspaceId chosen, model::Origin origin) {
    return parts_.state().was_dropped(parts_.databases.known(chosen).value_or(chosen), origin);
}

// ---- Regions

namespace {

// The timeout for counting keys: an overview with a gap is better than none.
constexpr Duration kCountFor = 1s;

}  // namespace

std::map<std::string, std::size_t> ServedRegions::voters_of(const directory::Branch& branch) const {
    std::map<std::string, std::size_t> voters;
    for (const auto& [id, replica] : branch.replicas) {
        if (replica.is_wanted()) {
            ++voters[topology_.region_of(replica.node)];
        }
    }
    return voters;
}

// A region certainly has an acknowledged write in two cases: its branch has confirmed it, or the
// partition spans regions and the voters outside that region are too few for a majority.
Spread ServedRegions::spread_of(KeyspaceId keyspace, ByteView key, std::uint64_t replicated_to,
                                model::RegionId writer) {
    keyspace = parts_.databases.known(keyspace).value_or(keyspace);
    auto group =
        parts_.state().branch_of(parts_.state().holder_of(keyspace, key), model::slot_of(key));
    if (!group) {
        return {};
    }
    for (const GroupId peer : parts_.state().peers_of(*group)) {
        if (parts_.state().find(peer)->region == writer) {
            group = peer;
        }
    }
    const directory::Branch& home_branch = *parts_.state().find(*group);
    const auto& regions = parts_.state().cluster().regions;
    Spread spread{.home = home_branch.region == model::RegionId{}
                              ? topology_.region_of(parts_.probes.leader_of(*group))
                              : regions.at(home_branch.region).name,
                  .acknowledged = {},
                  .on_the_way = {}};
    for (const GroupId branch : parts_.state().followers_of(*group)) {
        const model::RegionId region = parts_.state().find(branch)->region;
        const bool has_it = (replicated_to >> region.value & 1U) != 0;
        (has_it ? spread.acknowledged : spread.on_the_way).push_back(regions.at(region).name);
    }
    for (const GroupId peer : parts_.state().peers_of(*group)) {
        spread.on_the_way.push_back(regions.at(parts_.state().find(peer)->region).name);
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
    const MonoTime now = parts_.world.mono_now();
    const time::Budget each = time::Budget::starting(now, std::min(kCountFor, budget.left(now)));
    struct Part {
        std::map<std::string, std::size_t> voters;
        std::optional<std::uint64_t> keys;
    };
    std::map<GroupId, Part> parts;
    const auto count = [&](GroupId group, Part& part) -> Task<void> {
        const auto keys = co_await parts_.txn.coordinator.count_keys_of(group, each);
        part.keys = keys ? std::optional(*keys) : std::nullopt;
    };
    world::Scope counting(parts_.world.scheduler());
    for (const auto& [group, home_branch] : parts_.state().contents().branches) {
        const directory::Keyspace* keyspace = parts_.state().find(home_branch.keyspace);
        if (home_branch.is_twin() || (keyspace != nullptr && orphans::listed_by(*keyspace))) {
            continue;
        }
        Part& part = parts[group];
        part.voters = voters_of(home_branch);
        counting.spawn("count", count(group, part));
    }
    co_await counting.join();

    std::map<std::string, RegionFacts> regions;
    for (const auto& [node, member] : parts_.state().contents().members) {
        if (!member.is_removed()) {
            RegionFacts& region = regions[topology_.region_of(node)];
            region.healthy = region.healthy || parts_.probes.is_up(node);
        }
    }
    PlanetFacts facts;
    for (const auto& [group, part] : parts) {
        const auto is_sent = [this](GroupId branch) {
            return !parts_.state().is_paused(*parts_.state().find(branch));
        };
        facts.replicates = facts.replicates || part.voters.size() > 1 ||
                           std::ranges::any_of(parts_.state().followers_of(group), is_sent);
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
    const directory::State& state = parts_.state();
    const auto usual = state.keyspace_named(directory::kDefaultKeyspace);
    const model::RegionId home = usual ? admin::actual_home(state, *usual) : model::RegionId{};
    std::ranges::sort(facts.regions, {}, [&](const RegionFacts& region) {
        const model::RegionId id = state.region_named(region.name).value_or(model::RegionId{});
        return std::pair(id != home, id);
    });
    co_return facts;
}

}  // namespace distkv::node
