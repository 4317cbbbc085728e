#include "migrate/note.h"

#include "base/fields.h"
#include "base/limits.h"

namespace distkv::migrate {

void fields(auto& f, base::Like<Note> auto& note) {
    f.version(1);
    f.choice(note.stage, Note::Stage::kIsDone, "stage");
    f(note.follows, note.database, note.generation, note.cursor.run, note.cursor.position);
    f(note.place.offset, note.place.selected, note.beat, note.done, note.total, note.rest);
    for (auto* const text : {&note.place.history, &note.answered, &note.problem}) {
        f.clipped(*text, base::limits::kErrorTextBytesMax);
    }
}

namespace {

constexpr const char* kImportNote = "import";

}  // namespace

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
