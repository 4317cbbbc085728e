// `distkv import finish` only asks. The process that follows knows what is left to compare, and
// opens the keyspace.

#include "base/format.h"
#include "migrate/import.h"
#include "migrate/note.h"

namespace distkv::migrate {

using base::fail;
using namespace std::chrono_literals;

namespace {

constexpr time::Duration kLooksEvery = 20ms;

std::unexpected<base::Error> none_follows(const Keyspace& into) {
    return fail(Errc::kInvalid, fmt::format("no import with --follow runs into '{}'", into.name()));
}

}  // namespace

Task<Result<std::uint64_t>> finish_import(const Keyspace& into, const Report& report) {
    world::World& world = into.world();
    const std::optional<Keyspace::Settings> settings = CO_TRY(co_await into.settings());
    if (!settings || settings->access != "closed") {
        co_return none_follows(into);
    }
    // While the import empties the keyspace, there is no note.
    Note note = CO_TRY(co_await read_note(into)).value_or(Note{.follows = true});
    const std::string request = std::to_string(world.rng().next());
    for (auto due = world.mono_now() + kImportIsGoneAfter; world.mono_now() < due;) {
        co_await world.sleep_for(kLooksEvery);
        const std::uint64_t beat = note.beat;
        note = CO_TRY(co_await read_note(into)).value_or(note);
        if (!note.follows) {
            co_return none_follows(into);
        }
        if (note.stage == Note::Stage::kHasStopped) {
            co_return fail(Errc::kInvalid, "the import has stopped: " + note.problem);
        }
        if (note.stage == Note::Stage::kIsDone) {
            if (CO_TRY(co_await into.settings()).value_or(*settings).access == "readwrite") {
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
            report.progress(note.stage == Note::Stage::kLoads ? "keys" : "compared keys", note.done,
                            std::max(note.done, note.total));
        }
    }
    co_return fail(Errc::kInvalid,
                   "the import gives no sign of life; run `distkv import SOURCE --follow` again");
}

}  // namespace distkv::migrate
