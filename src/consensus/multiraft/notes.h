// The notes that a group keeps in the shared log. Each value begins with a version byte.
#pragma once

#include "multiraft/machine.h"
#include "raft/effects.h"
#include "wal/log.h"

namespace distkv::multiraft {

enum class Note : std::uint8_t {
    kIdentity = 1,    // Which replica this is.
    kPromises = 2,    // The parts of raft::HardState that the log's own hard state lacks.
    kMembership = 3,  // As of the cut.
    kIntent = 4,      // A snapshot is being installed, or the replica destroyed.
};

inline wal::Record note(GroupId group, Note number, Bytes value) {
    return wal::note(group, static_cast<std::uint64_t>(number), std::move(value));
}

struct Identity {
    raft::ReplicaId replica;

    bool operator==(const Identity&) const = default;
};

// byte version, varint replica, byte flags (0)
Bytes encode_identity(const Identity& identity);
Result<Identity> decode_identity(ByteView bytes);

struct Promises {
    Hlc ceiling;
    raft::Position repair;

    bool operator==(const Promises&) const = default;
};

// byte version, 8 bytes ceiling, varint repair.index, varint repair.term
Bytes encode_promises(const Promises& promises);
Result<Promises> decode_promises(ByteView bytes);

// A fully received snapshot file that waits to be installed, or is being installed.
struct Staged {
    std::string path;
    std::uint64_t size = 0;
    std::uint32_t crc = 0;
    Mark mark;

    bool operator==(const Staged&) const = default;
};

// Work that was begun and must be finished: installing a snapshot or, if `install` is empty,
// destroying the replica.
struct Intent {
    std::optional<Staged> install;

    bool operator==(const Intent&) const = default;
};

// byte version, byte kind (1 install, 2 destroy); an installation: bytes path, varint size,
// 4 bytes crc, bytes mark
Bytes encode_intent(const Intent& intent);
Result<Intent> decode_intent(ByteView bytes);

}  // namespace distkv::multiraft
