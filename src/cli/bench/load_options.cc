#include <ranges>

#include "cli/bench/load.h"
#include "cli/options.h"
#include "load/etcd_conversation.h"
#include "load/payload.h"

namespace distkv::cli {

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

}  // namespace distkv::cli
