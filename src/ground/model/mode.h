// The modes of a keyspace, and the one table of what each of them has and allows.
//
// Code asks the table the question that it has, and names a mode only to enter or leave it. While a
// keyspace changes its mode, each partition keeps its own (decision 42). So ask about the partition
// for one request, and about the keyspace only for what needs all of its partitions.
#pragma once

#include "model/level.h"

namespace distkv::model {

// These numbers are stored.
enum class Mode : std::uint8_t {
    kPrimary = 0,  // The home of a partition decides on a write, and its other branches follow.
    kActive = 1,   // Every region decides, and the branches merge their writes (decision 39).
    kGlobal = 2,   // A majority of regions decides, in one group (decision 50).
};

struct ModeRules {
    std::string_view name;

    // How the branches of a partition work together.
    bool has_home = false;        // One of them takes all writes. It can move, and fail over.
    bool has_standbys = false;    // An answer may wait for a branch that follows the home.
    bool has_peers = false;       // Each has writes of its own, and sends them to the others.
    bool merges = false;          // Concurrent cells are joined, and those that lose are logged.
    bool serves_cut_off = false;  // A region takes writes without the directory and other regions.

    // What clients may ask for.
    Level strongest_level = Level::kStrong;
    bool has_one_order = false;     // Locks, sagas, eviction and cursors of streams need it.
    bool has_transactions = false;  // BEGIN, and requests over several partitions.
    bool has_past = false;          // History, reads as of a moment, and the audit.
};

// clang-format off
inline constexpr ModeRules kModeRules[] = {  // In the order of Mode.
    //                 stand-               serves  strongest        one    trans-
    //          home   bys    peers  merges cut off level            order  actions past
    {"primary", true,  true,  false, false, false,  Level::kStrong,  true,  true,   true},
    {"active",  false, false, true,  true,  true,   Level::kSession, false, false,  false},
    {"global",  true,  false, false, false, false,  Level::kStrong,  true,  true,   true}};
// clang-format on

constexpr const ModeRules& rules_of(Mode mode) {
    return kModeRules[std::to_underlying(mode)];
}

constexpr std::optional<Mode> mode_named(std::string_view name) {
    for (const Mode mode : {Mode::kPrimary, Mode::kActive, Mode::kGlobal}) {
        if (rules_of(mode).name == name) {
            return mode;
        }
    }
    return std::nullopt;
}

// What clients may do in a keyspace. A restore or an import fills one that they cannot write
// (docs/decisions/0044-copies.md). No key expires for good meanwhile.
enum class Access : std::uint8_t {
    kReadWrite = 0,
    kReadOnly = 1,
    kClosed = 2,  // Coordinators refuse all requests but those with Context::passes_closed.
};

}  // namespace distkv::model
