#include "node/clients/served_cluster.h"

#include "base/version.h"
#include "directory/splits/splits.h"
#include "directory/spread.h"
#include "directory/views.h"
#include "node/clients/served_snapshot.h"
#include "orphans/list.h"
#include "service/database.h"
#include "world/stream.h"

namespace distkv::node {

using consistency::is_scratch;
using consistency::needs_replicas;
using model::Op;
using model::Reply;

namespace {

model::Context in_keyspace(model::Context context, KeyspaceId keyspace) {
    context.keyspace = keyspace;
    return context;
}

// A majority of the voters has each write. Those on their way out may have been among them.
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

}  // namespace

Task<Result<Reply>> ServedCluster::run(model::Context context, std::vector<Op> ops,
                                       std::vector<model::Watched> watched) {
    if (context.explanation != nullptr) {
        note_subject(context, ops);
    } else if (recorder_.takes(context, ops.size())) {
        co_return co_await record_run(std::move(context), std::move(ops), std::move(watched));
    }
    if (is_scratch(context.level)) {
        co_return co_await run_in_scratch(std::move(context), std::move(ops), std::move(watched));
    }
    auto keyspace = databases_.known(context.keyspace);
    if (!keyspace) {
        keyspace = CO_TRY(co_await databases_.find(context.keyspace, context.budget));
    }
    if (!keyspace) {
        if (auto reply = reply_of_nothing(ops, watched, world_)) {
            co_return *std::move(reply);
        }
        keyspace = CO_TRY(co_await databases_.find_or_make(context.keyspace, context.budget));
    }
    if (families_.has_children(*keyspace, context)) {
        context.keyspace = CO_TRY(holder_of(copy_.state(), *keyspace, ops, watched));
    } else {
        context.keyspace = *keyspace;
    }
    co_return co_await coordinator_.execute(
        {.context = std::move(context), .watched = std::move(watched), .ops = std::move(ops)});
}

std::optional<model::ValueView> ServedCluster::get_now(const model::Context& context, SlotId slot,
                                                       ByteView key) {
    if (is_scratch(context.level) || recorder_.diverts_get()) {
        return std::nullopt;
    }
    auto keyspace = databases_.known(context.keyspace);
    if (!keyspace) {
        return std::nullopt;
    }
    if (families_.has_children(*keyspace, context)) {
        keyspace = copy_.state().holder_of(*keyspace, key);
    }
    return *keyspace == context.keyspace
               ? coordinator_.get_now(context, slot, key)
               : coordinator_.get_now(in_keyspace(context, *keyspace), slot, key);
}

Task<std::vector<Result<model::Done>>> ServedCluster::run_each(model::Context context,
                                                               std::span<const Op> ops) {
    if (context.explanation != nullptr) {
        note_subject(context, ops);
    } else if (recorder_.takes(context, ops.size())) {
        return record_run_each(std::move(context), ops);
    }
    if (is_scratch(context.level)) {
        return run_each_in_scratch(std::move(context), ops);
    }
    const auto keyspace = databases_.known(context.keyspace);
    if (!keyspace) {
        return run_each_in_new(std::move(context), ops);
    }
    context.keyspace = *keyspace;
    return families_.has_children(*keyspace, context)
               ? families_.run_each(std::move(context), ops)
               : coordinator_.execute_each(std::move(context), ops);
}

Task<Result<std::unique_ptr<service::Snapshot>>> ServedCluster::begin(model::Context context) {
    if (is_scratch(context.level)) {
        co_return needs_replicas("BEGIN");
    }
    const KeyspaceId keyspace =
        CO_TRY(co_await databases_.find_or_make(context.keyspace, context.budget));
    if (const auto* const its = copy_.state().find(keyspace);
        its != nullptr && !its->strictest_rules().has_transactions) {
        co_return consistency::needs_primary("BEGIN");
    }
    Hlc as_of = std::max(now(), context.seen);
    // With commit-wait, every write that has been answered is stamped below the true time.
    const auto waits = [this](KeyspaceId id) {
        return copy_.state().find(id) != nullptr && copy_.state().find(id)->commit_wait;
    };
    if (waits(keyspace) || std::ranges::any_of(children(keyspace), waits)) {
        as_of = std::max(as_of, CO_TRY(txn_.partitions.replicas.commit_wait().floor()));
    }
    co_return std::make_unique<ServedSnapshot>(txn_, copy_.state(), keyspace, as_of);
}

Task<Result<model::PastPage>> ServedCluster::versions(model::Context context, Bytes key, Hlc until,
                                                      std::uint64_t versions_max) {
    if (is_scratch(context.level)) {
        co_return needs_replicas("a read of the past");
    }
    const auto keyspace = CO_TRY(co_await databases_.find(context.keyspace, context.budget));
    if (!keyspace) {
        co_return model::PastPage();
    }
    context.keyspace = copy_.state().holder_of(*keyspace, key);
    co_return co_await coordinator_.versions(context, std::move(key), until, versions_max);
}

// Like run_each(), for a database that this node does not know to exist yet.
Task<std::vector<Result<model::Done>>> ServedCluster::run_each_in_new(model::Context context,
                                                                      std::span<const Op> ops) {
    const bool reads = std::ranges::none_of(ops, [](const Op& op) { return writes(op.action); });
    Result<std::optional<KeyspaceId>> keyspace = std::optional<KeyspaceId>();
    if (!reads || !consistency::need_of(context).takes_anything()) {
        keyspace = co_await databases_.find(context.keyspace, context.budget);
    }
    if (keyspace && !*keyspace) {
        if (auto reply = reply_of_nothing(ops, {}, world_)) {
            std::vector<Result<model::Done>> done;
            for (model::OpReply& each : reply->answers) {
                done.emplace_back(model::Done{std::move(each), reply->at, {}});
            }
            co_return done;
        }
        keyspace = co_await databases_.find_or_make(context.keyspace, context.budget);
    }
    if (!keyspace) {
        co_return std::vector<Result<model::Done>>(ops.size(), std::unexpected(keyspace.error()));
    }
    context.keyspace = **keyspace;
    co_return co_await run_each(std::move(context), ops);
}

Task<Result<service::ScanPage>> ServedCluster::scan(model::Context context,
                                                    service::ScanFrom from) {
    // A node of release 1.0 knows no positions, and takes the word of a place as its cursor.
    const bool is_by_position =
        !from.is_for_copy && (is_scratch(context.level) ||
                              copy_.state().cluster().feature_level >= model::kFeatureLevel2);
    if (is_by_position) {
        from.cursor = CO_TRY(model::place_of_cursor(from.cursor)).word;
    }
    service::ScanPage page;
    if (is_scratch(context.level)) {
        if (from.hidden) {
            co_return needs_replicas("this list");
        }
        page = CO_TRY(co_await scan_scratch(context.keyspace, from));
    } else if (const auto keyspace =
                   CO_TRY(co_await databases_.find(context.keyspace, context.budget))) {
        context.keyspace = *keyspace;
        page = CO_TRY(co_await families_.scan(std::move(context), from, is_by_position));
    }
    page.next = is_by_position ? model::cursor_of({page.next}) : page.next;
    co_return page;
}

Task<Result<Hlc>> ServedCluster::walk_keys(model::Context context, TakeKey take) {
    if (is_scratch(context.level)) {
        service::ScanPage all =
            CO_TRY(co_await scan_scratch(context.keyspace, {.keys_max = SIZE_MAX}));
        for (service::ScannedKey& each : all.keys) {
            CO_TRY(take(std::move(each.key)));
        }
        co_return all.at;
    }
    const auto keyspace = CO_TRY(co_await databases_.find(context.keyspace, context.budget));
    if (!keyspace) {
        co_return Hlc{};
    }
    context.keyspace = *keyspace;
    co_return co_await families_.walk_keys(std::move(context), std::move(take));
}

Task<Result<model::KeyCount>> ServedCluster::count_keys(model::Context context) {
    if (is_scratch(context.level)) {
        co_return co_await reactors_.ask(
            world::kFirstReactor,
            [id = context.keyspace](ServedCluster& first) { return first.scratch_.count(id); });
    }
    const auto keyspace = CO_TRY(co_await databases_.find(context.keyspace, context.budget));
    if (!keyspace) {
        co_return model::KeyCount();
    }
    context.keyspace = *keyspace;
    co_return co_await families_.count_keys(std::move(context));
}

Task<Result<Hlc>> ServedCluster::flush(model::Context context) {
    if (is_scratch(context.level)) {
        co_return co_await reactors_.ask(world::kFirstReactor,
                                         [id = context.keyspace](ServedCluster& first) {
                                             first.scratch_.flush(id);
                                             return Hlc{};
                                         });
    }
    const auto keyspace = CO_TRY(co_await databases_.find(context.keyspace, context.budget));
    if (keyspace) {
        co_return co_await families_.flush(in_keyspace(std::move(context), *keyspace));
    }
    co_return Hlc{};
}

std::vector<model::SlotRange> ServedCluster::partitions(KeyspaceId chosen) {
    const auto keyspace = databases_.known(chosen);
    if (!keyspace) {
        return {{.from = {0}, .until = {model::kSlots}}};
    }
    std::vector<model::SlotRange> slots;
    for (const GroupId group : copy_.state().branches_in(*keyspace)) {
        slots.push_back(copy_.state().find(group)->slots);
    }
    return slots;
}

// The partition that begins in the middle may have split again, but it keeps that stamp.
std::optional<Hlc> ServedCluster::split_at(KeyspaceId chosen, model::SlotRange slots) {
    const auto keyspace = databases_.known(chosen);
    const SlotId middle = directory::upper_half(slots).from;
    const auto upper = keyspace ? copy_.state().branch_of(*keyspace, middle) : std::nullopt;
    const directory::Branch* const branch = upper ? copy_.state().find(*upper) : nullptr;
    return branch != nullptr && branch->slots.from > slots.from ? std::optional(branch->split_at)
                                                                : std::nullopt;
}

// Once a database is created, a waiting listener gets its events from the beginning.
Task<Result<model::EventPage>> ServedCluster::listen(model::EventQuery query) {
    if (const auto keyspace = databases_.known(query.keyspace)) {
        query.keyspace = *keyspace;
        co_return co_await coordinator_.listen(query);
    }
    const bool begins = query.after == Hlc{};
    co_await world_.sleep_for(std::chrono::milliseconds(begins ? 0 : 200));
    co_return model::EventPage{.until = std::max(query.after, Hlc{1}), .has_gap = begins};
}

Result<service::Keyspace> ServedCluster::find_keyspace(ByteView name) {
    if (probes_.is_removed()) {
        return fail(Errc::kRetry, "this node has been removed from its cluster; use another");
    }
    const directory::State& directory = copy_.state();
    if (!directory.exists()) {
        return fail(Errc::kRetry, "this node does not know its cluster yet");
    }
    if (const auto number = service::database_named(name); number && *number != 0) {
        const KeyspaceId alias = Databases::alias(*number);
        const auto known = databases_.known(alias);
        return service::Keyspace{
            .id = alias,
            .name = std::string(name),
            .level = known
                         ? directory.find(*known)->level
                         : directory::default_level(directory::regions_with_data(directory).size()),
            .on_partition = known ? directory.find(*known)->on_partition : model::OnPartition()};
    }
    const auto found = directory.keyspace_named(name);
    if (!found && !copy_.was_current_since(MonoTime::min())) {
        return fail(Errc::kRetry, "this node has just started, and may not know all keyspaces");
    }
    if (!found || directory.find(*found)->state != directory::KeyspaceState::kLive ||
        name.starts_with(directory::kViewPrefix)) {
        return fail(Errc::kNotFound,
                    "there is no keyspace '" + std::string(name.substr(0, 64)) + "'");
    }
    if (orphans::listed_by(*directory.find(*found))) {
        return fail(Errc::kNotFound,
                    "'" + std::string(name) + "' is closed to clients; use distkv orphans list");
    }
    return service::Keyspace{.id = *found,
                             .name = std::string(name),
                             .level = directory.find(*found)->level,
                             .on_partition = directory.find(*found)->on_partition,
                             .is_view = !directory.find(*found)->view.empty()};
}

Result<service::Keyspace> ServedCluster::find_numbered(std::uint64_t database) {
    if (const auto found = copy_.state().keyspace_numbered(database)) {
        return find_keyspace(copy_.state().find(*found)->name);
    }
    if (!copy_.was_current_since(MonoTime::min())) {
        return fail(Errc::kRetry, "this node has just started, and may not know all keyspaces");
    }
    return fail(Errc::kNotFound, "no keyspace has that number");
}

model::MemoryLimit ServedCluster::limit_of(KeyspaceId chosen) {
    const auto* const keyspace =
        copy_.state().find(databases_.known(chosen).value_or(KeyspaceId()));
    return keyspace == nullptr ? model::MemoryLimit() : keyspace->limit;
}

Task<Result<void>> ServedCluster::set_limit(KeyspaceId chosen, service::LimitChange change,
                                            time::Budget budget) {
    const KeyspaceId id = CO_TRY(co_await databases_.find_or_make(chosen, budget));
    CO_TRY(co_await catch_up(budget));
    const directory::Keyspace* const keyspace = copy_.state().find(id);
    if (keyspace == nullptr) {
        co_return fail(Errc::kNotFound, "the keyspace has been dropped");
    }
    const auto command =
        directory::set_policy(id, *keyspace, &directory::Policy::limit, change.of(keyspace->limit));
    CO_TRY(co_await submit(command, budget));
    co_return co_await catch_up(budget);
}

// A node that does not hear the directory cannot know whether replicas have been taken away.
std::uint64_t ServedCluster::copies_certain(KeyspaceId chosen) {
    if (probes_.leader_of(directory::kDirectoryGroup) == NodeId()) {
        return 1;
    }
    std::uint64_t copies = directory::kReplicationFactorMax;
    for (const KeyspaceId child : children(chosen)) {
        copies = std::min(copies, copies_certain(child));
    }
    const KeyspaceId keyspace = databases_.known(chosen).value_or(KeyspaceId());
    for (const GroupId group : copy_.state().branches_in(keyspace)) {
        copies = std::min(copies, copies_in(*copy_.state().find(group)));
        for (const GroupId peer : copy_.state().peers_of(group)) {
            copies = std::min(copies, copies_in(*copy_.state().find(peer)));
        }
    }
    return copies;
}

// Returns nullopt for a node that serves no clients: they could not ask it.
std::optional<service::Member> ServedCluster::member(NodeId node) {
    const directory::Member* const member = copy_.state().find(node);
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
Result<std::vector<service::ServedSlots>> ServedCluster::topology(KeyspaceId chosen) {
    std::vector<service::ServedSlots> topology;
    auto keyspace = databases_.known(chosen);
    if (!keyspace) {
        keyspace = copy_.state().keyspace_named(service::kDefaultKeyspace);
    }
    for (const GroupId home : copy_.state().branches_in(keyspace.value_or(KeyspaceId()))) {
        const GroupId group = copy_.state().writer_for(home, world_.node());
        const directory::Branch& home_branch = *copy_.state().find(group);
        const NodeId leader = probes_.leader_of(group);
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
        for (const GroupId branch : copy_.state().followers_of(group)) {
            add_replicas(*copy_.state().find(branch));  // Clients read where they are.
        }
        topology.push_back(std::move(served));
    }
    if (topology.empty()) {
        return fail(Errc::kNotFound, "the keyspace has been dropped");
    }
    return topology;
}

std::optional<service::Member> ServedCluster::led_elsewhere(KeyspaceId chosen, SlotId slot) {
    const auto keyspace = databases_.known(chosen);
    const auto group = keyspace ? copy_.state().branch_of(*keyspace, slot) : std::nullopt;
    const NodeId leader =
        group ? probes_.leader_of(copy_.state().writer_for(*group, world_.node())) : NodeId();
    return leader == NodeId() || leader == world_.node() ? std::nullopt : member(leader);
}

service::NodeFacts ServedCluster::facts() {
    std::uint64_t members = 0;
    std::optional<NodeId> silent;
    for (const auto& [node, member] : copy_.state().contents().members) {
        members += member.is_removed() ? 0 : 1;
        silent = member.is_removed() || probes_.is_up(node) ? silent : node;
    }
    std::vector<std::uint64_t> databases;
    for (std::uint64_t number = 0; number < service::kDatabases; ++number) {
        if (copy_.state().keyspace_named(service::database_name(number))) {
            databases.push_back(number);
        }
    }
    return {.id = world_.node(),
            .version = std::string(base::kVersion),
            .members = members,
            .feature_level = copy_.feature_level(),
            .databases = std::move(databases),
            .silent = silent};
}

Task<Result<void>> ServedCluster::change_settings(std::vector<model::SettingChange> changes,
                                                  time::Budget budget) {
    if (!changes.empty()) {
        directory::ChangeSettings command{.id = world_.rng().next(), .changes = std::move(changes)};
        CO_TRY(co_await submit(std::move(command), budget));
    }
    co_return co_await catch_up(budget);
}

// An attempt that was not answered may have happened, whatever a later one was told.
Task<Result<void>> ServedCluster::submit(directory::Command command, time::Budget budget) {
    const auto done = co_await directory_.submit(std::move(command), budget);
    if (done) {
        co_return Result<void>();
    }
    const Errc code = done.error().code;
    co_return fail(code == Errc::kRetry ? Errc::kUnknown : code, done.error().detail);
}

Task<Result<void>> ServedCluster::catch_up(time::Budget budget) {
    if (!co_await directory_.catch_up(budget)) {
        co_return fail(Errc::kUnknown, "this node does not hear the metadata group");
    }
    // The question arrives behind the change, so all connections of this node then have it.
    static_cast<void>(co_await reactors_.ask_all([](ServedCluster&) { return true; }));
    co_return Result<void>();
}

Task<Result<model::ProposalId>> ServedCluster::new_id() {
    const Hlc stamp = CO_TRY(co_await clock_.stamp());
    co_return model::ProposalId{world_.node().value, clock_.incarnation(), stamp.word};
}

// Returns the wall clock's time, or the latest stamp of this node if that is ahead of it.
Hlc ServedCluster::now() {
    return std::max(Hlc::at(clock_.stamping_wall()), clock_.last());
}

}  // namespace distkv::node
