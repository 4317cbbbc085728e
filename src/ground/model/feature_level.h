// Feature levels gate the formats of log entries, the directory and messages between nodes.
//
// During an upgrade, nodes with older programs serve beside those with the new one. So a new format
// is written only when every member has said that it can read it: then the directory raises the
// cluster's level (directory::Cluster::feature_level), for ever. Every node can read what the level
// allows; data written at a lower level is read with defaults.
//
// Release 1.0 is level 1, and release 1.1 is level 2. Both are frozen, and tests/golden has data of
// each. Add a new format to the highest level only if no released program knows that level yet.
// Otherwise add a level.
#pragma once

#include "base/prelude.h"

namespace distkv::model {

// The formats that release 1.1 has added. Decision 19 lists them.
inline constexpr std::uint8_t kFeatureLevel2 = 2;

// The highest level that this program can read.
inline constexpr std::uint64_t kFeatureLevelKnown = kFeatureLevel2;

// A level far above the real ones, with which tests rehearse an upgrade. A node knows it only if it
// is told to. All that it brings is directory::Rehearse.
inline constexpr std::uint8_t kFeatureLevelMadeUp = 200;

}  // namespace distkv::model
