#include "cli/bench/load.h"

#include <sys/resource.h>

#include "cli/bench/load_progress.h"
#include "cli/bench/load_report.h"
#include "cli/resp_link.h"
#include "cli/text/number_text.h"
#include "load/etcd_conversation.h"
#include "load/etcd_leader.h"
#include "load/resp_conversation.h"
#include "load/run.h"
#include "os/node.h"
#include "wire/resp.h"

namespace distkv::cli {

namespace {

// Bounds the bytes that all clients together have in flight; they are all in memory.
constexpr std::uint64_t kBytesUnderWayMax = std::uint64_t{1} << 30;

// This many etcd clients share a connection: docs/decisions/0016-load.md has the figures.
constexpr std::size_t kEtcdClientsAConnection = 100;

Duration processor_time() {
    rusage usage{};
    CHECK(::getrusage(RUSAGE_SELF, &usage) == 0);
    const auto span = [](const timeval& time) {
        return std::chrono::seconds(time.tv_sec) + std::chrono::microseconds(time.tv_usec);
    };
    return span(usage.ru_utime) + span(usage.ru_stime);
}

Result<void> validate_load(const BenchLoad& options) {
    const std::uint64_t under_way = options.clients * options.pipeline;
    if (options.size.max > kBytesUnderWayMax / under_way) {
        return fail(Errc::kInvalid,
                    "this many requests of this size do not fit into memory at once; use a --size "
                    "of up to " +
                        grouped(kBytesUnderWayMax / under_way) + ", or fewer --clients");
    }
    return {};
}

load::RunOptions run_options(const BenchLoad& options, const Login& login) {
    load::RunOptions run{.endpoints = options.endpoints,
                         .workload = {.recipe = options.recipe,
                                      .keys = options.keys,
                                      .size = options.size,
                                      .seed = options.seed},
                         .clients = options.clients,
                         .depth = options.pipeline,
                         .rate = static_cast<double>(options.rate),
                         .length = options.length,
                         .cluster = options.cluster,
                         .strict = options.strict,
                         .processor_time = processor_time};
    run.workload.recipe.distribution = options.distribution.value_or(options.recipe.distribution);
    if (options.server == BenchLoad::Server::kEtcd) {
        run.make_conversation = [] { return std::make_unique<load::EtcdConversation>(); };
        run.clients_a_connection = kEtcdClientsAConnection;
    } else {
        for (std::string& endpoint : run.endpoints) {
            endpoint = login.endpoint(endpoint);
        }
        if (login.password) {
            const ByteView words[] = {"AUTH", login.user, *login.password};
            wire::append_resp_request(run.login, words);
        }
        run.make_conversation = [any = options.any_replica, auth = run.login] {
            return std::make_unique<load::RespConversation>(any, auth);
        };
    }
    return run;
}

// The same clients write every key, in order.
load::RunOptions loading_options(load::RunOptions run) {
    run.workload.recipe = load::parse_recipe("insert=100").value();
    run.workload.operations_max = std::exchange(run.workload.keys, 0);
    run.length.reset();
    run.rate = 0;
    return run;
}

Task<Result<load::Outcome>> run_shown(World& world, load::RunOptions run, std::string what,
                                      const Output& output) {
    LoadProgress progress(output, std::move(what));
    run.watch = [&progress](const load::Tally& tally, Duration since) {
        progress.show(tally, since);
    };
    co_return co_await load::run(world, std::move(run));
}

Task<Result<LoadReport>> measure(World& world, const BenchLoad& options, Login& login,
                                 const Output& output) {
    if (login.password || login.tls) {
        // A wrong login is explained once, and is not tried by every client.
        CO_TRY(co_await RespLink::open(world, options.endpoints.front(), login, output));
    }
    load::RunOptions run = run_options(options, login);
    if (options.server == BenchLoad::Server::kEtcd) {
        run.endpoints = {CO_TRY(co_await load::find_etcd_leader(world, options.endpoints))};
    }
    LoadReport report{.options = options, .loaded = {}, .outcome = {}};
    if (options.load) {
        report.loaded = CO_TRY(co_await run_shown(world, loading_options(run), "loading", output));
        if (world.stopping()) {
            co_return fail(Errc::kRetry, "stopped before all keys were loaded");
        }
        if (report.loaded->done < options.keys) {
            const load::Tally& tally = report.loaded->tally;
            co_return fail(Errc::kRetry, "only " + grouped(report.loaded->done) + " of " +
                                             grouped(options.keys) + " keys could be loaded; " +
                                             (tally.first_error().empty() ? report.loaded->trouble
                                                                          : tally.first_error()));
        }
    }
    report.outcome = CO_TRY(co_await run_shown(world, std::move(run), "measuring", output));
    co_return report;
}

}  // namespace

Result<Exit> run_bench_load(const BenchLoad& options, const Output& output) {
    TRY(validate_load(options));
    const bool is_etcd = options.server == BenchLoad::Server::kEtcd;
    Login login = is_etcd ? Login{} : TRY(settle_login(options.url, options.login, output));
    // A user at a terminal may end it early, and still sees the results so far.
    const auto node = TRY(calling_node(login, output.err_terminal));
    Result<LoadReport> report = fail(Errc::kRetry, "stopped before it began");
    node->start([&](World& world) -> Task<void> {
        report = co_await measure(world, options, login, output);
    });
    node->join();
    if (!report) {
        return complain(output, Exit::kRefused, report.error().detail);
    }
    print_load(*report, output);
    const load::Tally& tally = report->outcome.tally;
    const bool failed = options.strict && tally.errors() + tally.unknown() > 0;
    return failed || report->outcome.done == 0 ? Exit::kRefused : Exit::kFine;
}

}  // namespace distkv::cli
