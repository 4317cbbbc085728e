// The program `distkv`. It is the server, the operator's tool, a client and the simulator in one
// file, so there is one thing to install, and tool and server have the same version.
//
// A command line names a *verb*, such as `distkv keyspace create`. A verb declares its options,
// calls another module or a running node, and prints the result. It writes only to its Output, so
// tests see every byte, and with --json it prints for programs instead of people. Its exit code is
// one of Exit. Text from a node or a file passes printable() or in_quotes() on its way to a
// terminal.
//
// Verbs need not be fast, so nearly all of this module is compiled without optimisation. See its
// CMakeLists.txt before you add code that serves requests.
//
//   command_line.h        the tree of all verbs; start here. help_text.h has their longer texts
//   options.h, arguments.h, completion.h
//                         declaring options, parsing their values, Tab in shells
//   output.h, text/       where a verb writes; numbers, tables and progress bars
//   login.h, resp_link.h  which server a verb calls and as whom; a connection over RESP
//   server/               `server`, `init`, `cert`: runs a real node
//   admin/                the verbs that call the operator's API, a file for each family
//   dev/                  `dev`, `planet`: a small cluster in one process, with faults to play with
//   shell/                `cli`: an interactive client
//   sim/, scenario/       runs the simulator; plays stories of load and faults
//   bench/                puts a load on a server, or checks what its clients see
//   advise/, physics/     which level and mode suit some data; what distance and clocks allow
//   inspect/              reads the files of a stopped node
#pragma once
