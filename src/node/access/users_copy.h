// This node's copy of the users and of the key for tokens. It is kept in the file `users`.
//
// After a restart the directory is known only once a majority of it is heard, and it then replays
// its log. With this file, a node that is cut off still lets its operators in, and no revoked right
// returns during the replay.
#pragma once

#include "control/directory_client.h"
#include "control/probes/probes.h"
#include "service/users.h"
#include "world/switchboard.h"

namespace distkv::node {

// Loads the users from the file. If it is missing or damaged, the node refuses logins until
// follow_users() finds this node in the directory.
Task<void> load_users(World& world, service::Users& users);

// Applies each change of the directory to the users, and so to their open connections.
Task<void> follow_users(NodeId node, control::DirectoryCopy& copy, service::Users& users);

// Rewrites the file whenever the users have changed.
Task<void> save_users(World& world, control::DirectoryCopy& copy, service::Users& users);

// A node whose disk is full or hangs cannot follow the directory, so it would miss a change of
// passwords or rights. It therefore asks the other nodes for newer users twice a second, and uses
// their answers until it can follow the directory again. serve_users() answers these questions;
// call it before the switchboard runs.
void serve_users(World& world, world::Switchboard& switchboard, service::Users& users);
Task<void> ask_for_users(World& world, const control::DirectoryClient& directory,
                         const control::Probes& probes, service::Users& users);

}  // namespace distkv::node
