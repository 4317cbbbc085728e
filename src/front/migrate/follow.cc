// The import that follows its source. One task applies commands and compares in turn. Another one
// writes the note, and listens for `finish`. A further one for each shard acknowledges.

#include "migrate/comparison.h"
#include "migrate/load.h"
#include "migrate/translate.h"

namespace distkv::migrate {

using Stage = Note::Stage;

namespace {

constexpr Duration kBeatEvery = 200ms;
constexpr Duration kCommandsPatience = 50ms;
constexpr Duration kConnectsAgainAfter = 1s;
constexpr Duration kChecksSlotsEvery = 5s;
// If this much arrives in one turn, the import is behind, and compares nothing until it has caught
// up.
constexpr std::size_t kIsBehindAtBytes = std::size_t{512} << 10;
// `finish` needs the source to have had no write for kQuietFor, and waits kQuietWithin for that.
constexpr Duration kQuietFor = 500ms;
constexpr Duration kQuietWithin = 3s;
constexpr Duration kFinishIsGoneAfter = 3s;

constexpr Duration kAcknowledgesEvery = 100ms;
constexpr std::size_t kProbesMax = 3000;  // One for each beat, so ten minutes of lag.

// The commands of one shard.
struct Replication {
    Link link;
    std::uint64_t received = 0;  // As offsets.
    std::uint64_t applied = 0;
    wire::RespRequestDecoder commands{{}};
};

// How far the shards had come at a moment.
struct Probe {
    MonoTime at;
    std::vector<std::uint64_t> offsets;
};

// All connections to the source. They are made anew together.
struct Connections {
    Shards source;
    std::deque<Replication> replicas = {};  // One for each shard.
    std::deque<Probe> probes = {};          // Those that the keyspace has not reached.
    world::Scope acknowledgements;
};

// Acknowledges the offset for as long as the connection lasts. A master sends no commands before
// the first ACK. It also hangs up on a silent replica, and this one may be busy for long with the
// copy of another shard.
Task<void> acknowledge(World& world, Replication& replica) {
    for (;; co_await world.sleep_for(kAcknowledgesEvery)) {
        const Words ack{"REPLCONF", "ACK", std::to_string(replica.applied)};
        if (!co_await replica.link.send(std::vector(1, ack))) {
            co_return;  // The reader notices it too.
        }
    }
}

// Refuses a keyspace whose children have keys. Clients would see those keys in the parent, but the
// comparison does not. A child may be created and written at any time, since only the parent is
// closed.
Task<Result<void>> check_children_are_empty(const Keyspace& into) {
    const std::vector<Keyspace::Child> children = CO_TRY(co_await into.children());
    for (const Keyspace::Child& each : children) {
        const Keyspace child = into.other(each.name);
        if (!CO_TRY(co_await child.copies().is_empty())) {
            co_return fail(Errc::kInvalid,
                           "the child '{}' has keys, so '{}' would not equal its "
                           "source; drop that child, and create it after the import",
                           each.name, into.name());
        }
    }
    co_return Result<void>();
}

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
    std::unexpected<Error> start_over(const Master& shard, ByteView why);
    Task<Result<std::size_t>> receive_some(Connections& to, Duration patience);
    Task<Result<std::size_t>> apply_some(Connections& to, Duration patience);
    Task<Result<void>> apply(wire::RespArguments words, const Master& from, ReplicaPosition& place);
    Task<Result<void>> measure_lag(Connections& to);
    [[nodiscard]] bool has_applied(const std::vector<std::uint64_t>& offsets) const;
    Task<Result<void>> catch_up(Connections& to);
    Task<Result<bool>> become_equal(Connections& to);
    Task<Result<bool>> try_to_finish(Connections& to);
    void tell_stage(const Connections& to);

    const Import& import_;
    World& world_;
    Server server_;
    Masters masters_;  // As of the last connection.
    std::size_t attempts_ = 0;
    Load load_;
    Note& note_;
    Comparison comparison_;
    bool has_connected_ = false;
    bool has_ended_ = false;
    std::optional<Bytes> request_;  // Of `finish`; unset until its note has been read.
    Bytes request_note_;
    MonoTime requested_at_;  // When that note has last changed.
    std::optional<Error> fenced_;
    MonoTime written_at_;  // When the source's last write has arrived.
    MonoTime probed_at_;
    MonoTime current_at_ = world_.mono_now();  // The keyspace has all writes up to then.
    LagReporter lag_;
};

Task<Result<Imported>> Follower::run() {
    CO_TRY(co_await load_.inspect());
    CO_TRY(co_await check_children_are_empty(import_.into));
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
    Result<void> is_ours = outcome;
    if (has_connected_) {
        is_ours = co_await load_.check_not_replaced();
    }
    if (!is_ours && !may_pass(is_ours.error())) {
        outcome = is_ours;
    } else if (has_connected_) {
        // The same commands would stop it again, so the next run starts over.
        note_.stage = Stage::kHasStopped;
        note_.places = {};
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
            note_.lag_ms = (world_.mono_now() - current_at_) / 1ms;
            lag_.tell(note_, world_.mono_now(), import_.report);
            const Stage stage = note_.stage;
            const Result<void> written = co_await load_.save_note();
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
    // Whatever request is found first was meant for an earlier run, so it counts as answered.
    note_.answered = request_ ? note_.answered : request;
    request_ = request;
    requested_at_ = std::exchange(request_note_, note) == note ? requested_at_ : world_.mono_now();
}

// Returns when the keyspace may be opened.
Task<Result<void>> Follower::connect_and_follow() {
    // The node that the user has named may be the one that has failed.
    const std::size_t turn = attempts_++ % (masters_.size() + 1);
    const Server any = turn == 0 ? server_ : masters_[turn - 1].server;
    Shards source = CO_TRY(co_await Shards::open(world_, any, note_.database));
    if (!masters_.empty()) {
        CO_TRY(check_same_slots(masters_, source.masters));
    }
    masters_ = source.masters;
    Connections to{.source = std::move(source),
                   .acknowledgements = world::Scope(world_.scheduler())};
    CO_TRY(co_await synchronize(to));
    for (MonoTime checked_at = world_.mono_now(); !fenced_;) {
        // An empty slot may move to a master that is not followed, and no command would tell of
        // that. So the slots are checked now and then.
        if (world_.mono_now() > checked_at + kChecksSlotsEvery) {
            CO_TRY(co_await to.source.check_unchanged(world_));
            checked_at = world_.mono_now();
        }
        const auto patience = comparison_.has_swept() ? kCommandsPatience : 1ms;
        if (CO_TRY(co_await apply_some(to, patience)) < kIsBehindAtBytes) {
            CO_TRY(co_await comparison_.compare_some(to.source, note_.places));
            CO_TRY(co_await comparison_.sweep_on(to.source));
        }
        tell_stage(to);
        const bool is_asked = request_.value_or(note_.answered) != note_.answered;
        if (is_asked && CO_TRY(co_await try_to_finish(to))) {
            co_return Result<void>();
        }
    }
    co_return std::unexpected(*fenced_);
}

// Asks each shard for its commands. Either all shards go on where they were, or all are copied
// anew, because the keyspace cannot be emptied for one shard alone.
Task<Result<void>> Follower::synchronize(Connections& to) {
    if (!std::ranges::all_of(to.source.sources, &SourceFacts::has_absolute_times, &Source::facts)) {
        co_return fail(Errc::kInvalid,
                       "--follow needs Redis 7 or later, or Valkey; give an older one a replica "
                       "of such a version, and follow that");
    }
    CO_TRY(check_source(import_, to.source));
    std::vector<ReplicaPosition> places = note_.places.size() == masters_.size()
                                              ? note_.places
                                              : std::vector<ReplicaPosition>(masters_.size());
    load_.rewind();
    bool copies = false;
    for (std::size_t i = 0; i < places.size(); ++i) {
        Link link = CO_TRY(co_await Link::open(world_, masters_[i].server));
        const ReplicaPosition place = copies ? ReplicaPosition() : places[i];
        Result<SyncAnswer> answer = co_await ask_to_sync(link, place);
        if (!answer) {
            answer.error().detail += may_pass(answer.error()) ? "" : "; only --follow needs PSYNC";
            co_return std::unexpected(answer.error());
        }
        // A new master of the shard may lack the end of a turn that must be repeated. It also has
        // offsets and cursors of SCAN of its own, so the comparison begins again.
        const bool is_new = answer->place.history != places[i].history;
        if (answer->sends_rdb ? i > 0 && !copies : is_new && places[i].turn_end > 0) {
            co_return start_over(masters_[i], "cannot go on where the import was");
        }
        if (answer->sends_rdb && !std::exchange(copies, true)) {
            import_.report.say("It copies all keys.");
            CO_TRY(co_await load_.begin(to.source.keys_in(note_.database)));
            has_connected_ = true;
        }
        if (answer->sends_rdb) {
            answer->place.selected = CO_TRY(co_await load_rdb(link, masters_[i], load_)).selected();
        } else {
            import_.report.say(fmt::format("It goes on at offset {} of {}.", answer->place.offset,
                                           masters_[i].server.endpoint));
        }
        if (copies || is_new) {
            comparison_ = Comparison(import_.into);
        }
        places[i] = answer->place;
        to.replicas.push_back({std::move(link), places[i].offset, places[i].offset});
        to.acknowledgements.spawn("acknowledge", acknowledge(world_, to.replicas.back()));
    }
    has_connected_ = true;
    written_at_ = world_.mono_now();
    co_return co_await load_.reach(std::move(places));
}

// A keyspace can only be emptied as a whole. The error makes run() connect again.
std::unexpected<Error> Follower::start_over(const Master& shard, ByteView why) {
    note_.places = {};
    note_.stage = Stage::kLoads;
    has_connected_ = true;
    return fail(Errc::kRetry, "the shard at {} {}, so all shards must be copied again",
                shard.server.endpoint, why);
}

// Takes one *turn*: the bytes that have arrived from each shard, in the order of the shards.
// Returns their number.
//
// Steps are numbered in that order, and a later run must give them the same numbers. So with
// several shards, the note records where the turn ends before any of its steps is written.
Task<Result<std::size_t>> Follower::receive_some(Connections& to, Duration patience) {
    const bool repeats = std::ranges::any_of(
        note_.places, [](const ReplicaPosition& each) { return each.turn_end > 0; });
    std::size_t count = 0;
    for (std::size_t i = 0; i < to.replicas.size(); ++i) {
        Replication& replica = to.replicas[i];
        const std::uint64_t end = std::max(note_.places[i].turn_end, replica.received);
        auto reading = repeats ? replica.link.exactly(end - replica.received)
                               : replica.link.poll(patience / std::ssize(masters_));
        const Bytes bytes = CO_TRY(co_await std::move(reading));
        replica.commands.feed(bytes);
        replica.received += bytes.size();
        count += bytes.size();
    }
    if (count > 0 && to.replicas.size() > 1) {
        for (std::size_t i = 0; i < to.replicas.size(); ++i) {
            note_.places[i].turn_end = to.replicas[i].received;
        }
        CO_TRY(co_await load_.save_note());
    }
    co_return count;
}

// Returns how many bytes have come.
Task<Result<std::size_t>> Follower::apply_some(Connections& to, Duration patience) {
    const std::size_t bytes = CO_TRY(co_await receive_some(to, patience));
    std::vector<ReplicaPosition> places = note_.places;
    using Found = wire::RespRequestDecoder::Found;
    for (std::size_t i = 0; i < places.size(); ++i) {
        wire::RespRequestDecoder& commands = to.replicas[i].commands;
        wire::RespArguments words;
        for (Found found{}; (found = commands.find(words)) != Found::kNothingYet;) {
            if (found == Found::kError) {
                co_return fail(Errc::kInvalid,
                               "a command of the source is too large, or damaged: {}",
                               commands.error().detail);
            }
            CO_TRY(co_await apply(words, masters_[i], places[i]));
            places[i].offset = to.replicas[i].received - commands.pending();
        }
        places[i].turn_end = 0;
    }
    CO_TRY(co_await load_.reach(places));
    for (std::size_t i = 0; i < places.size(); ++i) {
        to.replicas[i].applied = places[i].offset;
    }
    CO_TRY(co_await measure_lag(to));
    co_return bytes;
}

Task<Result<void>> Follower::apply(wire::RespArguments words, const Master& from,
                                   ReplicaPosition& place) {
    Databases databases{note_.database, place.selected};
    Translation made = CO_TRY(translate(words, databases));
    place.selected = databases.selected;
    if (made.elsewhere) {
        CO_TRY(leave_out(import_, *made.elsewhere, load_.counts()));
    }
    if (made.empties && masters_.size() > 1) {
        co_return start_over(from, "was flushed");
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
        const auto keys = CO_TRY(commands::keys_of(step));
        for (const ByteView key : keys) {
            CO_TRY(from.check_holds(key));
            comparison_.touch(key);
        }
        CO_TRY(co_await load_.add(std::move(step.words)));
    }
    co_return Result<void>();
}

// Replicated commands carry no time. So the lag is measured by asking the source for its offsets
// now and then, and seeing how much later the keyspace reaches them.
Task<Result<void>> Follower::measure_lag(Connections& to) {
    if (world_.mono_now() >= probed_at_ + kBeatEvery && to.probes.size() < kProbesMax) {
        probed_at_ = world_.mono_now();
        std::vector<std::uint64_t> offsets = CO_TRY(co_await to.source.offsets());
        to.probes.push_back({probed_at_, std::move(offsets)});
    }
    for (; !to.probes.empty() && has_applied(to.probes.front().offsets); to.probes.pop_front()) {
        current_at_ = to.probes.front().at;
    }
    co_return Result<void>();
}

bool Follower::has_applied(const std::vector<std::uint64_t>& offsets) const {
    return std::ranges::equal(note_.places, offsets, std::greater_equal(),
                              &ReplicaPosition::offset);
}

void Follower::tell_stage(const Connections& to) {
    note_.stage = comparison_.has_swept() ? Stage::kIsReady : Stage::kCompares;
    note_.done = comparison_.swept() / 2;  // It sees each key on both sides.
    note_.total = std::max(note_.done, to.source.keys_in(note_.database));
    if (note_.stage == Stage::kCompares) {
        import_.report.progress("compared keys", note_.done, note_.total);
    }
}

Task<Result<void>> Follower::catch_up(Connections& to) {
    const std::vector<std::uint64_t> offsets = CO_TRY(co_await to.source.offsets());
    while (!has_applied(offsets)) {
        static_cast<void>(CO_TRY(co_await apply_some(to, kCommandsPatience)));
    }
    co_return Result<void>();
}

// Waits until the source has had no writes for a while, and all keys have been found equal. Returns
// false if it does not come to rest in time. Keys that expire there do not count as writes.
Task<Result<bool>> Follower::become_equal(Connections& to) {
    CO_TRY(co_await catch_up(to));
    MonoTime due = world_.mono_now() + kQuietWithin;
    for (bool is_first = true; world_.mono_now() < due; is_first = false) {
        const bool is_quiet = world_.mono_now() >= written_at_ + kQuietFor;
        CO_TRY(co_await catch_up(to));
        if (is_quiet && world_.mono_now() >= written_at_ + kQuietFor && comparison_.has_swept() &&
            comparison_.open() == 0) {
            co_return true;
        }
        const MonoTime began = world_.mono_now();
        const bool sweeps = !comparison_.has_swept();
        CO_TRY(co_await comparison_.sweep_on(to.source));
        CO_TRY(co_await comparison_.compare_rest(to.source, note_.places));
        if (is_first || sweeps) {
            due += world_.mono_now() - began;
        }
        const auto patience = is_quiet ? 1ms : kCommandsPatience;
        static_cast<void>(CO_TRY(co_await apply_some(to, patience)));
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
    CO_TRY(co_await to.source.check_unchanged(world_));
    if (ready && CO_TRY(co_await Source::open(world_, masters_[0].server, 0)).facts().is_cut_off) {
        ready = fail(Errc::kInvalid,
                     "the source is a replica that has lost its master, so it may lack writes; "
                     "if that is all right, send it REPLICAOF NO ONE");
    }
    CO_TRY(co_await load_.check_whole());
    if (ready) {
        ready = co_await check_children_are_empty(import_.into);
    }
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
