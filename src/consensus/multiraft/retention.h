// Keeps the log short. Machines are flushed, one at a time, when they have applied enough. Then
// their logs are cut: never beyond what is flushed, and not where a slightly lagging reader is.
#pragma once

#include "multiraft/fwd.h"
#include "multiraft/host.h"

namespace distkv::multiraft {

struct Backlog {  // Of all groups together.
    std::size_t unflushed_bytes = 0;
    std::size_t log_bytes = 0;
    bool has_room = true;

    [[nodiscard]] bool is_flush_due(const HostOptions& options) const;
};

// Who needs one group's log. Each needs the entries after its index; UINT64_MAX: none.
struct LogNeeds {
    std::uint64_t flushed = 0;            // The machine, after a crash.
    std::uint64_t pinned = UINT64_MAX;    // See Host::pin_log().
    std::uint64_t offered = UINT64_MAX;   // A snapshot's receiver, or it would need the next one.
    std::uint64_t members = UINT64_MAX;   // The slowest member, if that is worth it.
    std::uint64_t outsider = UINT64_MAX;  // See Host::keep_log(); if that is worth it.
    std::size_t entry_bytes = 0;          // On average.
    std::size_t laggard_bytes_max = 0;
    bool has_room = true;

    // If not, because that is dearer or the disk is full, the reader gets a snapshot or a copy.
    [[nodiscard]] bool is_worth_keeping_after(std::uint64_t index) const;
    [[nodiscard]] std::uint64_t cut_index() const;
};

class Retention {
public:
    struct PerGroup {
        std::uint64_t flushed = 0;               // How far the machine is durable. It only grows.
        std::uint64_t flush_wanted = 0;          // See Host::flush_soon().
        std::size_t unflushed_bytes = 0;         // Approximately, of the applied entries after it.
        std::size_t log_bytes = 0;               // Approximately, of the entries after the cut.
        std::uint64_t kept_from = UINT64_MAX;    // See Host::keep_log().
        std::uint64_t pinned_from = UINT64_MAX;  // See Host::pin_log().
    };

    Retention(Context& host, Loop& loop);

    Task<void> run();
    void flush_soon(Group& group);

    // The other parts report here what happens to a group's log and machine.
    static void after_append(Group& group, std::size_t bytes);
    static void after_log_reset(Group& group);
    void after_apply(Group& group, std::size_t bytes);
    static void after_load(Group& group);  // The machine is durable up to Group::applied.
    void after_disk_filled();

    // Besides applying entries, a machine does one thing at a time. This marks an idle one as busy
    // for as long as the guard lives. It is not flushed meanwhile.
    [[nodiscard]] Guard occupy(Group& group);

    void keep_log(Group& group, std::uint64_t index) const;
    static void pin_log(Group& group, std::uint64_t index);

private:
    [[nodiscard]] bool is_flush_due() const;
    [[nodiscard]] Group* next_to_flush() const;
    Task<void> flush_in_turn(Group& group, Guard turn);
    Task<Result<void>> flush(Group& group);
    [[nodiscard]] LogNeeds needs_of(const Group& group) const;
    void cut(Group& group);

    Context& host_;
    Loop& loop_;
    std::size_t unflushed_bytes_ = 0;  // Approximate sum over all groups.
    bool flushing_ = false;
    bool last_flush_failed_ = false;  // For lack of room.
    world::Signal changed_;           // A flush may have become due or possible.
};

}  // namespace distkv::multiraft
