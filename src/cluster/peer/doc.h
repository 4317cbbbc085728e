// The network between nodes carries frames, and may lose, repeat and reorder them. Most modules
// want to ask another node a question and wait for its answer. This module gives them that: a
// remote procedure call with at-most-once semantics (Birrell and Nelson, 1984).
//
//   - A question is served at most once. Each has a number, and the receiver drops a number that it
//     has seen. Each start of a node numbers its questions from a random number, so an answer to an
//     earlier start fits no new question.
//   - A call is never repeated here. Only the caller knows whether that is safe.
//   - A call that gets no answer fails with kUnknown, because it may have been served. Its handler
//     is cancelled when the caller's timeout has passed.
//   - If the link to a node is cut, one third node may relay the question.
//   - A call that carries keys or values names their groups, so that a guard can keep pinned data
//     inside its regions, on the way there and on the way back.
//
// Raft does not use calls. It has frames of its own (multiraft/frame.h), and tolerates repetition.
//
// The files, in reading order:
//
//     calls.h        asks and serves
//     call_frame.h   the bytes of a call, and the numbers of the services
#pragma once
