// Moves old events of a stream into a place, and back (docs/decisions/0047-event-streams.md). A
// file is written and read back before its events go, and is never removed. So both may be killed
// at any point, and run again.
#pragma once

#include "admin/calls.h"
#include "backup/archive.h"

namespace distkv::backup {

struct EventOptions {
    std::string keyspace;
    Bytes key;
    std::uint64_t version = 0;  // The last to archive, or the first to recall.
    bool is_forced = false;     // Also archives events that no saved state covers.
};

struct MovedEvents {
    std::uint64_t events = 0;
    std::uint64_t archived = 0;  // The stream now lacks the events up to this version.
    std::string reason = {};     // Why the next event stays, if more were wanted.
};

Task<Result<MovedEvents>> archive_events(admin::Calls& calls, const Archive& archive,
                                         EventOptions options, const Reporter& reporter);
Task<Result<MovedEvents>> recall_events(admin::Calls& calls, const Archive& archive,
                                        EventOptions options, const Reporter& reporter);

// Makes sure that the place of a backup has the archived events of its streams. The cluster no
// longer has them, so a missing pack can only be copied from another place.
class PackKeeper {
public:
    // `other` may be null. Both must outlive it.
    PackKeeper(const Archive& archive, const Archive* other) : archive_(archive), other_(other) {}

    // On success the place has that pack, and those before it.
    Result<void> need(std::string name);

private:
    const Archive& archive_;
    const Archive* other_;
    std::optional<std::set<std::string>> present_;
};

}  // namespace distkv::backup
