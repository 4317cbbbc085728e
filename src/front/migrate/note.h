// What an import keeps in its keyspace: where a later run can go on, and what `finish` must know.
#pragma once

#include <optional>

#include "migrate/keyspace.h"

namespace distkv::migrate {

// `finish` writes a random request into this note, and the import answers in its own. A blank and
// the import's last beat follow the request, so the note changes for as long as `finish` waits.
inline constexpr const char* kFinishNote = "finish";

// A place in the commands that a Redis sends to its replicas.
struct Place {
    Bytes history = {};  // Its replication id. Empty: nowhere.
    std::uint64_t offset = 0;
    std::uint64_t selected = 0;  // The database of the next command.
};

// An import that follows counts as dead when its note has not changed for this long.
inline constexpr time::Duration kImportIsGoneAfter = std::chrono::seconds(10);

struct Note {
    enum class Stage : std::uint8_t { kLoads, kCompares, kIsReady, kHasStopped, kIsDone };

    Stage stage = Stage::kLoads;
    bool follows = false;
    std::uint64_t database = 0;
    std::uint64_t generation = 0;  // One more than that of the import before.
    // Invariant: every partition has reached this cursor, and so has all before that place.
    commands::FillCursor cursor = {};
    Place place = {};

    std::uint64_t beat = 0;  // It changes while the import runs.
    std::uint64_t done = 0;  // The keys of this stage.
    std::uint64_t total = 0;
    Bytes answered = {};     // The last request to finish.
    std::uint64_t rest = 0;  // The keys that were compared for it.
    Bytes problem = {};      // Why that was refused, or why the import has stopped.
};

Bytes encode(const Note& note);
Result<Note> decode_note(ByteView bytes);

Task<Result<std::optional<Note>>> read_note(const Keyspace& keyspace);
Task<Result<void>> write_note(const Keyspace& keyspace, const Note& note);

}  // namespace distkv::migrate
