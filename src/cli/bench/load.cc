#include "cli/bench/load.h"

#include <sys/resource.h>

#include "cli/resp_link.h"
#include "cli/text/format.h"
#include "load/etcd_conversation.h"
#include "load/etcd_leader.h"
#include "load/payload.h"
#include "load/resp_conversation.h"
#include "os/node.h"
#include "wire/json.h"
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
                    "of up to {}, or fewer --clients",
                    grouped(kBytesUnderWayMax / under_way));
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

// Returns the options of the phase before the measurement, in which the same clients write every
// key once, in order.
load::RunOptions loading_options(load::RunOptions run) {
    run.workload.recipe = load::parse_recipe("insert=100").value();
    run.workload.operations_max = std::exchange(run.workload.keys, 0);
    run.length.reset();
    run.rate = 0;
    return run;
}

// Shows the current figures of a load on a terminal, in one line that is redrawn each second.
class LoadProgress {
public:
    LoadProgress(const Output& output, std::string what)
        : output_(output), what_(std::move(what)) {}
    ~LoadProgress() { output_.err << (output_.err_terminal ? "\r\x1b[K" : "") << std::flush; }
    LoadProgress(const LoadProgress&) = delete;
    LoadProgress& operator=(const LoadProgress&) = delete;

    // Call it once a second, with the totals since the beginning.
    void show(const load::Tally& tally, Duration since_begin) {
        if (!output_.err_terminal) {
            return;
        }
        load::Latencies all;
        for (std::size_t i = 0; i < load::kActions; ++i) {
            all.add(tally.of(static_cast<load::Action>(i)).latencies);
        }
        load::Latencies latest = all;
        latest.subtract(latencies_);
        const double seconds = time::to_seconds(since_begin - looked_);
        const double rate = static_cast<double>(tally.done() - done_) / seconds;
        const std::uint64_t failed = tally.errors() + tally.unknown();
        output_.err << "\r\x1b[K" << what_ << ", " << short_text(since_begin) << ": "
                    << grouped(static_cast<std::uint64_t>(rate)) << " a second, p99 "
                    << short_text(latest.at_share(0.99))
                    << (failed > 0 ? ", " + grouped(failed) + " failed" : "") << std::flush;
        latencies_ = std::move(all);
        done_ = tally.done();
        looked_ = since_begin;
    }

private:
    const Output& output_;
    std::string what_;
    load::Latencies latencies_;  // Up to the last call of show().
    std::uint64_t done_ = 0;
    Duration looked_{};
};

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
            co_return fail(
                Errc::kRetry, "only {} of {} keys could be loaded; {}",
                grouped(report.loaded->done), grouped(options.keys),
                tally.first_error().empty() ? report.loaded->trouble : tally.first_error());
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

namespace {

constexpr std::uint64_t kClientsMax = 10'000;
constexpr std::uint64_t kPipelineMax = 10'000;
constexpr std::uint64_t kRateMax = 100'000'000;
constexpr std::uint64_t kValueBytesMax = std::uint64_t{16} << 20;

// "100", or "10-1000".
Result<load::ValueSize> parse_size(const std::string& text, std::uint64_t bytes_max) {
    const std::size_t dash = std::min(text.find('-'), text.size());
    const WholeRange range{.min = 1, .max = bytes_max};
    const std::uint64_t min = TRY(parse_whole(text.substr(0, dash), range));
    const std::uint64_t max =
        dash == text.size() ? min : TRY(parse_whole(text.substr(dash + 1), range));
    if (max < min) {
        return fail(Errc::kInvalid, "{} begins above its end; use {}-{}", in_quotes(text), max,
                    min);
    }
    return load::ValueSize{.min = min, .max = max};
}

// "URL,URL"
Result<void> take_servers(const std::string& text, BenchLoad& into) {
    std::string addresses;
    for (const auto part : std::views::split(text, ',')) {
        const ServerUrl url = TRY(parse_server_url(std::string_view(part.begin(), part.end())));
        if (addresses.empty()) {
            into.url = url;
        }
        if (url.is_http() || !url.keyspace.empty() || url.scheme != into.url.scheme) {
            return fail(Errc::kInvalid,
                        "these URLs do not fit; use redis:// for all or rediss:// for all, without "
                        "a keyspace");
        }
        addresses += (addresses.empty() ? "" : ",") + url.address;
    }
    into.endpoints = TRY(parse_endpoints(addresses));
    return {};
}

void add_workload(Verb verb, BenchLoad& into) {
    verb.taken({"--workload", "NAME"},
               "a, b, c, d, f, get, set, or shares like read=80,update=20 (default " +
                   into.workload + ")",
               [&into](const std::string& text) -> Result<void> {
                   into.recipe = TRY(load::parse_recipe(text));
                   into.workload = text;
                   return {};
               })
        .parsed({"--distribution", "NAME"}, into.distribution,
                "Which keys: uniform, zipfian, latest, sequential (default: the workload's own)",
                load::parse_distribution)
        .option({"--keys", "N"}, into.keys, "Keys (default 100000)", {1, load::kKeysMax});
    const std::uint64_t bytes_max =
        into.server == BenchLoad::Server::kEtcd ? load::kEtcdValueBytesMax : kValueBytesMax;
    verb.parsed({"--size", "N"}, into.size,
                "Bytes of a value, or a range like 10-1000 (default 100)",
                [bytes_max](const std::string& text) { return parse_size(text, bytes_max); })
        .flag("--load", into.load, "First write every key once")
        .option({"--seed", "N"}, into.seed,
                "Selects the keys, the values and their order (default 1)");
}

}  // namespace

BenchLoad default_load(BenchLoad::Server server) {
    const bool is_etcd = server == BenchLoad::Server::kEtcd;
    BenchLoad load{.server = server,
                   .endpoints = {is_etcd ? "127.0.0.1:2379" : "127.0.0.1:6379"},
                   .workload = is_etcd ? "put" : "a"};
    load.recipe = load::parse_recipe(load.workload).value();
    return load;
}

void add_load_options(Verb verb, BenchLoad& into) {
    if (into.server == BenchLoad::Server::kRedis) {
        verb.taken({"--endpoints", "URL,..."},
                   "The servers: HOST:PORT, redis:// or rediss:// (default " +
                       into.endpoints.front() + ")",
                   [&into](const std::string& text) { return take_servers(text, into); });
        add_login_options(verb, into.login);
    } else {
        verb.parsed({"--endpoints", "HOST:PORT,..."}, into.endpoints,
                    "The servers (default " + into.endpoints.front() + ")", parse_endpoints);
    }
    add_workload(verb, into);
    verb.option({"--clients", "N"}, into.clients, "Clients (default 50)", {1, kClientsMax});
    if (into.server == BenchLoad::Server::kRedis) {
        verb.option({"--pipeline", "N"}, into.pipeline,
                    "Requests that a client sends before it waits for answers (default 1)",
                    {1, kPipelineMax})
            .flag("--cluster", into.cluster,
                  "Ask the leader of each key, as CLUSTER SLOTS and MOVED name it")
            .flag("--any-replica", into.any_replica,
                  "Let any replica answer reads, perhaps stale (READONLY)");
    }
    verb.option({"--rate", "N"}, into.rate,
                "Operations a second, whether or not the servers keep up (default: each "
                "client asks again when it is answered)",
                {1, kRateMax})
        .option({"--for", "TIME"}, into.length, "How long to measure (default 10s)",
                {std::chrono::seconds(1), std::chrono::hours(24)})
        .flag("--strict", into.strict, "End at the first error, with exit code 1")
        .json();
}

using wire::Json;
namespace {

using load::Outcome;
using load::Tally;

// Above this share of a core, the single-threaded client may be the bottleneck.
constexpr double kBusyShare = 0.9;

constexpr std::pair<const char*, double> kShares[] = {
    {"p50", 0.5}, {"p95", 0.95}, {"p99", 0.99}, {"p99.9", 0.999}};

double rate_of(const Outcome& outcome) {
    return static_cast<double>(outcome.done) / time::to_seconds(outcome.took);
}

double busy_share(const Outcome& outcome) {
    return time::to_seconds(outcome.processor_time) / time::to_seconds(outcome.took);
}

// Failed operations count too: they cost the client as well.
double client_us(const Outcome& outcome) {
    const std::uint64_t answered = outcome.done + outcome.tally.errors();
    return 1e6 * time::to_seconds(outcome.processor_time) /
           static_cast<double>(std::max<std::uint64_t>(1, answered));
}

std::string_view distribution_of(const BenchLoad& options) {
    return load::kDistributionNames[static_cast<std::size_t>(
        options.distribution.value_or(options.recipe.distribution))];
}

struct Row {
    std::string_view name;
    double per_second;
    Tally::Kind kind;
};

// One for each action that was part of it, and one for all when there are several.
std::vector<Row> rows_of(const BenchLoad& options, const Outcome& outcome) {
    const Tally& tally = outcome.tally;
    const double all_done = static_cast<double>(std::max<std::uint64_t>(1, tally.done()));
    std::vector<Row> rows;
    Row all{.name = "all", .per_second = rate_of(outcome), .kind = {}};
    for (std::size_t i = 0; i < load::kActions; ++i) {
        if (options.recipe.percent[i] > 0) {
            const Tally::Kind& kind = tally.of(static_cast<load::Action>(i));
            const double share = static_cast<double>(kind.done) / all_done;
            rows.push_back({load::kActionNames[i], share * all.per_second, kind});
            all.kind.done += kind.done;
            all.kind.latencies.add(kind.latencies);
            all.kind.worst = std::max(all.kind.worst, kind.worst);
        }
    }
    if (rows.size() > 1) {
        rows.push_back(std::move(all));
    }
    return rows;
}

void print_rows(const std::vector<Row>& rows, const Output& output) {
    std::vector<Column> columns = {"operation", right("a second")};
    for (const auto& [name, share] : kShares) {
        columns.push_back(right(name));
    }
    columns.push_back(right("worst"));
    Table table(std::move(columns));
    for (const Row& row : rows) {
        std::vector<Cell> cells = {std::string(row.name),
                                   grouped(static_cast<std::uint64_t>(row.per_second))};
        for (const auto& [name, share] : kShares) {
            cells.emplace_back(short_text(row.kind.latencies.at_share(share)));
        }
        cells.emplace_back(short_text(row.kind.worst));
        table.row(std::move(cells));
    }
    table.print(output);
}

// What did not go as it should, a line each.
void print_troubles(const LoadReport& report, const Output& output) {
    const Tally& tally = report.outcome.tally;
    const auto line = [&output](const std::string& text, Tone tone) {
        output.out << output.paint(text, tone) << '\n';
    };
    for (const auto& [word, count] : tally.errors_by_word()) {
        line(counted(count, "error") + ": " + printable(word), Tone::kBad);
    }
    if (tally.errors() > 0) {
        line("the first one: " + printable(tally.first_error()), Tone::kPlain);
    }
    if (tally.unknown() > 0) {
        line(grouped(tally.unknown()) + " without an answer: whether they took effect is unknown",
             Tone::kBad);
    }
    if (tally.unsent() > 0) {
        line(grouped(tally.unsent()) + " were due and never sent: the rate was too high",
             Tone::kBad);
    }
    if (!report.outcome.trouble.empty()) {
        line("the last connection that failed: " + printable(report.outcome.trouble), Tone::kPlain);
    }
    if (tally.nothing() > 0) {
        line(grouped(tally.nothing()) + " reads found no such key" +
                 (report.options.load ? "" : "; --load writes all of them first"),
             Tone::kWarn);
    }
    if (busy_share(report.outcome) > kBusyShare) {
        line("the client was busy all the time: the servers may be able to do more", Tone::kWarn);
    }
}

Json row_json(const Row& row) {
    Json::Object object{{"done", row.kind.done}, {"per_second", row.per_second}};
    for (const auto& [name, share] : kShares) {
        object.emplace_back(std::string(name) + "_ms",
                            time::to_millis(row.kind.latencies.at_share(share)));
    }
    object.emplace_back("worst_ms", time::to_millis(row.kind.worst));
    return object;
}

void print_load_json(const LoadReport& report, const Output& output) {
    const BenchLoad& options = report.options;
    const Outcome& outcome = report.outcome;
    const Tally& tally = outcome.tally;
    Json::Array endpoints(options.endpoints.begin(), options.endpoints.end());
    Json::Object operations;
    for (const Row& row : rows_of(options, outcome)) {
        operations.emplace_back(std::string(row.name), row_json(row));
    }
    const Json::Object errors(tally.errors_by_word().begin(), tally.errors_by_word().end());
    Json::Object object{{"server", options.server == BenchLoad::Server::kEtcd ? "etcd" : "redis"},
                        {"endpoints", std::move(endpoints)},
                        {"workload", options.workload},
                        {"distribution", distribution_of(options)},
                        {"keys", options.keys},
                        {"size", Json::Array{options.size.min, options.size.max}},
                        {"clients", options.clients},
                        {"pipeline", options.pipeline},
                        {"rate", options.rate},
                        {"seconds", time::to_seconds(outcome.took)},
                        {"per_second", rate_of(outcome)},
                        {"operations", std::move(operations)},
                        {"errors", errors},
                        {"unknown", tally.unknown()},
                        {"unsent", tally.unsent()},
                        {"not_found", tally.nothing()},
                        {"client_us", client_us(outcome)},
                        {"client_busy", busy_share(outcome)}};
    if (report.loaded) {
        object.emplace_back("loaded_per_second", rate_of(*report.loaded));
    }
    output.out << Json(std::move(object)).line() << std::endl;
}

}  // namespace

void print_load(const LoadReport& report, const Output& output) {
    if (output.json) {
        print_load_json(report, output);
        return;
    }
    const BenchLoad& options = report.options;
    const Outcome& outcome = report.outcome;
    output.out << output.paint("workload " + options.workload, Tone::kBold) << ": "
               << grouped(options.keys) << " keys, " << distribution_of(options) << "; "
               << counted(options.clients, "client");
    if (options.pipeline > 1) {
        output.out << ", pipelines of " << grouped(options.pipeline);
    }
    output.out << "; " << short_text(outcome.took) << "\n\n";
    if (report.loaded) {
        output.out << "loaded " << grouped(report.loaded->done) << " keys, "
                   << grouped(static_cast<std::uint64_t>(rate_of(*report.loaded)))
                   << " a second\n\n";
    }
    print_rows(rows_of(options, outcome), output);
    output.out << "\nthe client took " << fixed_decimals(client_us(outcome), 1)
               << "us of CPU an operation, " << fixed_decimals(100 * busy_share(outcome), 0)
               << " % of a core\n";
    print_troubles(report, output);
    output.out << std::flush;
}

}  // namespace distkv::cli
