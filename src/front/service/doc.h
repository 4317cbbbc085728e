// A node speaks two protocols to its clients, RESP and HTTP, and both need the same things:
// listeners, users and their limits, consistency levels, change feeds, and a way to the keys. This
// module has them once. It knows nothing of Raft or of the directory. All that lies behind the
// interface of cluster.h, so the protocols can be tested against a cluster in memory.
//
// ---- Where a right is checked
//
//     RESP   resp/rights.h: admit()                 every command, before anything is done for it
//     HTTP   http/caller.h: HttpCaller::admit()     every request, before its body is read
//            HttpCaller::check_command()            then the keyspace and the keys that it names
//     Lua    commands/scripts.cc: run_row()         every command of a script, where that runs
//
// Users and their rules are those of Redis's access control lists (access/rights.h). For a command,
// each of these places asks the same class, commands::Permit. Behind cluster.h, only calls that
// carry their user's rules ask again: scripts, sagas, and commands that list keys in a transaction.
// So the argument that no path goes round the check is about the callers of that interface.
//
// Over RESP, a handler needs the row of its command, and a session gets that row only from admit().
// The short way of a GET and the pipeline both begin after it. A command that wraps another one,
// such as WITH, IDEMPOTENT or a saga, passes the inner command through admit() as well. If a
// command has waited behind a pipeline or a pause, and the user's rights have changed meanwhile, it
// is admitted again. Such a change also fails an open transaction, and ends subscriptions and
// blocked commands that are no longer allowed (resp/rights.cc).
//
// Over HTTP, only http::HttpSession calls the handler of a route, and only after
// HttpCaller::admit() has checked the Permission in the route's declaration (http/route.h). That
// decides the matter for monitors and for administrators of the cluster. For those of a keyspace,
// admin::route() also checks the keyspace that the request names. A route for users must ask about
// the keys itself. The routes for keys cannot forget that, because they get the context for the
// cluster from http::http_context(), which first judges the request as the RESP command that it
// stands for. The routes for copies ask HttpCaller::check_keyspace() for the right to all keys. The
// routes of the module gateway run their commands in a RESP session with the caller's login, so
// these pass admit(). Since the compiler does not enforce this second step, admin/rights_test.cc
// calls every route of a node as several users, and compares the routes that let them in with a
// list.
//
// Two permissions need no login. Routes for kAnyone check nothing, and those for kNode check a
// secret of their own. The commands that fill a copy are not checked one by one, which is why those
// routes need the right to all keys.
//
// Some keys are not named by the request. A script carries its user's rules to the partition, where
// each of its commands is checked. A saga may go on after its client has left, so its steps get the
// rules that the user has at that time (sagas.h). Commands that find keys by themselves, such as
// SCAN and FEED, ask commands::may_show() for each key.
//
// All checks use this node's copy of the users, which may lag behind the directory (users.h). A
// node that was cut off may therefore still know a user who has been deleted.
// That is why a change of users, or of the cluster, first confirms the caller's rights with the
// directory (Users::set(), admin::confirm_caller()).
//
// ---- The files, in reading order
//
//     cluster.h          the interface to keys, scans and topology, and what its errors mean
//     service.h          what all connections of a reactor share
//     server.h           a listener, with a session for each connection
//     users.h, logins.h  the users and their limits; passwords, certificates and tokens
//     audit_log.h        logins, refusals and administrative acts
//     consistency.h      the levels, as clients name them
//     event_watch.h      follows the events of partitions, for blocking commands and channels
//     feed.h             change data capture: merges the journals of partitions by stamp
//     copies.h           reads a whole keyspace and fills one, for backups and imports
//     views.h, sagas.h   reads views and indexes; runs sagas
//     conflict_search.h  reads the conflict logs of an active keyspace
//     counters.h         what a node counts about its clients
#pragma once
