// The stories of `distkv scenario`: load and faults, told to a person as a time line, and judged by
// what clients saw.
//
// A story is written once, and plays on any Stage: the simulator, `distkv dev`, or a real cluster.
// So it reaches the nodes only as clients and operators do, and none of its checks depends on the
// speed of the machine. docs/guide/scenarios.md is the guide for users.
//
//   scenarios.h, stories/  the list of stories, and one file for each
//   stage.h, simulate.cc   what a story plays on, and the simulated stage
//   director.h             tells the time line, causes faults, and judges
//   client.h, crowd.h      a client, and crowds of them whose answers are checked
//   own.h                  a user's own scenario
#pragma once
