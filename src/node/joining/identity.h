// What a data directory says about itself: which node of which cluster it is. It is one small text
// file, and only the node changes it.
//
//     an empty directory ──open_identity()──► prepared ──save_identity()──► member
//
// The incarnation is drawn when the directory is prepared, and never changes. So a node that heard
// no answer and asks to join again gets the same answer. Everything else in the directory is
// written after the identity. So files without an identity belong to another program, or to a node
// that lost its identity, and are not touched.
//
//     DistKV data directory, format 16
//     incarnation 000102030405060708090a0b0c0d0e0f
//     cluster 81985529216486895 shop
//     node 3
//     region eu-west
//     feature_level 1
//     locked
//     seat 1 1 10.0.0.1:7400
//     seat 2 4 10.0.0.2:7400
//     checksum 9c3f0b1a
//
// A prepared identity has no lines from `cluster` to `seat`. A seat is a node, its replica in the
// directory's group, and its endpoint for peers. The feature level is the cluster's highest that
// the node has heard of: a program that knows less cannot read the data, and must not start. The
// format names the encodings of all files in the directory; raise it with each change that has no
// feature level. The checksum is the CRC-32C of all lines before it. All future formats keep the
// first and the last line as they are.
#pragma once

#include "control/question.h"
#include "directory/contents.h"
#include "node/settings/settings.h"
#include "world/world.h"

namespace distkv::node {

struct Membership {
    base::ClusterId cluster;
    std::string cluster_name;
    NodeId node;
    std::string region;
    std::uint64_t feature_level = 1;
    // Whether the node may listen to other machines. That is safe only if the cluster requires a
    // password. So this is true if the cluster required one when the node last ran on loopback only
    // or with `insecure`, and also if the node has never run in either way.
    bool is_locked = false;
    // The nodes that it heard of when it joined, so that it finds a peer after a restart.
    std::vector<control::Seat> seats;

    bool operator==(const Membership&) const = default;
};

struct Identity {
    directory::Incarnation incarnation;
    std::optional<Membership> member;  // nullopt while it is only prepared.

    bool operator==(const Identity&) const = default;
};

// Reads the directory's identity, or prepares one if it is empty. Returns kInvalid if the directory
// is foreign, of a later version, or at odds with the settings; kCorrupt if it is damaged.
Task<Result<Identity>> open_identity(World& world, Settings settings);

// Call this before the node does anything as a member. After an error the file may hold either the
// old identity or the new one.
Task<Result<void>> save_identity(World& world, Identity identity);

std::string encode(const Identity& identity);
Result<Identity> decode_identity(ByteView text);

}  // namespace distkv::node
