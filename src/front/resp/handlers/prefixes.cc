// Commands that stand before another one, and change how it is answered:
//
//     ASOF moment command ...   what only reads, as it would have been answered then
//     EXPLAIN command ...       does it, and tells how, instead of the answer
//     WITH level command ...    what it reads is as recent as that (consistency.h)
#include "base/format.h"
#include "consistency/need.h"
#include "model/session_token.h"
#include "resp/answer.h"
#include "resp/error_text.h"
#include "resp/handlers/handlers.h"
#include "resp/rights.h"
#include "resp/words.h"
#include "time/moment_text.h"

namespace distkv::resp::answer {

using base::Result;

namespace {

// The command behind a prefix.
struct Inner {
    Turn turn;
    Plan plan;
};

Result<Inner> plan_inner(Turn& outer, wire::RespArguments words, bool only_reads) {
    const Command& command = *TRY(admit(outer.service, outer.client, words));
    if (!is_planned(command) || (only_reads && (command.flags & flag::kReadonly) == 0)) {
        return refuse(fmt::format("ERR {} needs a command that {}, not '{}'",
                                  commands::upper_case(outer.command.name),
                                  only_reads ? "reads keys, such as GET, MGET or TTL"
                                             : "works on keys, such as GET or SET",
                                  command.name));
    }
    Inner inner{.turn = {outer.service, outer.client, command, words, outer.out}};
    TRY(make_plan(inner.turn, inner.plan));
    outer.inner = &command;
    return inner;
}

void say(const model::Certificate& certificate, Turn& turn) {
    if (certificate.node == base::NodeId{}) {
        turn.out.null();  // The command failed.
        return;
    }
    service::Cluster& cluster = turn.service.cluster();
    const auto pair = [&turn](base::ByteView name, base::ByteView value) {
        turn.out.bulk(name);
        turn.out.bulk(value);
    };
    const auto millis = [&turn](base::ByteView name, std::optional<std::uint64_t> micros) {
        turn.out.bulk(name);
        if (micros) {
            turn.out.integer(static_cast<std::int64_t>(*micros + 999) / 1000);
        } else {
            turn.out.null();
        }
    };
    turn.out.map((certificate.write_level ? 12 : 10) + (certificate.vector.empty() ? 0 : 1));
    pair("level", name_of(certificate.level));
    millis("age_ms", certificate.age_us);
    pair("region", cluster.region_of(certificate.node));
    pair("node", to_string(certificate.node));
    pair("time", to_string(certificate.at));
    millis("epsilon_ms", certificate.epsilon_us);
    pair("session", access::to_token(cluster.signer(), turn.client.token()));
    const auto [n, r, w] = certificate.quorums;
    for (const auto& [name, count] : {std::pair("n", n), {"r", r}, {"w", w}}) {
        turn.out.bulk(name);
        turn.out.integer(static_cast<std::int64_t>(count));
    }
    if (certificate.write_level) {
        turn.out.bulk("regions");
        turn.out.array(certificate.regions.size());
        for (const std::string& region : certificate.regions) {
            turn.out.bulk(region);
        }
        pair("write_level", service::word_for(*certificate.write_level));
    }
    if (!certificate.vector.empty()) {
        pair("vector", certificate.vector.text());
    }
}

}  // namespace

// WITH [level] [ONLAG word] [ONPARTITION cp | ap] [WRITE level] [CERTIFICATE] command ...
Task<void> with(Turn& turn) {
    auto words = turn.words.subspan(1);
    Result<service::Consistency> wanted = service::Consistency{};
    if (!says(words[0], "CERTIFICATE")) {
        wanted = service::take_consistency(words);
    }
    auto context = wanted ? context_of(turn) : std::unexpected(wanted.error());
    if (!context) {
        turn.out.error(error_text(context.error(), false));
        co_return;
    }
    wanted->apply(*context);
    const bool certified = !words.empty() && says(words[0], "CERTIFICATE");
    words = words.subspan(certified ? 1 : 0);
    if (words.empty()) {
        turn.out.error("ERR WITH needs a command, for example: WITH strong GET greeting");
        co_return;
    }
    auto inner = plan_inner(turn, words, false);
    if (!inner) {
        turn.out.error(inner.error().detail);
        co_return;
    }
    const bool writes = inner->plan.writes();
    if (const auto fits = writes ? service::check_for_write(*wanted) : Result<void>(); !fits) {
        turn.out.error(error_text(fits.error(), false));
        co_return;
    }
    if (turn.client.tracked && (writes || turn.client.tracked->caches())) {
        if (!writes && consistency::is_scratch(context->level)) {
            turn.out.error(consistency::needs_replicas("tracking").error().detail);
            co_return;
        }
        turn.service.tracking().note_reads(turn.client, inner->plan.ops);
        turn.service.tracking().adjust(turn.client, inner->plan.ops, *context);
    }
    model::Certificate certificate;
    if (certified) {
        context->certificate = &certificate;
        turn.out.array(2);
    }
    co_await answer_plan(inner->turn, inner->plan, *std::move(context));
    if (certified) {
        say(certificate, turn);
    }
}

Task<void> asof(Turn& turn) {
    const auto moment = time::parse_past(turn.words[1], turn.service.world().wall_now());
    if (!moment) {
        turn.out.error("ERR " + moment.error().detail);
        co_return;
    }
    auto inner = plan_inner(turn, turn.words.subspan(2), true);
    if (!inner) {
        turn.out.error(inner.error().detail);
        co_return;
    }
    auto context = context_of(turn);
    if (!context) {
        turn.out.error(error_text(context.error(), false));
        co_return;
    }
    context->as_of = *moment;
    co_await answer_plan(inner->turn, inner->plan, *std::move(context));
}

// EXPLAIN [WITH level ...] command ...
Task<void> explain(Turn& turn) {
    service::Recording recording{.began = turn.service.world().pass_began(),
                                 .is_asked_for = true,
                                 .cache = turn.client.tracked ? service::ClientCache::kTracked
                                                              : service::ClientCache::kNone};
    auto words = turn.words.subspan(1);
    Result<service::Consistency> wanted = service::Consistency{};
    if (words.size() > 1 && says(words[0], "WITH")) {
        words = words.subspan(1);
        wanted = service::take_consistency(words);
    }
    auto context = wanted ? context_of(turn) : std::unexpected(wanted.error());
    if (!context) {
        turn.out.error(error_text(context.error(), false));
        co_return;
    }
    auto inner = words.empty() ? refuse("ERR EXPLAIN needs a command, for example: EXPLAIN GET a")
                               : plan_inner(turn, words, false);
    if (!inner) {
        turn.out.error(inner.error().detail);
        co_return;
    }
    if (const auto fits = inner->plan.writes() ? service::check_for_write(*wanted) : Result<void>();
        !fits) {
        turn.out.error(error_text(fits.error(), false));
        co_return;
    }
    wanted->apply(*context);
    context->explanation = &recording.how;
    base::Bytes answer;
    wire::RespWriter unsaid(answer, turn.client.version);
    Turn quiet{turn.service, turn.client, inner->turn.command, words, unsaid};
    co_await answer_plan(quiet, inner->plan, *std::move(context));
    recording.how.subject.command = commands::upper_case(quiet.command.name);
    if (unsaid.errors() > 0) {
        recording.error = answer.substr(1, answer.find('\r') - 1);
    }
    const service::Told told = turn.service.explain(std::move(recording));
    turn.out.array(told.lines.size());
    for (const std::string& line : told.lines) {
        turn.out.bulk(line);
    }
}

}  // namespace distkv::resp::answer
