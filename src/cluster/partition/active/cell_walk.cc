#include "partition/active/cell_walk.h"

#include "model/hidden.h"
#include "partition/machine/machine.h"
#include "storage/key_load.h"

namespace distkv::partition {

namespace {

constexpr std::size_t kCellsOfStep = 250;
constexpr std::size_t kBytesOfStep = std::size_t{256} << 10;

// Moves `rows.from` to where the next step begins.
Result<storage::WalkResult> walk_one_step(storage::Engine& engine, CellRange& range,
                                          const EachCell& each) {
    auto& [at, rows, as_of, has_conflicts] = range;
    auto walk = TRY(storage::VersionWalk::over(engine, rows, at.get(), as_of ? &*as_of : nullptr));
    storage::WalkResult place = TRY(walk.seek(rows.from));
    for (std::size_t cells = 0, bytes = 0; place != storage::WalkResult::kEnd; ++cells) {
        if (place == storage::WalkResult::kWouldBlock || cells == kCellsOfStep ||
            bytes > kBytesOfStep) {
            rows.from = place == storage::WalkResult::kWouldBlock ? walk.missing().from
                                                                  : Bytes(walk.raw_key());
            break;
        }
        storage::VersionKey key = TRY(walk.key());
        const bool is_wanted =
            model::travels(key.name.key) ||
            (has_conflicts && model::hidden_kind(key.name.key) == model::Hidden::kConflicts);
        if (!is_wanted || key.field.tag == crdt::Tag::kIndex) {
            place = TRY(walk.next_key());
            continue;
        }
        bytes += walk.raw_key().size() + walk.raw_value().size();
        TRY(each(std::move(key), walk.raw_value()));
        place = TRY(walk.next());
    }
    return place;
}

}  // namespace

CellRange CellRange::all_of(Store& store, GroupId id) {
    const GroupState& state = store.find(id)->now().state;
    return {store.engine().snapshot(), storage::slots(state.space(), state.slots)};
}

Task<Result<void>> walk_cells(Store& store, CellRange cells, EachCell each,
                              std::function<Task<Result<void>>()> between) {
    for (;;) {
        const storage::WalkResult place = CO_TRY(walk_one_step(store.engine(), cells, each));
        CO_TRY(co_await between());
        if (place == storage::WalkResult::kEnd) {
            co_return Result<void>();
        }
        co_await store.world().pace(world::Share::kHalf);
        if (place == storage::WalkResult::kWouldBlock) {
            CO_TRY(co_await store.engine().prefetch_ranges({cells.rows}, kBytesOfStep,
                                                           cells.at.get()));
        }
    }
}

}  // namespace distkv::partition
