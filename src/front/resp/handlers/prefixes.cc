// Commands that stand before another one, and change how it is answered:
//
//     ASOF moment command ...   what only reads, as it would have been answered then
//     EXPLAIN command ...       does it, and tells how, instead of the answer
//     WITH level command ...    what it reads is as recent as that (consistency.h)
#include "model/session_token.h"
#include "resp/answer.h"
#include "resp/command_table.h"
#include "resp/error_text.h"
#include "resp/handlers/handlers.h"
#include "resp/words.h"
#include "time/moment_text.h"

namespace distkv::resp::answer {

using base::Result;

namespace {

// Returns the plan of the inner command; nullopt if it has replied with an error.
std::optional<Plan> inner_plan(Turn& inner, bool only_reads) {
    const auto command = command_for(inner.words);
    if (!command) {
        inner.out.error(command.error().detail);
        return std::nullopt;
    }
    if (!is_planned(**command) || (only_reads && ((*command)->flags & flag::kReadonly) == 0)) {
        inner.out.error(std::string("ERR here goes a command that ") +
                        (only_reads ? "reads keys, such as GET, MGET or TTL"
                                    : "works on keys, such as GET or SET") +
                        ", not '" + std::string((*command)->name) + "'");
        return std::nullopt;
    }
    Plan plan;
    if (const auto made = make_plan(inner, **command, plan); !made) {
        inner.out.error(made.error().detail);
        return std::nullopt;
    }
    return plan;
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
    turn.out.map(certificate.write_level ? 7 : 6);
    pair("level", name_of(certificate.level));
    turn.out.bulk("age_ms");
    if (certificate.age_us) {
        turn.out.integer(static_cast<std::int64_t>(*certificate.age_us + 999) / 1000);
    } else {
        turn.out.null();
    }
    pair("region", cluster.region_of(certificate.node));
    pair("node", to_string(certificate.node));
    pair("time", to_string(certificate.at));
    pair("session", model::to_token(cluster.id(), turn.client.token()));
    if (certificate.write_level) {
        pair("write_level", service::word_for(*certificate.write_level));
    }
}

}  // namespace

// WITH [level] [ONLAG word] [WRITE level] [CERTIFICATE] command ...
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
        turn.out.error("ERR WITH stands before a command, like: WITH strong GET greeting");
        co_return;
    }
    Turn inner{turn.service, turn.client, words, turn.out};
    auto plan = inner_plan(inner, false);
    if (!plan) {
        co_return;
    }
    if (turn.client.tracked) {
        turn.service.tracking().note_reads(turn.client, plan->ops);
        turn.service.tracking().adjust(turn.client, plan->ops, *context);
    }
    model::Certificate certificate;
    if (certified) {
        context->certificate = &certificate;
        turn.out.array(2);
    }
    if (!answer_at_once(inner, *plan, *context)) {
        co_await answer_after_waiting(inner, *plan, *context);
    }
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
    Turn inner{turn.service, turn.client, turn.words.subspan(2), turn.out};
    auto plan = inner_plan(inner, true);
    if (!plan) {
        co_return;
    }
    auto context = context_of(turn);
    if (!context) {
        turn.out.error(error_text(context.error(), false));
        co_return;
    }
    context->as_of = *moment;
    co_await answer_after_waiting(inner, *plan, *std::move(context));
}

Task<void> explain(Turn& turn) {
    base::Bytes answer;
    wire::RespWriter unsaid(answer, turn.client.version);
    Turn inner{turn.service, turn.client, turn.words.subspan(1), turn.out};
    auto plan = inner_plan(inner, false);
    if (!plan) {
        co_return;
    }
    auto context = context_of(turn);
    if (!context) {
        turn.out.error(error_text(context.error(), false));
        co_return;
    }
    model::Explanation how;
    context->explanation = &how;
    Turn quiet{turn.service, turn.client, inner.words, unsaid};
    co_await answer_after_waiting(quiet, *plan, *std::move(context));
    const bool failed = unsaid.errors() > 0;
    turn.out.array(how.steps().size() + (failed ? 1 : 0));
    for (const model::Explanation::Step& step : how.steps()) {
        turn.out.bulk(to_string(step));
    }
    if (failed) {
        turn.out.bulk("answer: " + answer.substr(1, answer.find('\r') - 1));
    }
}

}  // namespace distkv::resp::answer
