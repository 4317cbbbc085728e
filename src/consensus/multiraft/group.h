// What the parts of a host share: the groups, and the context. Private to this module.
//
// Each part keeps what it knows about a group in a struct of its own. Only that part changes it,
// and the others seldom read it.
#pragma once

#include "base/id_map.h"
#include "multiraft/calls.h"
#include "multiraft/frame.h"
#include "multiraft/host.h"
#include "multiraft/loop.h"
#include "multiraft/replicas.h"
#include "multiraft/retention.h"
#include "multiraft/sleep.h"
#include "multiraft/snapshots.h"

namespace distkv::multiraft {

struct Group : GroupView {
    // A core cannot move, so it is made in place.
    Group(World& world, GroupId its_id, const raft::Options& options, const raft::Start& start,
          std::unique_ptr<Machine> its_machine)
        : GroupView{.id = its_id,
                    .replica = options.id,
                    .core = {options, start, world.mono_now(), base::Rng(world.rng().next())}},
          machine(std::move(its_machine)),
          machine_idle(world.scheduler()),
          calls(world.pending_calls(), *this),
          snapshots(world.scheduler()),
          tasks(world.scheduler()) {}

    std::unique_ptr<Machine> machine;
    bool machine_busy = false;  // It flushes, saves or loads: see Retention::occupy().
    world::Signal machine_idle;

    Calls calls;
    Loop::PerGroup loop;
    Elections::PerGroup elections;
    Sleep::PerGroup sleep;
    Snapshots::PerGroup snapshots;
    Retention::PerGroup retention;
    Replicas::PerGroup replicas;

    world::Scope tasks;  // Declared last, so its tasks end before the members they use.
};

struct Context {
    // Both return null if there is no such group.
    [[nodiscard]] Group* find(GroupId id) const {
        const auto* const found = groups.find(id);
        return found == nullptr ? nullptr : found->get();
    }
    [[nodiscard]] Group* find(GroupId id, std::uint64_t life) const {
        Group* const found = find(id);
        return found != nullptr && found->life == life ? found : nullptr;
    }

    World& world;
    const HostOptions options;
    const HostServices services;
    std::unique_ptr<wal::Log> log{};
    base::IdMap<GroupId, std::unique_ptr<Group>> groups{};  // Only Replicas adds and removes them.
    Outboxes outboxes{*this};
    HostCounts counts{};
    bool has_room = true;  // See Host::set_room().
};

}  // namespace distkv::multiraft
