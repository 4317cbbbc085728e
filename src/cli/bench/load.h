// `distkv bench kv` and `distkv bench etcd`: the same load on either kind of server.
#pragma once

#include "cli/login.h"
#include "cli/options.h"
#include "cli/output.h"
#include "load/recipe.h"
#include "load/run.h"
#include "load/tally.h"
#include "load/workload.h"
#include "time/instant.h"

namespace distkv::cli {

struct BenchLoad {
    enum class Server : std::uint8_t { kRedis, kEtcd };
    Server server = Server::kRedis;
    std::vector<std::string> endpoints;  // "host:port"
    ServerUrl url = {};                  // The first. Its scheme and login hold for all.
    LoginOptions login = {};
    std::string workload;  // As it was written.
    load::Recipe recipe;
    std::optional<load::Distribution> distribution;  // nullopt: that of the recipe.
    std::uint64_t keys = 100'000;
    load::ValueSize size;
    std::uint64_t clients = 50;
    std::uint64_t pipeline = 1;
    std::uint64_t rate = 0;  // Operations a second; 0: as fast as it goes.
    Duration length = std::chrono::seconds(10);
    std::uint64_t seed = 1;
    bool load = false;  // Every key is written before the clock starts.
    bool cluster = false;
    bool any_replica = false;
    bool strict = false;
};

// The defaults of each verb, and its options.
BenchLoad default_load(BenchLoad::Server server);
void add_load_options(Verb verb, BenchLoad& into);

Result<Exit> run_bench_load(const BenchLoad& options, const Output& output);

// The result of a load: a table for people, a line of JSON for machines.

struct LoadReport {
    BenchLoad options;
    std::optional<load::Outcome> loaded;  // The loading phase, if there was one.
    load::Outcome outcome;
};

void print_load(const LoadReport& report, const Output& output);

}  // namespace distkv::cli
