#include "multiraft/refound.h"

#include "multiraft/notes.h"

namespace distkv::multiraft {

Task<Result<void>> refound(World& world, GroupSpec spec, Machine& machine) {
    // The log begins after a cut, so that later members get the state as a snapshot.
    constexpr raft::Position kCut{.index = 1, .term = 1};
    const auto log = CO_TRY(co_await wal::Log::open(world, {}));
    const auto write = [&log]() -> Task<void> { static_cast<void>(co_await log->run()); };
    world::Scope writer(world.scheduler());
    writer.spawn("log", write());
    CO_TRY(machine.apply({}, {.at = kCut, .membership = spec.membership}));
    static_cast<void>(CO_TRY(co_await machine.flush()));
    CO_TRY(co_await log->write({wal::forget(spec.group)}));
    co_return co_await log->write(
        {wal::hard_state(spec.group, {.term = kCut.term, .commit = kCut.index}),
         note(spec.group, Note::kIdentity, encode_identity({spec.replica})),
         note(spec.group, Note::kMembership, encode_members(spec.membership)),
         wal::cut(spec.group, kCut.index, kCut.term)});
}

}  // namespace distkv::multiraft
