// An event stream (docs/decisions/0047-event-streams.md) is a stream whose facts have a start. Its
// entries are its events. These are further elements of its collection (stream.h):
//
//     element                                 value, after a version byte (1)
//     'i' id of an event                      KnownId (event_stream.h)
//     's' reducer ' ' sha of its code, place  the state after that event (lua/reducer.h)
//     'x' version, 0                          the fields id, type, data and time
//
// A place has the form of an entry's id: the event's stamp, then its version. Stamps never fall as
// versions grow, so one lookup finds the last saved state before a moment.
//
// A stream has each event after its start, unless that is archived (archive.h). A fold needs only
// those after its saved state, and checks that it gets them.
#pragma once

#include "commands/workspace.h"

namespace distkv::commands {

inline constexpr std::uint64_t kEventsBetweenStates = 1000;

// ---- What keeps a version from being used twice

// It loads one element of a stream, and nothing of any other key.
Result<bool> is_event_stream(Workspace& keys, ByteView key);
// The error for any write that would change events, or take the version away.
Error keeps_its_events();
// DEL: removes all but the version. Returns whether there was more.
Result<bool> delete_events(Workspace& keys, ByteView key);

// For listing orphans, which knows only the cells of a lost write. The first function recognises an
// append or a DEL, and the second a saved state.
bool changes_events(const crdt::Effect& effect);
bool is_of_saved_state(const crdt::Effect& effect);

// If the change has the facts of an event stream, returns the version up to which its events are
// archived; else 0. A snapshot has the facts before any event. Each step of an archive or a recall
// has them too, and the event "archive" or "recall".
std::uint64_t archived_version_in(const model::Change& change);

// ---- ESTATE
//
// A fold in progress. The client's node sends it to the stream's partition, gets it back advanced
// by one slice of events, and repeats that until it is done.

struct Fold {
    Hlc until{UINT64_MAX};                   // Events with a later stamp stay out.
    std::uint64_t version_max = UINT64_MAX;  // The first slice fixes it, so every fold ends.
    std::uint64_t version = 0;               // These three are of the last event that is folded.
    Hlc at = {};
    Bytes state = {};          // Empty if there is no such event.
    std::uint64_t events = 0;  // How many the last slice has folded.

    [[nodiscard]] bool is_done() const { return version >= version_max; }
    [[nodiscard]] bool is_to_be_saved() const {
        return events > 0 && version % kEventsBetweenStates == 0;
    }
};

// Only reads. It folds up to the next state that is to be saved, or less.
model::Op fold_slice(ByteView key, const lua::Script& reducer, const Fold& fold);
Result<Fold> fold_in(const model::OpReply& reply);
// Does nothing unless the stream still has the fold's last event.
model::Op save_state(ByteView key, const lua::Script& reducer, const Fold& fold);

}  // namespace distkv::commands
