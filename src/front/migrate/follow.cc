// The import that follows its source. One task applies commands and compares in turn. Another one
// writes the note, and listens for `finish`.
#include <utility>

#include "base/format.h"
#include "migrate/comparison.h"
#include "migrate/replica.h"
#include "migrate/translate.h"

namespace distkv::migrate {

using base::fail;
using Stage = Note::Stage;
using namespace std::chrono_literals;

namespace {

constexpr time::Duration kBeatEvery = 200ms;
constexpr time::Duration kCommandsPatience = 50ms;
constexpr time::Duration kConnectsAgainAfter = 1s;
constexpr std::size_t kIsBehindAtBytes = std::size_t{512} << 10;  // It then compares nothing.
// `finish` needs a source without writes for so long, and waits so long for that.
constexpr time::Duration kQuietFor = 500ms;
constexpr time::Duration kQuietWithin = 3s;
constexpr time::Duration kFinishIsGoneAfter = 3s;

// The two connections to the source. They are made anew together.
struct Connections {
    Source source;
    Link replica;
    wire::RespRequestDecoder commands{{}};
    std::uint64_t received = 0;  // As an offset.
};

class Follower {
public:
    Follower(const Import& import, Server server)
        : import_(import),
          world_(import.into.world()),
          server_(std::move(server)),
          load_(import, true),
          note_(load_.note()),
          comparison_(import.into) {}

    Task<Result<Imported>> run();

private:
    Task<void> beat();
    void take_request(const Bytes& note);
    Task<Result<void>> connect_and_follow();
    Task<Result<void>> synchronize(Connections& to);
    Task<Result<std::size_t>> apply_some(Connections& to, time::Duration patience);
    Task<Result<void>> apply(wire::RespArguments words, Place& place);
    Task<Result<void>> catch_up(Connections& to);
    Task<Result<bool>> become_equal(Connections& to);
    Task<Result<bool>> try_to_finish(Connections& to);
    void tell_stage(const Connections& to);

    const Import& import_;
    world::World& world_;
    Server server_;
    Load load_;
    Note& note_;
    Comparison comparison_;
    bool has_connected_ = false;
    bool has_ended_ = false;
    std::optional<Bytes> request_;  // Of `finish`; unset until its note has been read.
    Bytes request_note_;
    time::MonoTime requested_at_;  // When that note has last changed.
    std::optional<base::Error> fenced_;
    time::MonoTime written_at_;  // When the source's last write has arrived.
};

Task<Result<Imported>> Follower::run() {
    CO_TRY(co_await load_.inspect());
    world::Scope beats(world_.scheduler());
    beats.spawn("beat", beat());
    Result<void> outcome = co_await connect_and_follow();
    for (std::string said; !outcome && may_pass(outcome.error()) && has_connected_ && !fenced_;) {
        if (std::exchange(said, outcome.error().detail) != outcome.error().detail) {
            import_.report.say(said + ". It tries again.");
        }
        note_.answered = request_.value_or(note_.answered);  // It cannot finish now.
        note_.problem = said;
        co_await world_.sleep_for(kConnectsAgainAfter);
        outcome = co_await connect_and_follow();
    }
    has_ended_ = true;
    co_await beats.join();  // Else one of its notes could overwrite the last.
    if (outcome) {
        CO_TRY(co_await load_.open_keyspace());
        load_.counts().compared = comparison_.compared();
        co_return load_.counts();
    }
    const Result<void> is_ours = has_connected_ ? co_await load_.check_not_replaced() : outcome;
    if (!is_ours && !may_pass(is_ours.error())) {
        outcome = is_ours;
    } else if (has_connected_) {
        // The same commands would stop it again, so the next run starts over.
        note_.stage = Stage::kHasStopped;
        note_.place = {};
        note_.problem = outcome.error().detail;
        static_cast<void>(co_await write_note(import_.into, note_));
    }
    co_return load_.as_stop(outcome.error());
}

Task<void> Follower::beat() {
    for (Stage noted = Stage::kLoads; !has_ended_;) {
        if (has_connected_) {
            if (const auto request = co_await import_.into.note(kFinishNote)) {
                take_request(request->value_or(note_.answered));
            }
            note_.beat = world_.rng().next();
            const Stage stage = note_.stage;
            Result<void> written = co_await load_.check_not_replaced();
            written = written ? co_await write_note(import_.into, note_) : written;
            fenced_ = written || may_pass(written.error()) ? fenced_ : written.error();
            if (written && std::exchange(noted, stage) != stage && stage == Stage::kIsReady) {
                import_.report.say(
                    "It has compared all keys, and follows. To switch over, stop the source's "
                    "writers and run `distkv import finish`.");
            }
        }
        for (int i = 0; i < 10 && !has_ended_; ++i) {
            co_await world_.sleep_for(kBeatEvery / 10);
        }
    }
}

void Follower::take_request(const Bytes& note) {
    const Bytes request = note.substr(0, note.find(' '));
    note_.answered = request_ ? note_.answered : request;  // The first is for an earlier run.
    request_ = request;
    requested_at_ = std::exchange(request_note_, note) == note ? requested_at_ : world_.mono_now();
}

// Returns when the keyspace may be opened.
Task<Result<void>> Follower::connect_and_follow() {
    Source source = CO_TRY(co_await Source::open(world_, server_, note_.database));
    Connections to{std::move(source), CO_TRY(co_await Link::open(world_, server_))};
    CO_TRY(co_await synchronize(to));
    while (!fenced_) {
        const auto patience = comparison_.has_swept() ? kCommandsPatience : 1ms;
        if (CO_TRY(co_await apply_some(to, patience)) < kIsBehindAtBytes) {
            CO_TRY(co_await comparison_.compare_some(to.source, note_.place.offset));
            CO_TRY(co_await comparison_.sweep_on(to.source));
        }
        tell_stage(to);
        if (request_.value_or(note_.answered) != note_.answered &&
            CO_TRY(co_await try_to_finish(to))) {
            co_return Result<void>();
        }
    }
    co_return std::unexpected(*fenced_);
}

Task<Result<void>> Follower::synchronize(Connections& to) {
    const SourceFacts& facts = to.source.facts();
    if (!facts.has_absolute_times) {
        co_return fail(Errc::kInvalid,
                       "--follow needs Redis 7 or later, or Valkey; give an older one a replica "
                       "of such a version, and follow that");
    }
    CO_TRY(check_source(import_, facts));
    Result<SyncAnswer> answer = co_await ask_to_sync(to.replica, note_.place);
    if (!answer) {
        answer.error().detail += may_pass(answer.error()) ? "" : "; only --follow needs PSYNC";
        co_return std::unexpected(answer.error());
    }
    load_.rewind();
    if (answer->sends_rdb) {
        import_.report.say("It copies all keys.");
        CO_TRY(co_await load_.begin(facts.keys_in(note_.database)));
        has_connected_ = true;
        answer->place.selected = CO_TRY(co_await load_rdb(to.replica, load_)).selected();
        comparison_ = Comparison(import_.into);
    } else {
        import_.report.say(fmt::format("It goes on at offset {}.", answer->place.offset));
    }
    has_connected_ = true;
    to.received = answer->place.offset;
    written_at_ = world_.mono_now();
    co_return co_await load_.reach(answer->place);
}

// Returns how many bytes have come. The source sends no commands before the first ACK.
Task<Result<std::size_t>> Follower::apply_some(Connections& to, time::Duration patience) {
    const Words ack{"REPLCONF", "ACK", std::to_string(note_.place.offset)};
    CO_TRY(co_await to.replica.send(std::vector(1, ack)));
    const Bytes bytes = CO_TRY(co_await to.replica.poll(patience));
    to.received += bytes.size();
    to.commands.feed(bytes);
    Place place = note_.place;
    using Found = wire::RespRequestDecoder::Found;
    for (wire::RespArguments words;;) {
        const Found found = to.commands.find(words);
        if (found == Found::kError) {
            co_return fail(Errc::kInvalid, "a command of the source is too large, or damaged: " +
                                               to.commands.error().detail);
        }
        if (found == Found::kNothingYet) {
            break;
        }
        CO_TRY(co_await apply(words, place));
        place.offset = to.received - to.commands.pending();
    }
    CO_TRY(co_await load_.reach(std::move(place)));
    co_return bytes.size();
}

Task<Result<void>> Follower::apply(wire::RespArguments words, Place& place) {
    Databases databases{note_.database, place.selected};
    Translation made = CO_TRY(translate(words, databases));
    place.selected = databases.selected;
    if (made.elsewhere) {
        CO_TRY(leave_out(import_, *made.elsewhere, load_.counts()));
    }
    if (made.empties) {
        CO_TRY(co_await load_.begin(0));
        comparison_ = Comparison(import_.into);
    }
    if (made.empties || !made.steps.empty()) {
        ++load_.counts().commands;
        written_at_ = made.only_deletes ? written_at_ : world_.mono_now();
    }
    for (Words& each : made.steps) {
        commands::Fill::Step step{.words = std::move(each)};
        for (const ByteView key : CO_TRY(commands::keys_of(step))) {
            comparison_.touch(key);
        }
        CO_TRY(co_await load_.add(std::move(step.words)));
    }
    co_return Result<void>();
}

void Follower::tell_stage(const Connections& to) {
    note_.stage = comparison_.has_swept() ? Stage::kIsReady : Stage::kCompares;
    note_.done = comparison_.swept() / 2;  // It sees each key on both sides.
    note_.total = std::max(note_.done, to.source.facts().keys_in(note_.database));
    if (note_.stage == Stage::kCompares) {
        import_.report.progress("compared keys", note_.done, note_.total);
    }
}

Task<Result<void>> Follower::catch_up(Connections& to) {
    const std::uint64_t offset = CO_TRY(co_await to.source.offset());
    while (note_.place.offset < offset) {
        static_cast<void>(CO_TRY(co_await apply_some(to, kCommandsPatience)));
    }
    co_return Result<void>();
}

// Returns false if the source does not come to rest. Keys may go on expiring there.
Task<Result<bool>> Follower::become_equal(Connections& to) {
    CO_TRY(co_await catch_up(to));
    time::MonoTime due = world_.mono_now() + kQuietWithin;
    for (bool is_first = true; world_.mono_now() < due; is_first = false) {
        const bool is_quiet = world_.mono_now() >= written_at_ + kQuietFor;
        CO_TRY(co_await catch_up(to));
        if (is_quiet && world_.mono_now() >= written_at_ + kQuietFor && comparison_.has_swept() &&
            comparison_.open() == 0) {
            co_return true;
        }
        const time::MonoTime began = world_.mono_now();
        const bool sweeps = !comparison_.has_swept();
        CO_TRY(co_await comparison_.sweep_on(to.source));
        CO_TRY(co_await comparison_.compare_rest(to.source, note_.place.offset));
        if (is_first || sweeps) {
            due += world_.mono_now() - began;
        }
        static_cast<void>(CO_TRY(co_await apply_some(to, is_quiet ? 1ms : kCommandsPatience)));
    }
    co_return false;
}

Task<Result<bool>> Follower::try_to_finish(Connections& to) {
    const Bytes request = request_.value();
    const std::uint64_t compared = comparison_.compared();
    const Words libraries = CO_TRY(co_await to.source.libraries());
    Result<void> ready = co_await import_.into.add_libraries(libraries);
    if (ready && !CO_TRY(co_await become_equal(to))) {
        ready = fail(Errc::kInvalid, "the source is still being written; stop its writers first");
    }
    if (ready && CO_TRY(co_await Source::open(world_, server_, 0)).facts().is_cut_off) {
        ready = fail(Errc::kInvalid,
                     "the source is a replica that has lost its master, so it may lack writes; "
                     "if that is all right, send it REPLICAOF NO ONE");
    }
    CO_TRY(co_await load_.check_whole());
    if (ready && world_.mono_now() > requested_at_ + kFinishIsGoneAfter) {
        ready = fail(Errc::kInvalid, "`distkv import finish` gave no sign of life; run it again");
    }
    note_.answered = request;
    note_.problem = ready ? "" : ready.error().detail;
    note_.rest = comparison_.compared() - std::min(compared, comparison_.compared());
    load_.counts().libraries = libraries.size();
    co_return ready.has_value();
}

}  // namespace

Task<Result<Imported>> import_and_follow(const Import& import, Server source) {
    Follower follower(import, std::move(source));
    co_return co_await follower.run();
}

}  // namespace distkv::migrate
