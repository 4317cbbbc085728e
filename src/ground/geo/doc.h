// Where regions are, and what the speed of light makes of that. All of it is pure.
//
// Light in fibre covers 200 km in a millisecond, and no software is faster. So the distance between
// two regions gives a floor for every message between them. DistKV uses that floor to suggest
// timeouts, to refuse timeouts that can never be kept, and to prove a clock wrong when a message
// seems to have arrived too early. A floor may be too low but must never be too high, so it is
// computed along the shortest line on the ellipsoid, and rounded down.
//
//   geography.h     coordinates, distances, and the places that are known by name
//   light.h         arrivals that were faster than light; whether one event can have caused another
//   route.h         paths over the links that exist, and what a cut cable changes
//   service_tree.h  whether the timeouts of services that call each other can be kept
#pragma once
