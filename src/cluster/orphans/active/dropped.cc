#include "orphans/active/dropped.h"

#include "control/reconcile/reconciler.h"
#include "orphans/fates.h"
#include "orphans/list.h"
#include "orphans/search.h"
#include "partition/active/cell_walk.h"

namespace distkv::orphans {

using model::VersionVector;

namespace {

constexpr std::size_t kDroppedStepBytes = std::size_t{1} << 20;

using AfterStep = std::function<Task<Result<void>>()>;

// Returns when `each` has had the last entry that the log has by then.
Task<Result<void>> read_whole_log(const Parts& parts, GroupId group,
                                  std::function<Result<void>(ByteView)> each, AfterStep step) {
    for (std::uint64_t after = 0;;) {
        const multiraft::GroupView* const here = parts.host.find(group);
        if (here == nullptr) {
            co_return fail(Errc::kRetry, "the replica is gone");
        }
        after = std::max(after, here->core.log().cut().index);
        const std::uint64_t last = here->core.log().last_index();
        if (after >= last) {
            co_return Result<void>();
        }
        if (last > parts.host.log().find(group)->last()) {
            co_return fail(Errc::kRetry, "the log is still being written");
        }
        const auto entries = CO_TRY(co_await parts.host.read_log(
            group, {.first = after + 1, .last = last, .bytes_max = kDroppedStepBytes}));
        for (const raft::Entry& entry : entries) {
            const ByteView body = entry.kind == raft::EntryKind::kNormal ? entry.body.view() : "";
            const auto bundled = CO_TRY(partition::unbundle(body));
            for (const ByteView one : bundled) {
                CO_TRY(each(one));
            }
            after = entry.index;
        }
        CO_TRY(co_await step());
        co_await parts.world.yield();
    }
}

// What a replica would be, had it applied its whole log.
struct Remains {
    partition::GroupState state;
    VersionVector seen;

    // Returns the last write of each origin of its region: the branch's own, and stand-ins.
    [[nodiscard]] VersionVector written() const {
        VersionVector own;
        for (const auto& [origin, stamp] : seen.entries()) {
            if (state.rules().has_peers && origin.is_active() &&
                origin.region == state.origin.region) {
                own.raise({stamp, origin});
            }
        }
        return own;
    }
};

Task<Result<Remains>> remains_of(const Parts& parts, GroupId group) {
    Remains remains{parts.store.find(group)->now().state, {}};
    const auto each = [&remains](ByteView bytes) -> Result<void> {
        remains.seen.raise(TRY(partition::write_in(bytes)));
        if (partition::is_steering(bytes)) {
            const partition::Entry entry = TRY(partition::decode_entry(bytes, {}));
            if (const auto* const configure = std::get_if<partition::Configure>(&entry.what)) {
                remains.state = configure->state;
            }
        }
        return {};
    };
    CO_TRY(co_await read_whole_log(parts, group, each,
                                   []() -> Task<Result<void>> { co_return Result<void>(); }));
    remains.seen.join(parts.store.find(group)->now().seen);
    co_return remains;
}

Task<Result<void>> list_origin(const Parts& parts, GroupId group, const List& list, Search search) {
    const AfterStep step = [&]() -> Task<Result<void>> {
        if (search.bytes_found() < kDroppedStepBytes) {
            co_return Result<void>();
        }
        const std::vector<Orphan> found = search.take();
        co_return co_await list.add(found);
    };
    CO_TRY(co_await read_whole_log(
        parts, group, [&search](ByteView bytes) { return search.add_entry(bytes); }, step));
    if (search.end_log()) {
        const auto each = [&search](storage::VersionKey name, ByteView bytes) {
            return search.add_cell(std::move(name), bytes);
        };
        CO_TRY(co_await partition::walk_cells(
            parts.store, partition::CellRange::all_of(parts.store, group), each, step));
        search.end_key();
    }
    const std::vector<Orphan> found = search.take();
    co_return co_await list.add(found);
}

}  // namespace

bool must_list_and_destroy(const Parts& parts, GroupId group) {
    const partition::StoreMachine* const machine = parts.store.find(group);
    const multiraft::GroupView* const here = parts.host.find(group);
    return machine != nullptr && here != nullptr &&
           ((here->core.is_outgrown() && machine->now().state.rules().has_peers) ||
            control::may_have_orphans(parts.directory.state(), group, machine->now().state));
}

// The only replica of a group still takes writes from nodes that have not heard of the drop. So it
// looks again after each listing.
Task<Result<void>> list_and_destroy(const Parts& parts, GroupId group) {
    for (VersionVector listed; must_list_and_destroy(parts, group);) {
        const Remains remains = CO_TRY(co_await remains_of(parts, group));
        const VersionVector written = remains.written();
        const auto home =
            parts.directory.state().branch_of(remains.state.keyspace, remains.state.slots.from);
        if (listed.covers(written) || !home) {
            CO_TRY(co_await parts.host.destroy(group));
            parts.world.log().info("replica_destroyed", {{"group", group}});
            break;
        }
        const VersionVector kept = CO_TRY(co_await ask_kept(parts, *home));
        for (const auto& [origin, newest] : written.entries()) {
            if (newest > kept.of(origin)) {
                const List list = CO_TRY(co_await List::find_or_make(parts, *home, true));
                CO_TRY(co_await list_origin(
                    parts, group, list, Search(remains.state, {kept.of(origin), origin}, newest)));
                parts.world.log().info("orphans_listed",
                                       {{"group", group}, {"origin", to_string(origin)}});
            }
        }
        listed = written;
    }
    co_return Result<void>();
}

}  // namespace distkv::orphans
