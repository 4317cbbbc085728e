#include "admin/keyspaces/new_keyspace.h"
#include "admin/status/safety.h"
#include "directory/contents.h"
#include "node/views/views.h"

namespace distkv::node {

using service::View;

namespace {

// Makes the view start at the present position of its source, and returns the source's id. An
// automatic rebuild must not follow another keyspace that has taken the source's name, because no
// user's rights on it have been checked. A user's rebuild clears `view.start` to allow that.
Task<Result<KeyspaceId>> find_start(Running& node, View& view) {
    const service::Keyspace source = CO_TRY(node.served.topology().find_keyspace(view.source));
    const service::Journal journal = CO_TRY(node.served.topology().journal_of(source.id));
    if (view.start.keyspace != KeyspaceId{} && view.start.keyspace != journal.keyspace) {
        co_return fail(Errc::kInvalid,
                       "another keyspace has the name of its source; `distkv view rebuild` "
                       "would follow that");
    }
    if (source.is_view) {
        co_return fail(Errc::kInvalid, "a view cannot be a source; name the source of that");
    }
    service::Feed feed(node.world, node.served,
                       {.context = {.keyspace = journal.keyspace}, .pattern = view.pattern});
    CO_TRY(co_await feed.open("now"));
    view.start = feed.cursor();
    view.start.scan.emplace();
    co_return journal.keyspace;
}

// Chooses the home of a new view, which is normally that of `like`. But a view that was built while
// its other regions were down cannot fail over, and is lost with its home. Its successor is then
// placed at the home of the source.
model::RegionId home_for_view(const Running& node, KeyspaceId like, KeyspaceId source) {
    const directory::State& state = node.directory.state();
    const bool avoids_it =
        !is_led(node, like) && state.find(source) != nullptr &&
        std::ranges::count(state.find(like)->regions, admin::actual_home(state, source)) > 0;
    return admin::actual_home(state, avoids_it ? source : like);
}

// Plans the keyspace of a view in the same regions as `like`, which is its source or the view that
// it replaces. The keyspace is closed to clients until the view is built.
Result<directory::CreateKeyspace> plan_view(Running& node, admin::NewKeyspace wanted,
                                            const View& view, KeyspaceId like) {
    const directory::State& state = node.directory.state();
    const directory::Keyspace* const other = state.find(like);
    if (other == nullptr || other->state != directory::KeyspaceState::kLive) {
        return fail(Errc::kNotFound, "the keyspace has been dropped");
    }
    wanted.replication = other->replication_factor;
    wanted.is_global = other->is_global();
    wanted.home =
        other->is_global() ? other->span().front() : home_for_view(node, like, view.start.keyspace);
    if (!other->spreads) {
        wanted.regions = other->is_global() ? other->span() : other->regions;
        std::erase(wanted.regions, wanted.home);
        wanted.regions.insert(wanted.regions.begin(), wanted.home);
    }
    auto create = TRY(admin::planned(std::move(wanted), node.clock, state, node.probes));
    directory::Policy& policy = create.policy;
    if (other->view.empty()) {
        policy.level = other->level;
        policy.level_is_named = other->level_is_named;
        policy.protection = other->protection;
        policy.protection.orphans = directory::OrphanRule::kReview;
    } else {
        policy = other->policy();
    }
    policy.access = model::Access::kClosed;
    policy.source = view.start.keyspace;
    policy.view = view.encode();
    if (policy.view.size() > directory::kViewBytesMax) {
        return fail(Errc::kInvalid,
                    "a view and its library have at most {} bytes; give the "
                    "functions a library of their own",
                    directory::kViewBytesMax);
    }
    return create;
}

}  // namespace

Task<Result<void>> create_view(Running& node, std::string name, View view, std::uint64_t partitions,
                               time::Budget budget) {
    const KeyspaceId source = CO_TRY(co_await find_start(node, view));
    admin::NewKeyspace wanted{.name = std::move(name), .partitions = partitions};
    directory::Command command = CO_TRY(plan_view(node, std::move(wanted), view, source));
    const auto made = CO_TRY(co_await node.directory.submit(std::move(command), budget));
    CO_TRY(co_await node.directory.catch_up(budget));
    // The directory refuses to rename a source only once the view exists. A rename may have come
    // just before that, and then the view is dropped again.
    if (node.directory.state().keyspace_named(view.source) == source) {
        co_return Result<void>();
    }
    command = directory::DropKeyspace{made.keyspace};
    static_cast<void>(CO_TRY(co_await node.directory.submit(std::move(command), budget)));
    co_return fail(Errc::kInvalid, "the source has just been renamed; use its new name");
}

Task<Result<void>> rebuild_view(Running& node, KeyspaceId old, std::optional<KeyspaceId> begun,
                                View view, time::Budget budget) {
    static_cast<void>(CO_TRY(co_await find_start(node, view)));
    const directory::Keyspace* const keyspace = node.directory.state().find(old);
    admin::NewKeyspace wanted{.name = directory::name_of_successor(old),
                              .partitions = keyspace == nullptr ? 1 : keyspace->partitions};
    auto create = CO_TRY(plan_view(node, std::move(wanted), view, old));
    if (successor_of(node.directory.state(), old) != begun) {
        co_return fail(Errc::kInvalid, "another rebuild has just begun or ended; ask again");
    }
    static_cast<void>(CO_TRY(co_await node.directory.submit(std::move(create), budget)));
    co_return co_await node.directory.catch_up(budget);
}

bool is_led(const Running& node, KeyspaceId keyspace) {
    return std::ranges::all_of(node.directory.state().branches_in(keyspace), [&](GroupId home) {
        return node.probes.leader_of(home) != NodeId{};
    });
}

std::optional<KeyspaceId> successor_of(const directory::State& state, KeyspaceId view) {
    const auto found = state.keyspace_named(directory::name_of_successor(view));
    return found && state.find(*found)->state == directory::KeyspaceState::kLive ? found
                                                                                 : std::nullopt;
}

}  // namespace distkv::node
