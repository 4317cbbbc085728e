#include "node/clients/databases.h"

#include "admin/keyspaces/new_keyspace.h"
#include "commands/request.h"
#include "commands/workspace.h"
#include "service/cluster.h"
#include "world/deadline.h"

namespace distkv::node {

namespace {

std::string name_of(KeyspaceId alias) {
    return service::database_name(alias.value - model::kKeyspaceIdMax);
}

// The timestamp of answers from a database that does not exist. It is earlier than any write.
constexpr Hlc kBeginning{1};

constexpr Duration kAgainAfter = std::chrono::milliseconds(60);

// The keys of a database that does not exist. Its lists omit even what the request has written
// itself. That does no harm, because the reply of a request that writes is discarded.
class NoKeys final : public commands::WholeKeys {
public:
    using WholeKeys::WholeKeys;
    Result<commands::ListedKeys> list_keys(SlotId /*from*/, std::uint64_t /*count*/) override {
        return commands::ListedKeys();
    }
    Result<commands::CountedKeys> count_keys() override { return commands::CountedKeys(); }
};

}  // namespace

std::optional<KeyspaceId> Databases::known(KeyspaceId chosen) const {
    if (chosen.value <= model::kKeyspaceIdMax) {
        return chosen;
    }
    const auto found = directory_.state().keyspace_named(name_of(chosen));
    const bool serves =
        found && directory_.state().find(*found)->state == directory::KeyspaceState::kLive;
    return serves ? found : std::nullopt;
}

// If the local copy lacks the keyspace, it must catch up first: another node may have created the
// keyspace, and acknowledged writes to it, a moment ago.
Task<Result<std::optional<KeyspaceId>>> Databases::find(KeyspaceId chosen, time::Budget budget) {
    if (const auto here = known(chosen)) {
        co_return here;
    }
    Result<void> newest = fail(Errc::kRetry, "the request timed out");
    while (!newest && !budget.spent(world_.mono_now())) {
        newest = co_await world::with_deadline(world_.scheduler(), budget.deadline(),
                                               directory_.catch_up());
        if (!newest) {
            co_await world_.sleep_for(kAgainAfter);  // Another node may be about to lead it.
        }
    }
    if (!newest) {
        co_return fail(Errc::kRetry, "the cluster's metadata does not say whether there is a " +
                                         name_of(chosen) + ": " + newest.error().detail);
    }
    co_return known(chosen);
}

// The loop handles three cases. Another node may have created the keyspace first, or the answer may
// have been lost; the next round then finds it. And the directory refuses a plan if one of its
// nodes has begun to leave; the next round then makes a new plan.
Task<Result<KeyspaceId>> Databases::find_or_make(KeyspaceId chosen, time::Budget budget) {
    constexpr int kPlansMax = 3;
    Error last;
    for (int i = 0; i <= kPlansMax; ++i) {
        if (const auto found = CO_TRY(co_await find(chosen, budget))) {
            co_return *found;
        }
        if (i == kPlansMax) {
            break;
        }
        CO_TRY(co_await admin::await_living_home(world_, directory_, probes_, budget));
        const directory::State& state = directory_.state();
        const auto other = state.keyspace_named(directory::kDefaultKeyspace);
        admin::NewKeyspace wanted{.name = name_of(chosen), .partitions = 1};
        wanted.replication = other ? state.find(*other)->replication_factor : wanted.replication;
        auto create = CO_TRY(admin::planned(std::move(wanted), clock_, state, probes_));
        const auto made = co_await directory_.submit(std::move(create), budget);
        if (made) {
            co_await admin::await_standbys(world_, state, probes_, name_of(chosen), budget);
        }
        last = made ? Error{Errc::kRetry, "it was dropped at once"} : made.error();
    }
    co_return fail(last.code == Errc::kInvalid ? Errc::kInvalid : Errc::kRetry,
                   name_of(chosen) + " cannot be created: " + last.detail);
}

std::optional<model::Reply> reply_of_nothing(std::span<const model::Op> ops,
                                             std::span<const model::Watched> watched,
                                             World& world) {
    const WallTime now = world.wall_now();
    const crdt::KeyState nothing;
    NoKeys source([&nothing](ByteView) { return &nothing; }, [&world] { return world.mono_now(); });
    commands::Workspace keys(source);
    keys.begin(Hlc::at(now), {Hlc::at(now), {}}, {});
    model::Reply reply{.at = kBeginning};
    reply.watched_changed = std::ranges::any_of(
        watched, [](const model::Watched& each) { return kBeginning < each.version.hlc; });
    if (!reply.watched_changed &&
        (!commands::evaluate(keys, ops, keys.now().word, reply) || keys.has_changes())) {
        return std::nullopt;
    }
    return reply;
}

}  // namespace distkv::node
