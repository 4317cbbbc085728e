// A test bench for raft::Core, driven by lines of text, like the data-driven tests of etcd's Raft.
// Nothing happens unless a line asks for it: a message waits until it is delivered or dropped. So a
// script can stage the exact order of events that a rule of Raft exists for. `distkv raft replay`
// runs such scripts, and docs/internals/raft-replay.md explains their language.
//
//   lab.h              the cores, and the lines that drive them
//   script.h, words.h  feeding a file to the lab, and parsing a line
//   disk.h, letter.h   a replica's storage, and what travels between cores
//   testdata/          scripts, with their expected traces
#pragma once
