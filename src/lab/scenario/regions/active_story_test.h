// Stories of an active keyspace in three regions of one node. Each line of a story is a step:
//
//     2: SET a 1, GET a => 1   a new client of node 2; its last reply is that. "*" is each node.
//     2: GET a ~> TRYAGAIN     the reply must contain that. $ is the last reply without a check.
//     cut, heal                all links; or one: cut 1 3, mend 1 3
//     wait 10, regions a,b, restart 2, backup 2, restore 2, set merge siblings, pause asia-pac
//     get /v1/lag drained      node 1 answers so over HTTP
//     status 3 /health 503     that node answers a GET with that status
//     rot 2 key                a byte of that key changes on the disk of node 2
//     plant 2                  each active branch of node 2 gets a row that no write has made
//     skew 2 60                the wall clock of node 2 jumps ahead by so many seconds
//     mute 2 20                all that node 2 sends is lost for so many seconds
//     reap 2 key               its upkeep visits that key all the time, for the next 10 s
//     interrupt 1 3            the cut link works until node 1 has one piece of a difference
//     clean, differences 3     no row is left; that node has needed more than its first copies
//     away 34, back 34         these nodes lose or regain their links to all others
//     crash 34, start 3        all at one moment
//     PUT /v1/a {} done        also POST and DELETE, with a body and what the answer must contain
//     refused /v1/a {} why     a PUT that must fail with those words
//     release 2 eu-west 50 200 text   node 2 is asked to release 50 `seats`, or with ? to list
//     until sealed, changed    node 1 has heard that of all partitions; that all have the new mode
//     remains 3 1, losses 0    so many replicas of dropped branches; losses that sessions hear of
//     save base, save more     a backup through node 1, which must make a new base, or must not
//     moment, revive copy      notes the time; restores that moment, or the last, under that name
#pragma once

#include "partition/machine/store.h"
#include "scenario/places.h"

namespace distkv::scenario::test {

// Changes a byte of that key in each replica of the store that has it.
Task<void> rot(partition::Store& store, std::string key);

void tell_active(std::string_view story);
// Nodes 4 and so on are in these regions.
void tell_active(const Regions& more, std::string_view story);

}  // namespace distkv::scenario::test
