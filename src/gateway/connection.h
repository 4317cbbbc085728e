// What one client has said about itself so far.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "commands/plan.h"
#include "gateway/consistency.h"
#include "gateway/own_writes.h"
#include "time/instant.h"
#include "wire/resp.h"

namespace distkv::gateway {

struct Command;

// A command of a transaction. What was received will be gone when it is executed.
struct Queued {
    const Command* command;
    std::vector<base::Bytes> words;  // Unless it has become a plan.
    commands::Plan plan;
    std::size_t answers = 0;  // How many its plan gets.
    std::string refusal;      // What is wrong with its words; told by EXEC, as Redis does.
};

// From MULTI to EXEC or DISCARD.
struct Transaction {
    std::vector<Queued> queue;
    std::size_t ops = 0;
    std::size_t bytes = 0;
    bool refused = false;  // A command could not be queued: EXEC does nothing.
};

// Whether a client wants to hear that this node goes (departure.h), and where to go then.
enum class Notices : std::uint8_t { kOff, kWithEndpoint, kWithoutEndpoint };

struct Connection {
    std::uint64_t id = 0;
    bool chooses_nodes = false;  // By key, and wants to hear when it has chosen wrong.
    std::string peer;
    time::MonoTime since;

    wire::RespVersion version = wire::RespVersion::k2;
    Notices notices = Notices::kOff;
    std::string name;
    std::string library;
    std::string library_version;
    std::optional<Keyspace> keyspace;  // None: the default one, as soon as it is asked for.
    Consistency consistency;           // Of its reads; what it does not say, the keyspace says.
    time::Hlc seen;                    // The latest that its answers have told it of.
    OwnWrites written;                 // By commands whose answers tell nothing of others' writes.
    std::optional<Region> region;  // Where it is. None: as its address says, once that is asked.

    std::uint64_t checked = 0;  // As in model::SessionToken.
    // No failover up to this one concerns the connection while it stays in this keyspace.
    std::pair<std::uint64_t, model::KeyspaceId> unharmed;

    std::optional<Transaction> transaction;
    std::map<base::Bytes, model::Version> watched;  // All in the keyspace above.

    bool closing = false;  // After the reply of this command.

    // What it has written and read: a session goes on from there.
    [[nodiscard]] time::Hlc session() const { return std::max(seen, written.latest()); }

    [[nodiscard]] bool wants_notices() const {
        return notices != Notices::kOff && version == wire::RespVersion::k3;
    }

    // RESET. What the client has seen stays seen: pools reset connections between two uses.
    void forget() {
        version = wire::RespVersion::k2;
        notices = Notices::kOff;
        name.clear();
        keyspace.reset();
        consistency = {};
        region.reset();
        transaction.reset();
        watched.clear();
    }
};

}  // namespace distkv::gateway
