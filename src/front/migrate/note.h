// What an import keeps in its keyspace: where a later run can go on, and what `finish` must know.
#pragma once

#include "migrate/keyspace.h"

namespace distkv::migrate {

// `distkv import finish` writes a random request into the note of this name, and the import answers
// in its own note. The request is followed by a blank and the import's last beat. So the text keeps
// changing while `finish` waits, and the import can tell that it is alive.
inline constexpr const char* kFinishNote = "finish";

// A place in the commands that a Redis sends to its replicas.
struct ReplicaPosition {
    Bytes history = {};  // Its replication id. Empty: nowhere.
    std::uint64_t offset = 0;
    std::uint64_t selected = 0;  // The database of the next command.
    // Steps are numbered as they are applied, and the shards of a cluster take turns. So a later
    // run must repeat the turn that was under way, which ends at this offset. 0: there is none.
    std::uint64_t turn_end = 0;
};

// An import that follows counts as dead when its note has not changed for this long.
inline constexpr Duration kImportIsGoneAfter = std::chrono::seconds(10);

struct Note {
    enum class Stage : std::uint8_t { kLoads, kCompares, kIsReady, kHasStopped, kIsDone };

    Stage stage = Stage::kLoads;
    bool follows = false;
    std::uint64_t database = 0;
    std::uint64_t generation = 0;  // One more than that of the import before.
    // Every partition has reached this cursor, and so has applied all commands before these places.
    commands::FillCursor cursor = {};
    std::vector<ReplicaPosition> places = {};  // One for each shard, or none.

    std::uint64_t beat = 0;  // It changes while the import runs.
    std::uint64_t done = 0;  // The keys of this stage.
    std::uint64_t total = 0;
    Bytes answered = {};     // The last request to finish.
    std::uint64_t rest = 0;  // The keys that were compared for it.
    Bytes problem = {};      // Why that was refused, or why the import has stopped.
    // The age of the last moment up to which the keyspace has all writes of the source. Release 1.0
    // does not record it.
    std::optional<std::uint64_t> lag_ms = {};
};

// Says now and then that an import is far behind, and when that has ended.
class LagReporter {
public:
    void tell(const Note& note, MonoTime now, const Report& report);

private:
    std::optional<MonoTime> told_at_;
};

Bytes encode(const Note& note);
Result<Note> decode_note(ByteView bytes);

Task<Result<std::optional<Note>>> read_note(const Keyspace& keyspace);
Task<Result<void>> write_note(const Keyspace& keyspace, const Note& note);

}  // namespace distkv::migrate
