// This module passes HTTP requests on: to a RESP session in the same node, or to another node.
//
// Every Redis command should be available over HTTP, with the same meaning and the same rights. A
// second implementation of each would soon differ from the first. So a request is turned into the
// bytes that a Redis client would send, and a real RESP session answers them over a stream in
// memory, logged in as the caller. Its replies become JSON. Webdis offers Redis over HTTP in a
// similar way, but from another process. Locks, reservations, sagas and event streams have routes
// of their own, and each of these is only a row that names its command.
//
// The invariant is that these routes read and write keys only through such a session. So all that
// RESP checks is also checked here.
//
// The router is a process in front of the nodes of several regions. It sends each request to the
// nearest node that is ready. It never repeats a write at a second node unless the first has
// certainly done nothing.
//
// The files, in reading order:
//
//     command_json.h        commands and their replies as JSON
//     commands_route.h      runs a batch of commands in a session of its own
//     http_transactions.h   keeps an interactive transaction between its requests
//     coordination_calls.h  the rows; coordination_routes.cc serves them
//     region_proxy.h        the router
//     client_networks.h     finds the region of a client by its address, also for nodes
#pragma once
