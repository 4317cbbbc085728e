// DELMATCH pattern cursor DRYRUN|DELETE [COUNT n] deletes the keys of a pattern, one page for each
// call, so the client sets the pace. The cursor is that of a scan and, with DELETE, "@" and the
// stamp at which the deletion began. No node keeps any state, so a page can be repeated anywhere.

#include "commands/scan.h"
#include "consistency/need.h"
#include "model/prefixes.h"
#include "resp/answer.h"
#include "resp/command_table.h"
#include "resp/handlers/handlers.h"
#include "service/copies.h"

namespace distkv::resp::answer {

namespace {

constexpr std::size_t kDelmatchExamples = 5;

struct Deletion {
    bool deletes = false;
    service::ScanFrom from = {};
    std::optional<Hlc> start = {};
    // The prefixes of child keyspaces that the pattern may match. Their keys are not deleted.
    std::vector<Bytes> spared_children = {};
};

Result<Deletion> deletion_in(wire::RespArguments words) {
    Deletion asked{.deletes = says(words[3], "DELETE")};
    if (words[1].empty()) {
        return refuse("ERR the pattern is empty; 'user:*' matches a prefix, and '*' every key");
    }
    const bool has_count = words.size() == 6 && says(words[4], "COUNT");
    const std::int64_t count = has_count ? integer_in(words[5]).value_or(0) : 100;
    if ((!asked.deletes && !says(words[3], "DRYRUN")) || (words.size() > 4 && !has_count) ||
        count < 1 || count > 1000) {
        return refuse("ERR use DELMATCH pattern cursor DRYRUN|DELETE [COUNT 1..1000]");
    }
    asked.from.keys_max = static_cast<std::size_t>(count);
    const std::size_t at = words[2].find('@');
    asked.from.cursor = TRY(commands::cursor_in(words[2].substr(0, at)));
    if (at != ByteView::npos) {
        asked.start = Hlc{TRY(commands::cursor_in(words[2].substr(at + 1)))};
    }
    if (words[2] != "0" && asked.deletes != asked.start.has_value()) {
        return refuse("ERR invalid cursor; DRYRUN and DELETE each begin with 0");
    }
    return asked;
}

// A deletion works in one keyspace: the child whose prefix the pattern spells out, or else the
// selected one.
Result<void> choose_keyspace(const Turn& turn, Deletion& asked, model::Context& context) {
    const Result<service::Journal> family =
        turn.service.cluster().topology().journal_of(context.keyspace);
    if (!family) {
        return family.error().code == Errc::kRetry ? std::unexpected(family.error())
                                                   : Result<void>();
    }
    const ByteView fixed = turn.words[1].substr(0, turn.words[1].find_first_of("*?[\\"));
    for (const auto& [name, prefix] : family->children) {
        if (fixed.starts_with(prefix)) {
            context.keyspace = TRY(turn.service.cluster().topology().find_keyspace(name)).id;
        } else if (prefix.starts_with(fixed) &&
                   turn.client.may_see(turn.command, turn.client.keyspace_name(), prefix)) {
            asked.spared_children.push_back(prefix);
        }
    }
    return {};
}

// Makes a call of one of the internal commands in commands/strings/conditional.cc.
model::Op step_of(ByteView row, ByteView key, Hlc start) {
    const std::string text = to_string(start);
    const ByteView words[] = {row, key, text};
    return commands::call_of(words, flag::kWrite, commands::kOneKey, wire::RespVersion::k2);
}

// Returns the sum of the answers, each of which is 0 or 1.
Task<Result<std::size_t>> run_steps(Turn& turn, model::Context context,
                                    std::vector<model::Op> ops) {
    std::size_t sum = 0;
    std::optional<Error> failed;
    const auto results = co_await turn.service.cluster().keys().run_each(context, ops);
    for (const Result<model::Done>& done : results) {
        const auto* const error = done ? std::get_if<Error>(&done->reply.answer) : &done.error();
        if (error == nullptr) {
            sum += std::get<model::MaybeBytes>(done->reply.answer) == ":1\r\n" ? 1 : 0;
            turn.client.seen = std::max(turn.client.seen, done->at);
        } else if (!failed || error->code == Errc::kUnknown) {
            failed = *error;
        }
    }
    const std::size_t deleted = context.passes_closed ? 0 : sum;  // begin_deletion() deletes none.
    turn.service.counters().keys_deleted += deleted;
    if (failed && deleted > 0) {
        co_return fail(Errc::kUnknown, "some keys were deleted; " + failed->detail);
    }
    co_return failed ? std::unexpected(*failed) : Result<std::size_t>(sum);
}

// Chooses the start of a deletion: only keys that were written up to that stamp are deleted.
//
// The start is the newest write of any partition, so it covers all acknowledged writes, whatever
// this node's clock says. A leader with a slow clock could still stamp a later write below it. So
// this function returns only when the clock of every leader has passed the start.
Task<Result<Hlc>> begin_deletion(Turn& turn, model::Context context) {
    constexpr Duration kPause = std::chrono::milliseconds(50);
    service::Cluster& cluster = turn.service.cluster();
    // This leaves out the child keyspaces. It is safe, since no key is read or written here.
    context.passes_closed = true;
    const Hlc start = CO_TRY(co_await cluster.scans().count_keys(context)).at;
    // The session is left out. It would raise the stamp of this one request, and so hide a slow
    // clock.
    context.seen = {};
    context.session = nullptr;
    while (start != Hlc{}) {
        std::vector<model::Op> ops;
        const auto partitions = CO_TRY(service::named_partitions(cluster, context.keyspace));
        for (const auto& each : partitions) {
            ops.push_back(step_of("delmatch.clock", each.name, start));
        }
        if (CO_TRY(co_await run_steps(turn, context, ops)) == ops.size()) {
            break;
        }
        if (context.budget.left(turn.service.world().mono_now()) < 2 * kPause) {
            co_return fail(Errc::kRetry, "a node's clock is behind the newest write");
        }
        co_await turn.service.world().sleep_for(kPause);
    }
    co_return start;
}

// A client can make up a cursor and skip the first page, so the audit log records every page. The
// start stamp shows which pages belong to one deletion.
void note_page_in_audit(Turn& turn, Hlc start) {
    turn.service.audit().note(
        {.user = turn.client.login.user().name,
         .peer = turn.client.peer,
         .what = "delmatch",
         .object = fmt::format("in {} up to {}: {}", turn.client.keyspace_name(), start.word,
                               turn.words[1].substr(0, 128)),
         .is_step = true});
}

// Whether a scan has left the keyspace itself, and has reached its children.
Result<bool> is_in_a_child(std::uint64_t cursor) {
    return (TRY(model::place_of_cursor(cursor)).word >> model::kChildShift & model::kChildrenMax) !=
           0;
}

}  // namespace

Task<Result<void>> delmatch(Turn& turn) {
    service::Cluster& cluster = turn.service.cluster();
    Deletion asked = CO_TRY(deletion_in(turn.words));
    const auto pattern = CO_TRY(base::Glob::parse(turn.words[1]));
    auto context = CO_TRY(context_of(turn));
    if (consistency::is_scratch(context.level)) {
        co_return consistency::needs_replicas("DELMATCH");
    }
    if (cluster.facts().feature_level < model::kFeatureLevel2) {
        co_return refuse("ERR DELMATCH needs feature level 2; upgrade all nodes first");
    }
    if (CO_TRY(is_in_a_child(asked.from.cursor))) {
        co_return refuse("ERR invalid cursor");
    }
    consistency::make_strong(context);
    CO_TRY(choose_keyspace(turn, asked, context));
    service::ScanPage page{};
    const bool begins = asked.deletes && !asked.start;
    // The first call only fixes the start. So a client whose reply is lost can repeat it safely.
    if (begins) {
        asked.start = CO_TRY(co_await begin_deletion(turn, context));
    } else {
        page = CO_TRY(co_await cluster.scans().scan(context, asked.from));
        turn.client.seen = std::max(turn.client.seen, page.at);
    }
    if (asked.deletes) {
        note_page_in_audit(turn, *asked.start);
    }
    std::erase_if(page.keys, [&](const service::ScannedKey& each) {
        const ByteView del[] = {"del", each.key};
        return !pattern.matches(each.key) ||
               !turn.client.may_see(turn.command, turn.client.keyspace_name(), each.key) ||
               turn.client.permit.check(command_table(), *command_table().row_for(del), del);
    });
    std::vector<Bytes> examples;
    std::vector<model::Op> ops;
    for (const service::ScannedKey& each : page.keys) {
        if (asked.deletes) {
            ops.push_back(step_of("delmatch.key", each.key, *asked.start));
        } else if (examples.size() < kDelmatchExamples) {
            examples.push_back(each.key);
        }
    }
    Result<std::size_t> deleted = 0U;
    if (!ops.empty()) {
        deleted = co_await run_steps(turn, context, ops);
    }
    if (!deleted) {
        say_failure(turn, deleted.error(), true);
        co_return Result<void>();
    }
    bool ends = !begins;
    if (ends && page.next != 0) {
        ends = CO_TRY(is_in_a_child(page.next));
    }
    const std::string start = asked.start ? "@" + std::to_string(asked.start->word) : "";
    say_map(turn.out, "cursor", ends ? "0" : std::to_string(page.next) + start, "matched",
            page.keys.size(), "deleted", *deleted, "examples", examples, "spared-children",
            asked.spared_children);
    co_return Result<void>();
}

}  // namespace distkv::resp::answer
