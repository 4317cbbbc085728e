// Judges what clients have seen. A history lists their operations, with the time at which each was
// sent and answered. The checkers know nothing of DistKV, so they cannot share its mistakes. An
// operation whose outcome is unknown may have happened at any time after it was sent, or never.
//
//   linearizability.h  registers, by a search for an order (Wing and Gong, 1993)
//   appends.h          transactions on lists, by a search for cycles, as Jepsen's Elle does
//   levels.h           counters, against the promise of each consistency level
#pragma once
