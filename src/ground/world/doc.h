// Everything outside a node, as one interface, and the way in which code waits for it.
//
// The worst bugs of a distributed database need a rare order of crashes, delays and lost writes. To
// find and replay them, a node must be a deterministic function of its surroundings. So node code
// has no clock, socket, file or thread of its own, and gets all of them from a World. `os`
// implements that on a real machine, and `sim` on a simulated planet. The idea is FoundationDB's
// (Zhou et al., 2021). The interfaces promise as little as real hardware does: frames may be lost,
// repeated or reordered, and only what was synced survives a power cut.
//
// Each reactor is one thread that runs coroutines, called tasks, and shares almost no memory with
// other reactors, as in Seastar. So node code needs no locks. Three rules take their place:
//   - Other tasks run at every co_await, and only there. What a task has checked before may no
//     longer hold after it.
//   - Every task belongs to a Scope, and does not outlive it.
//   - Cancelling a task destroys its frame where it waits. Deadlines, shutdown and simulated
//     crashes all work this way. So shared state must be consistent at every co_await, and
//     destructors do the clean-up.
//
//   task.h, scope.h             coroutines, and who owns them
//   scheduler.h                 how tasks wait, and in which order they run; the same in both
//                               worlds
//   signal.h, deadline.h        waiting for a change, and giving up on time
//   world.h                     the interface itself
//   network.h, switchboard.h    frames between nodes, and which actor gets each
//   stream.h, dealer.h          connections with clients, and which reactor gets each
//   disk.h                      files, and exactly what is durable when
//   reactors.h, counterparts.h  sending work to the node's other reactors
//   off_reactor.h               a blocking call on another thread
//   fiber.h                     lets code wait that cannot be a coroutine, such as a script
//   marks.h, line_budget.h      counts rare paths for the simulator; limits a stranger's log lines
#pragma once
