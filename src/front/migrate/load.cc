#include "migrate/load.h"

#include "commands/copies/pieces.h"

namespace distkv::migrate {

using commands::Fill;

namespace {

constexpr std::size_t kBatchBytes = std::size_t{1} << 20;
constexpr Duration kLookForBeatsEvery = std::chrono::milliseconds(100);

std::unexpected<Error> not_empty(const Keyspace& into) {
    return fail(Errc::kInvalid, "keyspace '{}' has keys; import into one that is empty or new",
                into.name());
}

std::unexpected<Error> may_evict(const Keyspace& into) {
    return fail(Errc::kInvalid,
                "keyspace '{0}' may evict what is imported; until the import has "
                "ended: distkv keyspace set {0} maxmemory-policy=noeviction",
                into.name());
}

// Steps that each fit the limits of a request may exceed them together, so a refused batch is
// halved. That is safe, because a partition skips the steps that it has had.
Task<Result<void>> fill_in_halves(const Keyspace& into, Fill batch) {
    const Result<void> filled = co_await into.copies().fill(batch);
    if (filled || filled.error().code != Errc::kInvalid || batch.steps.size() < 2) {
        co_return filled;
    }
    const auto middle = batch.steps.begin() + (std::ssize(batch.steps) / 2);
    Fill first{batch.run, batch.from, middle->position - 1, {batch.steps.begin(), middle}};
    batch.from = first.until;
    batch.steps.erase(batch.steps.begin(), middle);
    CO_TRY(co_await fill_in_halves(into, std::move(first)));
    co_return co_await fill_in_halves(into, std::move(batch));
}

}  // namespace

Result<void> leave_out(const Import& import, std::uint64_t database, Imported& counts) {
    ++counts.elsewhere;
    return import.database ? Result<void>()
                           : fail(Errc::kInvalid,
                                  "the source has keys in database {}. A keyspace takes one "
                                  "database: choose with --db, and import each on its own",
                                  database);
}

Result<void> check_source(const Import& import, const Shards& source) {
    std::map<std::uint64_t, std::uint64_t> all;
    for (const Source& shard : source.sources) {
        for (const auto& [database, keys] : shard.facts().keys) {
            all[database] += keys;
        }
    }
    for (const auto& [database, keys] : all) {
        if (Imported unused; database != import.database.value_or(0) && keys > 0) {
            TRY(leave_out(import, database, unused));
            import.report.say(
                fmt::format("Database {} is left out, with {} keys.", database, keys));
        }
    }
    if (source.size() > 1) {
        import.report.say(fmt::format("The source is a cluster of {} shards.", source.size()));
    }
    return {};
}

Task<Result<void>> Load::inspect() {
    const Keyspace& into = import_.into;
    const std::optional<Keyspace::Settings> settings = CO_TRY(co_await into.settings());
    if (!settings) {
        co_return Result<void>();
    }
    if (!rules_of(settings->mode).has_one_order) {
        co_return fail(Errc::kInvalid,
                       "an import needs a keyspace with mode=primary; make it active afterwards");
    }
    if (settings->evicts) {
        co_return may_evict(into);
    }
    const std::optional<Note> left = CO_TRY(co_await read_note(into));
    note_.generation = left ? left->generation + 1 : 0;
    has_keyspace_ = settings->access == "closed" && left && left->stage != Note::Stage::kIsDone;
    if (!has_keyspace_) {
        if (CO_TRY(co_await into.copies().is_empty())) {
            co_return Result<void>();
        }
        co_return not_empty(into);
    }
    CO_TRY(co_await check_ended(*left));
    const Note last = CO_TRY(co_await read_note(into)).value_or(*left);  // It may have gone on.
    const bool is_whole = CO_TRY(co_await has_reached(last.cursor));
    if (note_.follows && last.database == note_.database && is_whole) {
        note_.cursor = last.cursor;
        note_.places = last.places;
    }
    co_return Result<void>();
}

// Waits to see that the import which has left this note is dead. One that follows its source
// changes its note several times a second.
Task<Result<void>> Load::check_ended(Note left) const {
    if (!left.follows || left.stage == Note::Stage::kHasStopped) {
        co_return Result<void>();
    }
    const Keyspace& into = import_.into;
    import_.report.say(
        fmt::format("An earlier import may still run. This one goes on once that "
                    "has been silent for {} s.",
                    kImportIsGoneAfter / std::chrono::seconds(1)));
    // The last note of a killed import may still arrive, so it takes two changes.
    int changes = 0;
    for (auto due = into.world().mono_now() + kImportIsGoneAfter; into.world().mono_now() < due;) {
        co_await into.world().sleep_for(kLookForBeatsEvery);
        const Note now = CO_TRY(co_await read_note(into)).value_or(left);
        if (std::exchange(left.beat, now.beat) == now.beat) {
            continue;
        }
        due = into.world().mono_now() + kImportIsGoneAfter;
        if (++changes == 2) {
            co_return fail(Errc::kInvalid,
                           "another import runs into '{}'; stop it first, or choose "
                           "another keyspace",
                           into.name());
        }
    }
    co_return Result<void>();
}

Task<Result<bool>> Load::has_reached(commands::FillCursor wanted) const {
    const commands::FillCursor cursor = CO_TRY(co_await import_.into.copies().fill_cursor());
    co_return (cursor.run == wanted.run || cursor.run == 0) && cursor.position >= wanted.position;
}

// Closes or creates the keyspace. It checks again that it is empty, because a client may have
// written since inspect().
Task<Result<void>> Load::take_keyspace() {
    const Keyspace& into = import_.into;
    const std::optional<Keyspace::Settings> before = CO_TRY(co_await into.settings());
    auto closing = before ? into.set_access("closed") : into.create_closed();
    CO_TRY(co_await std::move(closing));
    if (before && !CO_TRY(co_await into.copies().is_empty())) {
        CO_TRY(co_await into.set_access(before->access));
        co_return not_empty(into);
    }
    has_keyspace_ = true;
    co_return Result<void>();
}

Task<Result<void>> Load::begin(std::uint64_t keys_expected) {
    auto taking = has_keyspace_ ? check_not_replaced() : take_keyspace();
    CO_TRY(co_await std::move(taking));
    note_.stage = Note::Stage::kLoads;
    note_.cursor = {.run = (import_.into.world().rng().next() >> 11U) | 1U};  // It fits JSON.
    note_.places = {};
    note_.done = 0;
    note_.total = keys_expected;
    counts_ = {};
    rewind();
    // The note is written twice. The first write is refused if the keyspace has been opened
    // meanwhile, and so protects its keys from empty(). The second replaces the note that empty()
    // has removed.
    CO_TRY(co_await write_note(import_.into, note_));
    CO_TRY(co_await import_.into.copies().empty());
    co_return co_await write_note(import_.into, note_);
}

void Load::rewind() {
    batch_ = {note_.cursor.run, note_.cursor.position, note_.cursor.position};
    batch_bytes_ = 0;
}

Task<Result<void>> Load::add(Words step) {
    for (const Bytes& word : step) {
        batch_bytes_ += sizeof(Bytes) + word.size();
    }
    batch_.steps.push_back({++batch_.until, std::move(step)});
    if (batch_bytes_ < kBatchBytes) {
        co_return Result<void>();
    }
    co_return co_await flush();
}

Task<Result<void>> Load::add(model::Change change) {
    counts_.keys += change.is_whole ? 1 : 0;
    note_.done = counts_.keys;
    return add(commands::write_piece(change));
}

Task<Result<void>> Load::add_all(RdbReader& reader, const Master* from) {
    while (std::optional<model::Change> change = CO_TRY(reader.next())) {
        if (reader.database() == note_.database) {
            if (from != nullptr) {
                CO_TRY(from->check_holds(change->key));
            }
            CO_TRY(co_await add(*std::move(change)));
        } else if (change->is_whole) {
            CO_TRY(leave_out(import_, reader.database(), counts_));
        }
    }
    co_return Result<void>();
}

Task<Result<void>> Load::flush() {
    if (!batch_.steps.empty()) {
        Fill next{batch_.run, batch_.until, batch_.until};
        batch_bytes_ = 0;
        CO_TRY(co_await fill_in_halves(import_.into, std::exchange(batch_, std::move(next))));
    }
    if (note_.stage == Note::Stage::kLoads) {
        import_.report.progress("keys", note_.done, std::max(note_.done, note_.total));
    }
    co_return Result<void>();
}

Task<Result<void>> Load::reach(std::vector<ReplicaPosition> places) {
    CO_TRY(co_await flush());
    note_.cursor.position = batch_.until;
    note_.places = std::move(places);
    co_return Result<void>();
}

Task<Result<void>> Load::save_note() {
    while (std::exchange(is_saving_, true)) {
        co_await saved_.wait();
    }
    Result<void> written = co_await check_not_replaced();
    if (written) {
        written = co_await write_note(import_.into, note_);
    }
    is_saving_ = false;
    saved_.wake_all();
    co_return written;
}

Task<Result<void>> Load::check_not_replaced() {
    const std::optional<Note> now = CO_TRY(co_await read_note(import_.into));
    is_replaced_ = is_replaced_ || (now && now->generation > note_.generation);
    if (is_replaced_) {
        co_return fail(Errc::kInvalid, "another import has taken over '{}', so this one ends",
                       import_.into.name());
    }
    co_return Result<void>();
}

// The next batch would notice such a loss too, but before the keyspace is opened there may be no
// next batch.
Task<Result<void>> Load::check_whole() {
    if (!CO_TRY(co_await has_reached(note_.cursor))) {
        co_return fail(Errc::kInvalid,
                       "the keyspace lacks keys that it had: a failover has lost writes, or "
                       "another import has emptied it");
    }
    const auto settings = CO_TRY(co_await import_.into.settings());
    co_return settings && settings->evicts ? may_evict(import_.into) : Result<void>();
}

// The note is marked as done before the keyspace opens, because no note can be written afterwards.
// Without that mark, a later import could take these keys for the leftovers of an unfinished one.
//
// A replaced import that was paused after its last check may empty the keyspace at any time, and
// this may be the replaced one. Only a closed keyspace can be emptied. So the last check is made
// while it is read-only, and what that check finds still holds when clients begin to write.
Task<Result<void>> Load::open_keyspace() {
    CO_TRY(co_await reach({}));
    CO_TRY(co_await check_not_replaced());
    CO_TRY(co_await check_whole());
    note_.stage = Note::Stage::kIsDone;
    CO_TRY(co_await write_note(import_.into, note_));
    Result<void> opened = co_await import_.into.set_access("readonly");
    if (opened && !CO_TRY(co_await has_reached(note_.cursor))) {
        CO_TRY(co_await import_.into.set_access("closed"));
        co_return fail(Errc::kInvalid,
                       "keyspace '{}' was emptied by another import, or has lost writes in a "
                       "failover, so it stays closed; end other imports, drop it, and import again",
                       import_.into.name());
    }
    if (opened) {
        opened = co_await import_.into.set_access("readwrite");
    }
    if (!opened) {
        co_return fail(Errc::kInvalid,
                       "all is imported, but the keyspace may not be open yet ({}); "
                       "run `distkv keyspace set {} access=readwrite`",
                       opened.error().detail, import_.into.name());
    }
    co_return Result<void>();
}

std::unexpected<Error> Load::as_stop(Error error) const {
    if (error.detail.starts_with("CROSSPREFIX")) {
        error.detail = fmt::format(
            "the source has a key with the prefix of a child of '{}', and an import cannot fill "
            "children; drop that child, or choose another keyspace",
            import_.into.name());
    }
    if (has_keyspace_ && !is_replaced_ && note_.stage != Note::Stage::kIsDone) {
        error.detail +=
            fmt::format(". The import into '{}' is unfinished: run it again, or drop the keyspace",
                        import_.into.name());
    }
    return std::unexpected(std::move(error));
}

namespace {

constexpr ByteView kUntilMark = "$EOF:";
constexpr std::size_t kRdbChunkBytes = std::size_t{256} << 10;

}  // namespace

Task<Result<SyncAnswer>> ask_to_sync(Link& link, ReplicaPosition from) {
    // Valkey 9 hangs up on an older replica if it holds types that are new. Claiming that version
    // gets the RDB anyway, so that the error can name the key that DistKV cannot hold.
    for (Words words : {Words{"REPLCONF", "capa", "eof", "capa", "psync2"},
                        Words{"REPLCONF", "version", "9.0.0"}}) {
        const Result<Words> said = co_await link.ask(std::move(words));
        if (!said && said.error().code != Errc::kInvalid) {
            co_return std::unexpected(said.error());
        }
    }
    const Words psync = from.history.empty()
                            ? Words{"PSYNC", "?", "-1"}
                            : Words{"PSYNC", from.history, std::to_string(from.offset + 1)};
    CO_TRY(co_await link.send(std::vector(1, psync)));
    const Bytes line = CO_TRY(co_await link.line());
    const Words words = split_at(line, ' ');
    if (words[0] == "+CONTINUE" && !from.history.empty()) {
        from.history = words.size() > 1 ? words[1] : from.history;  // After a failover it is new.
        co_return SyncAnswer{.place = std::move(from)};
    }
    if (words[0] == "+FULLRESYNC" && words.back() == "-1") {
        co_return fail(Errc::kInvalid,
                       "the source is a replica that has joined its master by SYNC, so it "
                       "has no offset; follow its master");
    }
    const auto offset = base::to_number<std::uint64_t>(words.back());
    if (words.size() != 3 || words[0] != "+FULLRESYNC" || !offset) {
        co_return fail(Errc::kCorrupt, "the source does not answer PSYNC as Redis does");
    }
    co_return SyncAnswer{.sends_rdb = true, .place = {words[1], *offset}};
}

// An RDB from the source's disk has its size in front. Any other is between two equal marks.
Task<Result<RdbReader>> load_rdb(Link& link, const Master& from, Load& load) {
    const Bytes head = CO_TRY(co_await link.line());
    const Bytes mark = head.starts_with(kUntilMark) ? head.substr(kUntilMark.size()) : "";
    RdbReader reader;
    std::uint64_t bytes = 0;
    while (!reader.is_done()) {
        const Bytes chunk = CO_TRY(co_await link.some(kRdbChunkBytes));
        bytes += chunk.size();
        reader.feed(chunk);
        CO_TRY(co_await load.add_all(reader, &from));
    }
    link.put_back(reader.rest());
    const Bytes end = CO_TRY(co_await link.exactly(mark.size()));
    if (mark.empty() ? head != "$" + std::to_string(bytes - reader.rest().size()) : end != mark) {
        co_return damaged_rdb("it does not end where the source has said");
    }
    co_return reader;
}

}  // namespace distkv::migrate
