// The audit log of this node: logins, refusals and administrative acts. The latest entries of each
// kind stay in memory, so a flood of one kind pushes out no other. When a kind is full, the user
// with the most entries loses its oldest, so one user cannot erase the traces of another.
// node/access/audit_file.h writes the entries to the disk.
#pragma once

#include "world/counterparts.h"
#include "world/line_budget.h"
#include "world/world.h"

namespace distkv::service {

struct AuditEntry {
    enum Kind : std::uint8_t { kLogin, kRefusal, kAct, kKinds };

    Kind kind = kAct;
    std::string user;  // Empty if it is not known.
    std::string peer;  // "10.0.0.7:51234"
    // A login: how. A refusal: the reason, as ACL LOG has it. An act: the command or the route.
    std::string what;
    std::string object;    // What was refused, or the arguments of the act. Never a secret.
    bool is_step = false;  // The act takes many requests, and each of them is recorded.

    // The log fills in the rest.
    std::uint64_t id = 0;
    std::uint64_t count = 1;  // Logins, refusals and steps that repeat in a minute share an entry.
    WallTime first = {};
    WallTime last = {};

    [[nodiscard]] ByteView kind_name() const;
};

// Returns "10.0.0.7" of "10.0.0.7:51234".
inline ByteView host_of_peer(ByteView peer) {
    return peer.substr(0, peer.rfind(':'));
}

class AuditLog {
public:
    static constexpr std::size_t kEntriesMax = 128;  // Of each kind.
    static constexpr std::size_t kObjectBytesMax = 1024;

    explicit AuditLog(World& world) : world_(world) {}

    // The first reactor gets all entries. The others get the refusals, for ACL LOG.
    void note(AuditEntry entry);

    // Newest first.
    [[nodiscard]] const std::deque<AuditEntry>& latest(AuditEntry::Kind kind) const {
        return latest_.at(kind);
    }
    [[nodiscard]] std::uint64_t total(AuditEntry::Kind kind) const { return totals_.at(kind); }
    void forget_refusals() { latest_[AuditEntry::kRefusal].clear(); }

    // Stores entries durably. It gets each new entry, and gets it again when its count reaches 10,
    // 100, and so on. Clients without a login can cause refusals, so a flood of those is
    // rate-limited; `left_out` counts the entries skipped since the last call.
    std::function<void(const AuditEntry& entry, std::uint64_t left_out)> keep = nullptr;
    // Entries that `keep` has got, and that will never reach the journal of the system or syslog.
    std::uint64_t not_forwarded = 0;

private:
    void add(AuditEntry entry);

    World& world_;
    std::array<std::deque<AuditEntry>, AuditEntry::kKinds> latest_;
    std::array<std::uint64_t, AuditEntry::kKinds> totals_{};
    std::uint64_t next_id_ = 0;
    std::map<std::string, world::LineBudget> refusals_;  // By user.
    world::Counterparts<AuditLog> reactors_{world_, *this};
};

}  // namespace distkv::service
