// Which formats may be written: of log entries, of the directory, of messages between nodes.
//
// While a cluster is upgraded, nodes with former programs serve beside those with the new one. So
// what a program brings is written only when every member has said that it can read it: then the
// directory raises the cluster's level (directory::Cluster::feature_level), for ever. What a level
// allows, everybody can read; what was written at a lower one is read with defaults.
//
//     level   what it brought
//     1       the first formats
//     2       partitions: bundles; entries that keep the past, rows in the space of
//             their group, the origin in the group's state; requests that say who asks, reads of
//             the past; directory: history, regions and level of keyspaces; incarnations of
//             regions; branches, streams, standbys, failovers, cuts and orphans; collections;
//             shared settings; sizes of partitions, memory limits; saved states with later rows
//
// Whoever adds a format adds it to the highest level while no program that is out there knows that
// one, and else adds a level.
#pragma once

#include <cstdint>

namespace distkv::model {

// The highest that this program can read.
inline constexpr std::uint64_t kFeatureLevelKnown = 2;

}  // namespace distkv::model
