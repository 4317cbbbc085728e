#include "cli/bench/check_kv.h"

#include "cli/text/format.h"
#include "cli/text/progress.h"
#include "os/node.h"
#include "wire/json.h"
#include "workloads/support/kv_users.h"
#include "world/scope.h"

namespace distkv::cli {

using workloads::KvHistory;
using workloads::KvUsers;

namespace {

constexpr Duration kBeat = 200ms;
constexpr Duration kLastAnswers = 7s;  // No client waits longer for an answer.

struct Session {
    std::unique_ptr<KvUsers> users;
    bool is_quiet = false;
    std::uint64_t acknowledged = 0;
};

Task<void> use(World& world, const CheckKv& options, Session& session, const Output& output) {
    const MonoTime begin = world.mono_now();
    session.users = std::make_unique<KvUsers>(
        KvUsers::Options{.endpoints = options.endpoints,
                         .prefix = "check-" + std::to_string(world.rng().next()) + ":",
                         .now = [&world, begin] { return (world.mono_now() - begin).count(); },
                         .is_quiet = [&session] { return session.is_quiet; },
                         .answered = [&session] { ++session.acknowledged; }});
    world::Scope clients(world.scheduler());
    for (std::uint64_t i = 1; i <= options.clients; ++i) {
        clients.spawn("client", session.users->be_client(world, i));
    }
    const auto total = static_cast<std::uint64_t>(time::to_millis(options.length));
    Progress progress(output, "milliseconds", total);
    while (!world.stopping() && world.mono_now() - begin < options.length) {
        co_await world.sleep_for(kBeat);
        const Duration since = world.mono_now() - begin;
        progress.show(std::min(total, static_cast<std::uint64_t>(time::to_millis(since))), since);
    }
    session.is_quiet = true;
    const MonoTime due = world.mono_now() + kLastAnswers;
    while (session.users->busy() > 0 && world.mono_now() < due) {
        co_await world.sleep_for(kBeat / 10);
    }
    clients.cancel();
    co_await session.users->clean_up(world);
}

void print_verdict_json(const Session& session, const KvHistory::Verdict& verdict,
                        const Output& output) {
    using wire::Json;
    const sim::Operations& operations = session.users->operations();
    output.print_json(Json::Object{
        {"acknowledged", session.acknowledged},
        {"refused", operations.definite - session.acknowledged},
        {"unknown", operations.unknown},
        {"judged", verdict.checked},
        {"undecided", verdict.undecided},
        {"violations", Json::Array(verdict.violations.begin(), verdict.violations.end())}});
}

void print_text(const Session& session, const KvHistory::Verdict& verdict, const Output& output) {
    const sim::Operations& operations = session.users->operations();
    output.out << "operations  " << grouped(session.acknowledged) << " acknowledged, "
               << grouped(operations.definite - session.acknowledged) << " refused, "
               << grouped(operations.unknown) << " with unknown outcome\n"
               << "checked     " << grouped(verdict.checked) << ", and "
               << counted(verdict.undecided, "key") << " too complex to check\n";
    for (const std::string& violation : verdict.violations) {
        output.out << "  " << violation << '\n';
    }
    const bool fine = verdict.violations.empty();
    output.out << "verdict     "
               << output.paint(
                      fine ? "no violation" : counted(verdict.violations.size(), "violation"),
                      fine ? Tone::kGood : Tone::kBad)
               << '\n';
}

}  // namespace

Exit run_check_kv(const CheckKv& options, const Output& output) {
    auto node = os::Node::make(
        {.node = {1}, .stop_on_signals = output.err_terminal, .log_level = base::LogLevel::kOff});
    if (!node) {
        return complain(output, Exit::kRefused, node.error().detail);
    }
    Session session;
    (*node)->start([&](World& world) { return use(world, options, session, output); });
    (*node)->join();
    if (session.acknowledged == 0) {
        return complain(output, Exit::kRefused,
                        "no node answered at " + options.endpoints.front() + "; check --endpoints");
    }
    const auto verdict = session.users->history().check(options.skew.count());
    if (output.json) {
        print_verdict_json(session, verdict, output);
    } else {
        print_text(session, verdict, output);
    }
    return verdict.violations.empty() ? Exit::kFine : Exit::kRefused;
}

}  // namespace distkv::cli
