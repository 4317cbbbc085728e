// Feature levels gate the formats of log entries, the directory and messages between nodes.
//
// During an upgrade, nodes with older programs serve beside those with the new one. So a new format
// is written only when every member has said that it can read it: then the directory raises the
// cluster's level (directory::Cluster::feature_level), for ever. Every node can read what the level
// allows; data written at a lower level is read with defaults.
//
//     level   what it brought
//     1       the first formats
//     2       partitions: bundles; entries that keep the past, rows in the space of
//             their group, the origin in the group's state; requests that say who asks, reads of
//             the past; directory: history, regions and level of keyspaces; incarnations of
//             regions; branches, streams, standbys, failovers, cuts and orphans; collections;
//             shared settings; sizes of partitions, memory limits; saved states with later rows
//
// Add a new format to the highest level if no deployed program knows that level yet. Otherwise add
// a level.
#pragma once

#include <cstdint>

namespace distkv::model {

// The highest level that this program can read.
inline constexpr std::uint64_t kFeatureLevelKnown = 2;

}  // namespace distkv::model
