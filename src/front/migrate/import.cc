// The imports that copy once.

#include "migrate/import.h"

#include "migrate/load.h"
#include "migrate/note.h"

namespace distkv::migrate {
namespace {

// Returns how many bytes it has given to the reader.
Result<std::size_t> feed_from(const RdbFile& file, std::uint64_t offset, RdbReader& reader) {
    const Bytes chunk = TRY(file.read(offset));
    if (chunk.empty()) {
        return damaged_rdb("it ends too early");
    }
    reader.feed(chunk);
    return chunk.size();
}

// Returns the number of keys that will be imported.
Result<std::uint64_t> check_file(const Import& import, const RdbFile& file, RdbReader& reader) {
    Imported counts;
    std::uint64_t offset = 0;
    while (!reader.is_done()) {
        offset += TRY(feed_from(file, offset, reader));
        while (const std::optional<model::Change> change = TRY(reader.next())) {
            if (reader.database() != import.database.value_or(0)) {
                TRY(leave_out(import, reader.database(), counts));
            } else if (change->is_whole) {
                ++counts.keys;
            }
        }
        import.report.progress("checked bytes", offset, file.bytes);
    }
    if (offset - reader.rest().size() != file.bytes) {
        return damaged_rdb("more follows its end; of an append-only file, import the server");
    }
    if (!reader.has_checksum() && !file.may_lack_checksum) {
        return fail(Errc::kInvalid,
                    "the RDB has no checksum, so damage would go unnoticed; save it with "
                    "`rdbchecksum yes`, or add --no-checksum to take it as it is");
    }
    return counts.keys;
}

Task<Result<void>> load_file(const RdbFile& file, Load& load) {
    RdbReader reader;
    for (std::uint64_t offset = 0; !reader.is_done();) {
        offset += CO_TRY(feed_from(file, offset, reader));
        CO_TRY(co_await load.add_all(reader));
    }
    co_return Result<void>();
}

Task<Result<void>> load_by_scan(Source& source, Load& load) {
    const Source::Sink add = [&load](model::Change change) { return load.add(std::move(change)); };
    Source::Page page{"0"};
    do {
        page = CO_TRY(co_await source.scan(page.cursor));
        CO_TRY(co_await source.dump(page.keys, add));
    } while (page.cursor != "0");
    co_return Result<void>();
}

// Returns the shard's libraries. The keyspace is taken only when the first shard has answered.
Task<Result<Words>> load_shard(const Import& import, Shards& shards, std::size_t i, Load& load) {
    Link link = CO_TRY(co_await Link::open(import.into.world(), shards.masters[i].server));
    // The source then keeps no commands for this connection. An older one does not know it.
    static_cast<void>(co_await link.ask({"REPLCONF", "rdb-only", "1"}));
    const Result<SyncAnswer> answer = co_await ask_to_sync(link, {});
    if (!answer && answer.error().code != Errc::kInvalid) {
        co_return std::unexpected(answer.error());
    }
    Words libraries;
    if (!answer) {
        import.report.say(
            fmt::format("PSYNC is refused ({}). So it copies key by key, and may miss what is "
                        "written meanwhile.",
                        answer.error().detail));
        libraries = CO_TRY(co_await shards.sources[i].libraries());
    }
    if (i == 0) {
        CO_TRY(co_await load.begin(shards.keys_in(load.note().database)));
    }
    if (answer) {
        const RdbReader read = CO_TRY(co_await load_rdb(link, shards.masters[i], load));
        // A snapshot that was made just now has had no time to rot, so this is no refusal.
        if (!read.has_checksum()) {
            import.report.say(
                "The source has `rdbchecksum no`, so damage on its disk or on the way would go "
                "unnoticed. An import with --follow compares every key.");
        }
        co_return read.libraries();
    }
    CO_TRY(co_await load_by_scan(shards.sources[i], load));
    co_return libraries;
}

Task<Result<Words>> load_server(const Import& import, const Server& server, Load& load) {
    World& world = import.into.world();
    Shards shards = CO_TRY(co_await Shards::open(world, server, load.note().database));
    CO_TRY(check_source(import, shards));
    std::set<Bytes> libraries;
    for (std::size_t i = 0; i < shards.size(); ++i) {
        const Words its = CO_TRY(co_await load_shard(import, shards, i, load));
        libraries.insert(its.begin(), its.end());
    }
    // A key that has moved meanwhile to a shard that was copied already would be in no copy.
    CO_TRY(co_await shards.check_unchanged(world));
    co_return Words(libraries.begin(), libraries.end());
}

Task<Result<Imported>> end_import(const Import& import, Load& load, Result<Words> libraries) {
    if (!libraries) {
        co_return load.as_stop(libraries.error());
    }
    Result<void> done = co_await import.into.add_libraries(*libraries);
    if (done) {
        done = co_await load.open_keyspace();
    }
    if (!done) {
        co_return load.as_stop(done.error());
    }
    load.counts().libraries = libraries->size();
    co_return load.counts();
}

}  // namespace

Task<Result<Imported>> import_file(const Import& import, RdbFile file) {
    Load load(import, false);
    CO_TRY(co_await load.inspect());
    RdbReader checked;
    const std::uint64_t keys = CO_TRY(check_file(import, file, checked));
    CO_TRY(co_await import.into.add_libraries(checked.libraries()));  // They may be refused.
    Result<void> loaded = co_await load.begin(keys);
    if (loaded) {
        loaded = co_await load_file(file, load);
    }
    auto libraries = loaded ? Result<Words>(checked.libraries()) : std::unexpected(loaded.error());
    co_return co_await end_import(import, load, std::move(libraries));
}

Task<Result<Imported>> import_once(const Import& import, Server source) {
    Load load(import, false);
    CO_TRY(co_await load.inspect());
    co_return co_await end_import(import, load, co_await load_server(import, source, load));
}

// `distkv import finish` only leaves a request in the keyspace. The process that follows the source
// answers it, because only that one knows what is left to compare, and it also opens the keyspace.
// `distkv import status` only reads the note of that process.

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
