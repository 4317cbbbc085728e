#include "migrate/note.h"

namespace distkv::migrate {

void fields(auto& f, base::Like<ReplicaPosition> auto& place) {
    f.clipped(place.history, base::limits::kErrorTextBytesMax);
    f(place.offset, place.selected, place.turn_end);
}

// Version 1 has a single place, among the other fields.
void fields(auto& f, base::Like<Note> auto& note) {
    const bool is_old = f.version(2, 2) == 1;
    ReplicaPosition only;
    f.choice(note.stage, Note::Stage::kIsDone, "stage");
    f(note.follows, note.database, note.generation, note.cursor.run, note.cursor.position);
    if (is_old) {
        f(only.offset, only.selected, note.beat, note.done, note.total, note.rest);
        f.clipped(only.history, base::limits::kErrorTextBytesMax);
        f.derive(note.places, std::vector{only});
    } else {
        f(note.beat, note.done, note.total, note.rest);
        f.list(note.places, model::kSlots, "place");
        f.maybe(note.lag_ms, "has a lag");
    }
    f.clipped(note.answered, base::limits::kErrorTextBytesMax);
    f.clipped(note.problem, base::limits::kErrorTextBytesMax);
}

namespace {

constexpr const char* kImportNote = "import";
constexpr std::uint64_t kLagIsToldFromMs = 5000;
constexpr Duration kLagIsToldEvery = std::chrono::seconds(10);

}  // namespace

void LagReporter::tell(const Note& note, MonoTime now, const Report& report) {
    const bool is_behind = note.stage != Note::Stage::kLoads && note.lag_ms >= kLagIsToldFromMs;
    if (is_behind && (!told_at_ || now >= *told_at_ + kLagIsToldEvery)) {
        told_at_ = now;
        report.say(fmt::format("The import is {} s behind its source.", *note.lag_ms / 1000));
    } else if (note.lag_ms < kLagIsToldFromMs && std::exchange(told_at_, std::nullopt)) {
        report.say("The import has caught up.");
    }
}

Bytes encode(const Note& note) {
    return base::to_bytes(note);
}

Result<Note> decode_note(ByteView bytes) {
    return base::from_bytes<Note>(bytes);
}

Task<Result<std::optional<Note>>> read_note(const Keyspace& keyspace) {
    const std::optional<Bytes> text = CO_TRY(co_await keyspace.note(kImportNote));
    if (!text) {
        co_return std::nullopt;
    }
    co_return CO_TRY(decode_note(*text));
}

Task<Result<void>> write_note(const Keyspace& keyspace, const Note& note) {
    return keyspace.copies().put_note(kImportNote, encode(note));
}

}  // namespace distkv::migrate
