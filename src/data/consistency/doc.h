// What each consistency level means, as pure functions.
//
// There are eight levels, and many places that must treat them alike: routing, the fast path of
// GET, reads at leaders and at followers. So none of those places knows the levels. A level and the
// client's session are turned into a Need. A replica describes itself by a Freshness. One function,
// judge(), compares the two. The coordinator routes by the same need.
//
// A freshness only states what the replica can prove, and what it does not know counts as
// infinitely stale. So a replica may refuse a read that it could have answered, but never answers
// one that it should have refused. A refused read goes to the home region, unless the client has
// chosen to wait, to fail, or to take a weaker answer. The certificate of an answer then says which
// level it has reached.
//
// The levels are those of Terry, "Replicated Data Consistency Explained Through Baseball" (2011),
// and of Azure Cosmos DB. The safe time is that of Spanner (Corbett et al., 2012).
//
//   need.h       from a level to a need; where a refused read goes next
//   freshness.h  what a replica knows of its own age, the verdict, and the safe time
//   backlog.h    how a home bounds the number of writes that another region lacks
//   certify.h    which level an answer has reached
#pragma once
