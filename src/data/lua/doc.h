// Runs the scripts of clients: Lua 5.1, with the libraries that Redis offers.
//
// A script is a stranger's program that runs on a reactor, which serves no other client meanwhile.
// It may also be run several times, because a request starts again when a key is not in memory
// (commands/doc.h). So three things must hold:
//   - A script reaches nothing but the commands that it is given: no files, and no other code.
//   - Its work and memory are bounded. Work is counted in instructions, so a simulated run ends a
//     script at the same point each time. Library functions count their work too, which is why
//     Lua's own pattern matcher is replaced. A clock only catches single instructions that are
//     slow.
//   - A run leaves nothing behind that the next one could see. Globals and libraries are read-only.
//
// A script that exceeds a bound fails, and its caller drops all its writes. Redis cannot do that,
// since its scripts write in place.
//
// Lua raises errors by longjmp, which skips destructors. Read the head of state.h before you change
// any function that calls Lua.
//
//   interpreter.h         runs a script or a function
//   reducer.h             folds events with a pure function, for event streams and views
//   state.h               the bounds, and what the files below share
//   bounds.cc             counts work and memory, and ends a run
//   sandbox.cc            the globals that a script sees
//   redis.cc, replies.cc  the table `redis`; replies as Lua values, and back
//   patterns.cc, json.cc, packing.cc
//                         string patterns, cjson, cmsgpack and struct
#pragma once
