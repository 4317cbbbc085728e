// Small commands on the server: TIME, ROLE, SAVE, LASTSAVE, WAIT, WAITAOF, SLOWLOG, SHUTDOWN.

#include <iterator>
#include <numeric>

#include "consistency/need.h"
#include "resp/answer.h"
#include "resp/handlers/handlers.h"
#include "service/copies.h"

namespace distkv::resp::answer {

namespace {

// Returns the newest entries of all reactors, the newest first.
Task<std::vector<SlowLog::Entry>> newest_slow_commands(Statistics& here, std::int64_t count) {
    const auto own = [count](Statistics& there) {
        const auto& all = there.slow.entries;
        return std::vector(all.begin(), all.begin() + std::min(count, std::ssize(all)));
    };
    std::vector<SlowLog::Entry> entries;
    auto each = co_await here.reactors.ask_all(own);
    for (auto& some : each) {
        std::ranges::move(some, std::back_inserter(entries));
    }
    std::ranges::sort(entries, std::greater(), &SlowLog::Entry::id);
    entries.resize(std::min({count, here.slow.entries_max, std::ssize(entries)}));
    co_return entries;
}

// Answers WAIT without waiting. A majority had synced each write before it was acknowledged, and
// nothing is known about the other replicas, so the count cannot grow. The last word is the
// timeout.
Result<std::int64_t> other_synced_replicas(const Turn& turn) {
    static_cast<void>(TRY(commands::wait_of_ms(turn.words.back())));
    service::Cluster& cluster = turn.service.cluster();
    const auto first =
        cluster.topology().find_keyspace(service::database_name(0, turn.client.login.user()));
    std::uint64_t copies = first ? cluster.topology().copies_certain(first->id) : 1;
    for (const KeyspaceId keyspace : turn.client.selected) {
        copies = std::min(copies, cluster.topology().copies_certain(keyspace));
    }
    return static_cast<std::int64_t>(copies) - 1;
}

Result<std::int64_t> replicas_for_waitaof(const Turn& turn) {
    if (const std::int64_t local = TRY(integer_in(turn.words[1])); local != 0 && local != 1) {
        return refuse("ERR value is out of range, value must between 0 and 1");
    }
    if (integer_in(turn.words[2]).value_or(-1) < 0) {
        return refuse("ERR value is out of range, must be positive");
    }
    if (consistency::is_scratch(level_of(turn.client))) {
        return consistency::needs_replicas("WAITAOF");
    }
    return other_synced_replicas(turn);
}

}  // namespace

void time(Turn& turn) {
    const auto now = turn.service.world().wall_now().time_since_epoch();
    const std::int64_t micros = distkv::time::to_micros(now);
    say_array(turn.out, std::to_string(micros / 1'000'000), std::to_string(micros % 1'000'000));
}

void role(Turn& turn) {
    turn.out.array(3);
    say_values(turn.out, "master", 0);
    turn.out.array(0);
}

// The id of a numbered database may be a placeholder, so the keyspace's real id is looked up.
Result<std::int64_t> last_backup_of(const Turn& turn) {
    service::Cluster& cluster = turn.service.cluster();
    const KeyspaceId selected = TRY(keyspace_of(turn));
    const Result<service::Journal> known = cluster.topology().journal_of(selected);
    if (!known && known.error().code == Errc::kRetry) {
        return std::unexpected(known.error());
    }
    return service::last_backup(cluster.settings(), known ? known->keyspace : selected);
}

void lastsave(Turn& turn) {
    const Result<std::int64_t> last = last_backup_of(turn);
    last ? turn.out.integer(*last) : turn.out.error(error_text(last.error(), false));
}

// An OK would let a script believe that it has made a backup.
void save(Turn& turn) {
    turn.out.error(
        "ERR a node writes no dump file; every acknowledged write is on disk already, and "
        "`distkv backup run PLACE` makes a backup");
}

// The options have no effect: the node always hands over its groups, and has nothing to save.
void shutdown(Turn& turn) {
    for (const ByteView word : turn.words.subspan(1)) {
        if (!is_among(upper_case(word), "NOSAVE SAVE NOW FORCE")) {
            turn.out.error(says(word, "ABORT") ? "ERR a shutdown cannot be aborted" : kSyntaxError);
            return;
        }
    }
    turn.service.world().log().info("stop_asked", {{"peer", turn.client.peer}});
    turn.service.world().ask_to_stop();
    if (turn.client.outer != nullptr) {
        turn.out.simple("OK");
    } else {
        turn.client.closing = true;  // Clients of Redis take any reply for a failure.
    }
}

void wait(Turn& turn) {
    const auto others =
        integer_in(turn.words[1]) ? other_synced_replicas(turn) : refuse(kNotAnInteger);
    others ? turn.out.integer(*others) : turn.out.error(others.error().detail);
}

Result<void> waitaof(Turn& turn) {
    say_array(turn.out, 1, TRY(replicas_for_waitaof(turn)));
    return {};
}

Task<void> slowlog_get(Turn& turn) {
    const std::int64_t wanted =
        turn.words.size() == 3 ? integer_in(turn.words[2]).value_or(-2) : 10;
    if (turn.words.size() > 3) {
        turn.out.error(wrong_subcommand_words(turn.words).error().detail);
        co_return;
    }
    if (wanted < -1) {
        turn.out.error("ERR count should be greater than or equal to -1");
        co_return;
    }
    const auto entries = co_await newest_slow_commands(
        turn.service.statistics(), wanted == -1 ? SlowLog::kEntriesMax : wanted);
    turn.out.array(entries.size());
    for (const SlowLog::Entry& entry : entries) {
        say_array(turn.out, entry.id, entry.at.time_since_epoch() / 1s, entry.took / 1us,
                  entry.words, entry.peer, entry.name);
    }
}

Task<void> slowlog_len(Turn& turn) {
    Statistics& here = turn.service.statistics();
    const auto each = co_await here.reactors.ask_all(
        [](Statistics& there) { return std::ssize(there.slow.entries); });
    turn.out.integer(std::min(std::reduce(each.begin(), each.end()), here.slow.entries_max));
}

void slowlog_reset(Turn& turn) {
    turn.service.tell_all(turn.client,
                          [](RespService& there) { there.statistics().slow.entries.clear(); });
    turn.out.simple("OK");
}

}  // namespace distkv::resp::answer
