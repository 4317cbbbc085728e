// `distkv import finish` only asks. The process that follows knows what is left to compare, and
// opens the keyspace. `distkv import status` only reads its note.

#include "migrate/import.h"
#include "migrate/note.h"

namespace distkv::migrate {

namespace {

constexpr Duration kLooksEvery = 20ms;

std::unexpected<Error> none_follows(const Keyspace& into) {
    return fail(Errc::kInvalid, "no import with --follow runs into '{}'", into.name());
}

std::unexpected<Error> no_sign_of_life() {
    return fail(Errc::kInvalid,
                "the import gives no sign of life; run `distkv import SOURCE --follow` again");
}

Task<Result<Note>> first_note(const Keyspace& into) {
    const std::optional<Keyspace::Settings> settings = CO_TRY(co_await into.settings());
    if (!settings || settings->access != "closed") {
        co_return none_follows(into);
    }
    // While the import empties the keyspace, there is no note.
    co_return CO_TRY(co_await read_note(into)).value_or(Note{.follows = true});
}

Task<Result<Note>> next_note(const Keyspace& into, Note before) {
    co_await into.world().sleep_for(kLooksEvery);
    const Note note = CO_TRY(co_await read_note(into)).value_or(before);
    if (!note.follows) {
        co_return none_follows(into);
    }
    if (note.stage == Note::Stage::kHasStopped) {
        co_return fail(Errc::kInvalid, "the import has stopped: " + note.problem);
    }
    co_return note;
}

}  // namespace

Task<Result<ImportStatus>> import_status(const Keyspace& into) {
    const Note first = CO_TRY(co_await first_note(into));
    for (auto due = into.world().mono_now() + kImportIsGoneAfter; into.world().mono_now() < due;) {
        const Note note = CO_TRY(co_await next_note(into, first));
        if (note.beat != first.beat && !note.lag_ms) {
            co_return fail(Errc::kInvalid, "the import runs in release 1.0, which tells no lag");
        }
        if (note.beat != first.beat) {
            co_return ImportStatus{note.stage == Note::Stage::kLoads      ? "copying"
                                   : note.stage == Note::Stage::kCompares ? "comparing"
                                                                          : "following",
                                   note.done, std::max(note.done, note.total), *note.lag_ms};
        }
    }
    co_return no_sign_of_life();
}

Task<Result<std::uint64_t>> finish_import(const Keyspace& into, const Report& report) {
    World& world = into.world();
    Note note = CO_TRY(co_await first_note(into));
    LagReporter lag;
    const std::string request = std::to_string(world.rng().next());
    for (auto due = world.mono_now() + kImportIsGoneAfter; world.mono_now() < due;) {
        const std::uint64_t beat = note.beat;
        note = CO_TRY(co_await next_note(into, note));
        if (note.stage == Note::Stage::kIsDone) {
            if (const auto now = CO_TRY(co_await into.settings());
                now && now->access == "readwrite") {
                co_return note.rest;
            }
        } else if (note.answered == request && !note.problem.empty()) {
            co_return fail(Errc::kInvalid, note.problem + ". The import goes on");
        } else if (note.beat != beat) {
            due = world.mono_now() + kImportIsGoneAfter;
            if (note.stage == Note::Stage::kIsReady) {
                // It is refused if the keyspace has just been opened. The next beat repeats it.
                const std::string text = fmt::format("{} {}", request, note.beat);
                static_cast<void>(co_await into.copies().put_note(kFinishNote, text));
            }
            lag.tell(note, world.mono_now(), report);
            report.progress(note.stage == Note::Stage::kLoads ? "keys" : "compared keys", note.done,
                            std::max(note.done, note.total));
        }
    }
    co_return no_sign_of_life();
}

}  // namespace distkv::migrate
