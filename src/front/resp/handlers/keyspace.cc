// Commands about many keys that cannot be expressed as operations on each: SCAN, KEYS, DBSIZE,
// MEMORY STATS, RANDOMKEY, FLUSHDB, FLUSHALL.
#include <numeric>

#include "commands/scan.h"
#include "consistency/need.h"
#include "resp/answer.h"
#include "resp/command_table.h"
#include "resp/handlers/handlers.h"

namespace distkv::resp::answer {

namespace {

// What SCAN was asked.
struct ScanWords {
    service::ScanFrom from;
    commands::ScanOptions options;
};

Result<ScanWords> scan_words(wire::RespArguments words) {
    ScanWords scan;
    scan.from.cursor = TRY(commands::cursor_in(words[1]));
    // The other options come in pairs.
    scan.from.may_leave_out = words.size() % 2 == 1 && says(words.back(), "WITHHOMES");
    words = words.first(words.size() - (scan.from.may_leave_out ? 1 : 0));
    scan.options = TRY(commands::scan_options_in(words.subspan(2), crdt::Type::kNone));
    scan.from.keys_max = scan.options.count.value_or(scan.from.keys_max);
    return scan;
}

bool fits(const commands::ScanOptions& scan, const service::ScannedKey& key) {
    return (!scan.pattern || scan.pattern->matches(key.key)) &&
           (!scan.type || commands::type_name(key.type) == *scan.type);
}

void hide_keys(const Turn& turn, service::ScanPage& page) {
    std::erase_if(page.keys, [&turn](const service::ScannedKey& each) {
        return !turn.client.may_see(turn.command, turn.client.keyspace_name(), each.key);
    });
}

// The client's session continues from that stamp.
void note_seen(Turn& turn, Hlc at) {
    turn.client.seen = std::max(turn.client.seen, at);
}

Task<Result<void>> flush_selected(Turn& turn, model::Context context) {
    note_seen(turn, CO_TRY(co_await turn.service.cluster().scans().flush(context)));
    turn.service.tell_all(turn.client, [id = context.keyspace](RespService& there) {
        there.sequences().lapse_all(id);
    });
    co_return Result<void>();
}

Task<Result<void>> flush_databases(Turn& turn, model::Context context) {
    service::Cluster& cluster = turn.service.cluster();
    if (!turn.client.own_keyspace.empty()) {
        const service::Keyspace own =
            CO_TRY(cluster.topology().find_keyspace(turn.client.own_keyspace));
        context.keyspace = own.id;
        context.level = turn.client.wanted_consistency().level_in(own.level);
        co_return co_await flush_selected(turn, context);
    }
    std::vector<std::uint64_t> databases(service::kDatabases);
    std::iota(databases.begin(), databases.end(), 0);
    if (!consistency::is_scratch(context.level)) {
        // An empty change brings this node's copy of the directory up to date, since another node
        // may have just created a database.
        CO_TRY(co_await cluster.change_settings({}, context.budget));
        databases = cluster.facts().databases;
    }
    for (const std::uint64_t number : databases) {
        context.keyspace =
            CO_TRY(cluster.topology().find_keyspace(service::database_name(number))).id;
        const Result<void> done = co_await flush_selected(turn, context);
        if (!done && number != databases.front()) {
            co_return fail(Errc::kUnknown, "some keys were deleted; " + done.error().detail);
        }
        CO_TRY(done);
    }
    co_return Result<void>();
}

Task<Result<void>> flush(Turn& turn, Task<Result<void>> (*what)(Turn&, model::Context)) {
    const auto options = turn.words.subspan(1);
    if (options.size() > 1 ||
        (options.size() == 1 && !says(options[0], "SYNC") && !says(options[0], "ASYNC"))) {
        co_return refuse(kSyntaxError);
    }
    auto context = CO_TRY(context_of(turn));
    if (const Result<void> done = co_await what(turn, std::move(context))) {
        turn.out.simple("OK");
    } else {
        say_failure(turn, done.error(), true);
    }
    co_return Result<void>();
}

}  // namespace

Task<Result<void>> list_hidden(Turn& turn, model::Hidden kind) {
    const ByteView from_start[] = {"list", "0"};
    const auto given = turn.words.size() > 2 ? turn.words.subspan(1) : from_start;
    ScanWords scan = CO_TRY(scan_words(given));
    scan.from.hidden = kind;
    const model::Context context = CO_TRY(context_of(turn));
    const service::ScanPage page =
        CO_TRY(co_await turn.service.cluster().scans().scan(context, scan.from));
    std::vector<model::Op> shows;
    for (const service::ScannedKey& each : page.keys) {
        const ByteView words[] = {turn.words[0], "show", model::name_in(each.key)};
        if (fits(scan.options, {Bytes(words[2])}) &&
            !turn.client.permit.check(command_table(), *command_table().row_for(words), words)) {
            shows.push_back(commands::call_of(words, flag::kReadonly, commands::kKeyOfSubcommand,
                                              turn.client.version));
            if (kind == model::Hidden::kSaga) {  // What a saga shows depends on its reader.
                auto& call = std::get<model::Call>(shows.back().action);
                call.words = {words[0], words[1], words[2], ":", turn.client.login.user().name};
                call.rights = turn.client.permit.for_scripts();
            }
        }
    }
    std::vector<model::OpReply> shown;
    auto results = co_await turn.service.cluster().keys().run_each(context, shows);
    for (Result<model::Done>& each : results) {
        model::Done done = CO_TRY(std::move(each));
        note_seen(turn, done.at);
        const auto* const reply = std::get_if<model::MaybeBytes>(&done.reply.answer);
        if (reply == nullptr || (*reply != "_\r\n" && *reply != "$-1\r\n")) {
            shown.push_back(std::move(done.reply));
        }
    }
    turn.out.array(2);
    turn.out.bulk(std::to_string(page.next));
    turn.out.array(shown.size());
    for (model::OpReply& each : shown) {
        commands::say::encoded({.of = {&each, 1}}, turn.out);
    }
    co_return Result<void>();
}

Task<Result<void>> scan(Turn& turn) {
    const auto scan = CO_TRY(scan_words(turn.words));
    const auto context = CO_TRY(context_of(turn));
    auto page = CO_TRY(co_await turn.service.cluster().scans().scan(context, scan.from));
    hide_keys(turn, page);
    note_seen(turn, page.at);
    std::erase_if(page.keys, [&](const auto& each) { return !fits(scan.options, each); });
    const bool with_homes = scan.from.may_leave_out;
    turn.out.array(with_homes ? 3 : 2);
    turn.out.bulk(std::to_string(page.next));
    turn.out.array(page.keys.size() * (with_homes ? 2 : 1));
    for (const service::ScannedKey& each : page.keys) {
        turn.out.bulk(each.key);
        if (with_homes) {
            turn.out.bulk(turn.service.cluster().topology().home_of(context.keyspace, each.key));
        }
    }
    if (with_homes) {
        say_value(turn.out, page.left_out);
    }
    co_return Result<void>();
}

// A walk may return a key twice if partitions move meanwhile, so duplicates are removed.
Task<Result<void>> keys(Turn& turn) {
    const auto context = CO_TRY(context_of(turn));
    const auto pattern = CO_TRY(base::Glob::parse(turn.words[1]));
    std::vector<Bytes> found;
    std::size_t bytes = 0;
    const service::Scans::TakeKey take = [&](Bytes key) -> Result<void> {
        if (bytes <= base::limits::kRequestBytesMax && pattern.matches(key) &&
            turn.client.may_see(turn.command, turn.client.keyspace_name(), key)) {
            bytes += key.size() + sizeof(Bytes);
            found.push_back(std::move(key));
        }
        return bytes <= base::limits::kRequestBytesMax
                   ? Result<void>()
                   : refuse("ERR too many keys for one reply; use SCAN");
    };
    note_seen(turn, CO_TRY(co_await turn.service.cluster().scans().walk_keys(context, take)));
    std::ranges::sort(found);
    found.erase(std::ranges::unique(found).begin(), found.end());
    say_value(turn.out, found);
    co_return Result<void>();
}

Task<Result<void>> dbsize(Turn& turn) {
    const auto context = CO_TRY(context_of(turn));
    const auto count = CO_TRY(co_await turn.service.cluster().scans().count_keys(context));
    note_seen(turn, count.at);
    turn.out.integer(static_cast<std::int64_t>(count.keys));
    co_return Result<void>();
}

// Like INFO, it leaves out what is not measured.
Task<Result<void>> memory_stats(Turn& turn) {
    const auto context = CO_TRY(context_of(turn));
    const auto count = CO_TRY(co_await turn.service.cluster().scans().count_keys(context));
    const std::uint64_t per_key = count.keys == 0 ? 0 : count.usage.bytes / count.keys;
    say_map(turn.out, "keys.count", count.keys, "keys.bytes-per-key", per_key, "dataset.bytes",
            count.usage.bytes);
    co_return Result<void>();
}

Task<Result<void>> randomkey(Turn& turn) {
    const auto context = CO_TRY(context_of(turn));
    const service::ScanFrom from{.keys_max = 16, .is_anywhere = true};
    auto page = CO_TRY(co_await turn.service.cluster().scans().scan(context, from));
    hide_keys(turn, page);
    note_seen(turn, page.at);
    if (page.keys.empty()) {
        turn.out.null();
    } else {
        turn.out.bulk(page.keys[turn.service.world().rng().below(page.keys.size())].key);
    }
    co_return Result<void>();
}

Task<Result<void>> flushdb(Turn& turn) {
    return flush(turn, flush_selected);
}

Task<Result<void>> flushall(Turn& turn) {
    return flush(turn, flush_databases);
}

}  // namespace distkv::resp::answer
