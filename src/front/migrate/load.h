// Takes a keyspace for an import, and writes to it in batches (commands/copies/fill.h).
#pragma once

#include "migrate/import.h"
#include "migrate/note.h"
#include "migrate/rdb/reader.h"
#include "migrate/source.h"
#include "world/signal.h"

namespace distkv::migrate {

// Counts a key or a write of another database as left out. That is an error unless the user has
// chosen a database with --db, and so knows that there are others.
Result<void> leave_out(const Import& import, std::uint64_t database, Imported& counts);
// Refuses a source whose other databases have keys, unless the user has chosen one. Then it says
// which are left out.
Result<void> check_source(const Import& import, const Shards& source);

class Load {
public:
    Load(const Import& import, bool follows)
        : import_(import), note_{.follows = follows, .database = import.database.value_or(0)} {}

    // Changes nothing. Refuses a keyspace with keys, unless an unfinished import has left them.
    // The note then has the places of that import, if this one can go on from there.
    Task<Result<void>> inspect();
    // Creates or closes the keyspace, and empties it. The note has no place afterwards.
    Task<Result<void>> begin(std::uint64_t keys_expected);
    // Forgets the steps after the note's cursor. They get the same positions when they come again.
    void rewind();

    Task<Result<void>> add(Words step);
    Task<Result<void>> add(model::Change change);
    // Adds what the reader has of the chosen database. Each key must belong to `from`, if given.
    Task<Result<void>> add_all(RdbReader& reader, const Master* from = nullptr);
    // Writes all that was added. The note then says that the keyspace has reached `places`.
    Task<Result<void>> reach(std::vector<ReplicaPosition> places);
    // Writes the note, unless this import was replaced. Callers take turns, so the newest stays.
    Task<Result<void>> save_note();
    // Fails if the keyspace may have lost some of what was written.
    Task<Result<void>> check_whole();
    // Fails if a later import has taken over, as it does while this one is paused. This one must
    // then write nothing more.
    Task<Result<void>> check_not_replaced();
    Task<Result<void>> open_keyspace();
    // Adds to an error what has become of the keyspace.
    [[nodiscard]] std::unexpected<Error> as_stop(Error error) const;

    Note& note() { return note_; }
    Imported& counts() { return counts_; }

private:
    Task<Result<void>> check_ended(Note left) const;
    Task<Result<bool>> has_reached(commands::FillCursor wanted) const;
    Task<Result<void>> take_keyspace();
    Task<Result<void>> flush();

    const Import& import_;
    bool has_keyspace_ = false;
    bool is_replaced_ = false;
    bool is_saving_ = false;
    world::Signal saved_{import_.into.world().scheduler()};
    Note note_;
    Imported counts_;
    commands::Fill batch_;
    std::size_t batch_bytes_ = 0;
};

// What a replica of Redis does to begin: PSYNC, and the RDB that may answer it.

struct SyncAnswer {
    bool sends_rdb = false;
    ReplicaPosition place;  // Where its commands begin.
};

// Asks for the commands from that place on. kInvalid: the source refuses.
Task<Result<SyncAnswer>> ask_to_sync(Link& link, ReplicaPosition from);

// Loads the RDB, and returns its reader. The link is then at the first command.
Task<Result<RdbReader>> load_rdb(Link& link, const Master& from, Load& load);

}  // namespace distkv::migrate
