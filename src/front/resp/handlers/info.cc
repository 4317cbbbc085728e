// INFO. A figure that is not known is left out. The size of the keys and what was evicted are those
// of the selected keyspace in the whole cluster; the rest is about this node.

#include "resp/answer.h"
#include "resp/command_table.h"
#include "resp/handlers/handlers.h"
#include "resp/service.h"
#include "resp/session.h"

namespace distkv::resp {

// What the reactors of a node have counted about their RESP clients, since CONFIG RESETSTAT.
struct Totals {
    struct Calls {
        std::uint64_t count = 0;
        std::uint64_t rejected = 0;
        std::uint64_t failed = 0;
        Duration took{};
        std::optional<metrics::Histogram> latencies;
    };

    std::map<ByteView, std::uint64_t> fields;  // By their names in INFO; kbps in bytes.
    std::map<std::size_t, Calls> calls;        // By their indexes in all_commands().
    std::map<std::string, std::uint64_t> errors;
};

namespace {

Totals totals_of_reactor(RespService& service) {
    using service::Counters;
    const Statistics& statistics = service.statistics();
    const auto since_reset = [&](std::uint64_t Counters::* what) {
        return service.counters().*what - statistics.at_reset.*what;
    };
    const MonoTime now = service.world().pass_began();
    service.statistics().traffic.sample(now, service.counters().commands);
    const Traffic::Sample& before = statistics.traffic.older;
    const auto per_second = [&](std::uint64_t count) {
        return count * 1000 / std::max<std::uint64_t>(1, time::to_micros(now - before.at) / 1000);
    };
    const Traffic::Sample& since = statistics.traffic.newer;
    const Tracking::Sizes tracking = service.tracking().sizes();
    Totals own{
        .fields = {{"connected_clients", service.counters().connections_open},
                   {"total_connections_received", since_reset(&Counters::connections_accepted)},
                   {"rejected_connections", since_reset(&Counters::connections_refused)},
                   {"total_commands_processed", since_reset(&Counters::commands)},
                   {"total_error_replies", since_reset(&Counters::errors)},
                   {"protocol_errors", since_reset(&Counters::protocol_errors)},
                   {"total_net_input_bytes", statistics.traffic.bytes_in},
                   {"total_net_output_bytes", statistics.traffic.bytes_out},
                   {"total_reads_processed", statistics.traffic.reads},
                   {"total_writes_processed", statistics.traffic.writes},
                   {"client_recent_max_input_buffer",
                    std::max(before.input_bytes_max, since.input_bytes_max)},
                   {"client_recent_max_output_buffer",
                    std::max(before.output_bytes_max, since.output_bytes_max)},
                   {"tracking_total_keys", tracking.keys},
                   {"tracking_total_items", tracking.readers},
                   {"tracking_total_prefixes", tracking.prefixes},
                   {"used_memory_scripts", service.scripts().code_bytes()},
                   {"instantaneous_ops_per_sec",
                    per_second(service.counters().commands - before.commands)},
                   {"instantaneous_input_kbps",
                    per_second(statistics.traffic.bytes_in - before.bytes_in)},
                   {"instantaneous_output_kbps",
                    per_second(statistics.traffic.bytes_out - before.bytes_out)},
                   {"keyspace_hits", statistics.traffic.hits},
                   {"keyspace_misses", statistics.traffic.misses},
                   {"expired_keys", service.cluster().keys().expired_keys()}},
        .errors = statistics.errors};
    std::uint64_t& blocked = own.fields["blocked_clients"];
    std::uint64_t& subscribed = own.fields["pubsub_clients"];
    std::uint64_t& tracked = own.fields["tracking_clients"];
    std::uint64_t& timed = own.fields["clients_in_timeout_table"];
    std::uint64_t& buffered = own.fields["mem_clients_normal"];
    for (const auto& [id, session] : service.sessions().by_id) {
        blocked += session->is_blocked() ? 1 : 0;
        timed += session->awaits_timeout() ? 1 : 0;
        buffered += session->buffered_bytes();
        subscribed += session->client().subscribed.empty() ? 0 : 1;
        tracked += session->client().tracked ? 1 : 0;
    }
    for (std::size_t i = 0; i < statistics.calls.size(); ++i) {
        if (const auto& [count, rejected, failed, took, latencies] = statistics.calls[i];
            count + rejected > 0 || latencies) {
            own.calls[i] = {count, rejected, failed, took,
                            latencies ? std::optional(*latencies) : std::nullopt};
        }
    }
    return own;
}

}  // namespace

// Leaves out a reactor that does not answer.
Task<Totals> totals_of_node(RespService& service) {
    const std::vector<Totals> each = co_await service.reactors().ask_all(&totals_of_reactor);
    Totals all;
    for (const Totals& one : each) {
        for (const auto& [name, count] : one.fields) {
            std::uint64_t& total = all.fields[name];
            total = name.contains("_max_") ? std::max(total, count) : total + count;
        }
        for (const auto& [code, count] : one.errors) {
            all.errors[code] += count;
        }
        for (const auto& [place, calls] : one.calls) {
            Totals::Calls& sum = all.calls[place];
            sum.count += calls.count;
            sum.rejected += calls.rejected;
            sum.failed += calls.failed;
            sum.took += calls.took;
            if (calls.latencies) {
                (sum.latencies ? *sum.latencies : sum.latencies.emplace()).add(*calls.latencies);
            }
        }
    }
    co_return all;
}

}  // namespace distkv::resp

namespace distkv::resp::answer {

using distkv::time::Duration;

namespace {

// Libraries send INFO when they connect, and must not hang if the keys cannot be counted.
constexpr Duration kInfoTimeout = 500ms;

// Facts that are gathered once for all sections.
struct Facts {
    Turn& turn;
    service::NodeFacts node;
    std::optional<service::ProcessFacts> process;
    Totals totals;
    std::optional<model::KeyCount> selected = {};
    std::map<std::uint64_t, model::KeyCount> databases = {};
};

std::string line(ByteView name, ByteView value) {
    return std::string(name) + ":" + std::string(value) + "\r\n";
}
std::string line(ByteView name, std::integral auto value) {
    return line(name, std::to_string(value));
}

std::string totals(const Facts& facts, std::initializer_list<ByteView> names) {
    std::string text;
    for (const ByteView name : names) {
        text += line(name, facts.totals.fields.at(name));
    }
    return text;
}

// 150 hundredths are "1.50". `one` is a power of ten.
std::string decimal(std::uint64_t parts, std::uint64_t one) {
    return std::to_string(parts / one) + "." + std::to_string(one + (parts % one)).substr(1);
}

// "maxmemory:1536" and "maxmemory_human:1.50K".
std::string size_lines(const std::string& name, std::uint64_t bytes) {
    std::string human = std::to_string(bytes) + "B";
    std::uint64_t rest = bytes;
    for (const char unit : ByteView("KMGTP")) {
        if (rest >= 1024) {
            human = decimal((rest / 1024 * 100) + (rest % 1024 * 100 / 1024), 100) + unit;
        }
        rest /= 1024;
    }
    return line(name, bytes) + line(name + "_human", human);
}

std::string server(const Facts& facts) {
    RespService& service = facts.turn.service;
    return line("redis_version", commands::kRedisVersion) +
           line("redis_mode", facts.turn.client.chooses_nodes ? "cluster" : "standalone") +
           line("distkv_version", facts.node.version) + line("node_id", facts.node.id.value) +
           line("availability_zone", service.cluster().topology().region_of(facts.node.id)) +
           line("reactors", service.world().reactor_count()) +
           line("arch_bits", 8 * sizeof(void*)) +
           (facts.process ? line("process_id", facts.process->id) : "") +
           line("uptime_in_seconds", service.up_for() / 1s) +
           line("uptime_in_days", service.up_for() / 24h);
}

std::string clients(const Facts& facts) {
    RespService& service = facts.turn.service;
    const Duration paused = service.pause().left();
    return totals(facts, {"connected_clients"}) +
           line("maxclients", service.counters().connections_max) +
           totals(facts, {"client_recent_max_input_buffer", "client_recent_max_output_buffer",
                          "blocked_clients", "pubsub_clients", "tracking_clients",
                          "clients_in_timeout_table"}) +
           line("paused_actions", paused == 0s                    ? "none"
                                  : service.pause().holds_reads() ? "all"
                                                                  : "write") +
           line("paused_timeout_milliseconds", paused / 1ms);
}

std::string memory(const Facts& facts) {
    std::string text;
    if (facts.selected) {
        text = size_lines("used_memory", facts.selected->usage.bytes) +
               line("used_memory_dataset", facts.selected->usage.bytes);
    }
    if (const auto& process = facts.process) {
        // The kernel updates the peak only now and then.
        text += size_lines("used_memory_rss", process->resident_bytes) +
                size_lines("used_memory_peak",
                           std::max(process->resident_bytes_peak, process->resident_bytes)) +
                size_lines("memory_limit", process->limit_bytes);
    }
    text += size_lines("used_memory_scripts", facts.totals.fields.at("used_memory_scripts")) +
            line("number_of_cached_scripts", facts.turn.service.scripts().size()) +
            totals(facts, {"mem_clients_normal"});
    if (const auto keyspace = keyspace_of(facts.turn)) {
        const model::MemoryLimit limit = facts.turn.service.cluster().limit_of(*keyspace);
        text += size_lines("maxmemory", limit.bytes) +
                line("maxmemory_policy", model::name_of(limit.eviction));
    }
    return text;
}

// Libraries wait while `loading` is 1, so it is 1 until the node knows its keyspaces.
std::string persistence(const Facts& facts) {
    const auto found =
        facts.turn.service.cluster().topology().find_keyspace(service::kDefaultKeyspace);
    const Result<std::int64_t> backup = last_backup_of(facts.turn);
    return line("loading", !found && found.error().code == Errc::kRetry ? 1 : 0) +
           line("rdb_bgsave_in_progress", 0) + (backup ? line("rdb_last_save_time", *backup) : "") +
           line("aof_enabled", 1) + line("aof_rewrite_in_progress", 0);
}

std::string stats(const Facts& facts) {
    RespService& service = facts.turn.service;
    const auto kbps = [&](ByteView name) {
        return line(name, decimal(facts.totals.fields.at(name) * 100 / 1024, 100));
    };
    const auto subscribed = [&](ByteView name, Subscriptions::Kind kind) {
        return keyspace_of(facts.turn)
                   ? line(name,
                          service.channels().subscribers(*facts.turn.client.keyspace, kind).size())
                   : "";
    };
    return totals(facts, {"total_connections_received", "rejected_connections",
                          "total_commands_processed", "total_error_replies", "protocol_errors",
                          "total_net_input_bytes", "total_net_output_bytes", "keyspace_hits",
                          "keyspace_misses", "instantaneous_ops_per_sec"}) +
           kbps("instantaneous_input_kbps") + kbps("instantaneous_output_kbps") +
           subscribed("pubsub_channels", Subscriptions::kChannel) +
           subscribed("pubsub_patterns", Subscriptions::kPattern) +
           subscribed("pubsubshard_channels", Subscriptions::kShard) +
           totals(facts, {"total_reads_processed", "total_writes_processed", "tracking_total_keys",
                          "tracking_total_items", "tracking_total_prefixes", "expired_keys"}) +
           (facts.selected ? line("evicted_keys", facts.selected->usage.evicted) : "");
}

// Any node takes writes, and clients need not know about replicas.
std::string replication(const Facts& /*facts*/) {
    return line("role", "master") + line("connected_slaves", 0) + line("master_repl_offset", 0);
}

std::string cpu(const Facts& facts) {
    const auto seconds = [](Duration span) {
        return decimal(static_cast<std::uint64_t>(span / 1us), 1'000'000);
    };
    return !facts.process ? ""
                          : line("used_cpu_sys", seconds(facts.process->system_time)) +
                                line("used_cpu_user", seconds(facts.process->user_time));
}

std::string commandstats(const Facts& facts) {
    std::string text;
    for (const auto& [i, calls] : facts.totals.calls) {
        const auto& [count, rejected, failed, took, latencies] = calls;
        const auto micros = static_cast<std::uint64_t>(took / 1us);
        if (count + rejected > 0) {
            text += line(
                "cmdstat_" + std::string(all_commands()[i].name),
                fmt::format("calls={},usec={},usec_per_call={},rejected_calls={},failed_calls={}",
                            count, micros, decimal(count == 0 ? 0 : micros * 100 / count, 100),
                            rejected, failed));
        }
    }
    return text;
}

// Returns the upper bound, in microseconds, of the bucket that holds the percentile.
std::string percentile(const metrics::Histogram& histogram, std::uint64_t per_thousand) {
    std::uint64_t all = 0;
    for (std::size_t bucket = 0; bucket < metrics::Histogram::kBuckets; ++bucket) {
        all += histogram.count_in(bucket);
    }
    std::size_t bucket = 0;
    for (std::uint64_t below = histogram.count_in(0); below * 1000 < all * per_thousand;) {
        below += histogram.count_in(++bucket);
    }
    return decimal(static_cast<std::uint64_t>(metrics::Histogram::end_of(bucket) / 1ns), 1000);
}

std::string latencystats(const Facts& facts) {
    std::string text;
    for (const auto& [i, calls] : facts.totals.calls) {
        if (const auto& histogram = calls.latencies) {
            text += line("latency_percentiles_usec_" + std::string(all_commands()[i].name),
                         fmt::format("p50={},p99={},p99.9={}", percentile(*histogram, 500),
                                     percentile(*histogram, 990), percentile(*histogram, 999)));
        }
    }
    return text;
}

std::string errorstats(const Facts& facts) {
    std::string text;
    for (const auto& [code, count] : facts.totals.errors) {
        text += line("errorstat_" + code, "count=" + std::to_string(count));
    }
    return text;
}

// Clients that choose their nodes have a port of their own; to all others this is one server.
std::string cluster(const Facts& facts) {
    return line("cluster_enabled", facts.turn.client.chooses_nodes ? 1 : 0) +
           line("cluster_known_nodes", facts.node.members);
}

// Clients need avg_ttl to be there. Redis says 0, too, when it has no estimate.
std::string keyspace(const Facts& facts) {
    std::string text;
    for (const auto& [number, count] : facts.databases) {
        if (count.keys > 0) {
            text += line("db" + std::to_string(number),
                         fmt::format("keys={},expires={},avg_ttl=0", count.keys,
                                     std::min(count.keys, count.usage.expiring)));
        }
    }
    return text;
}

struct Section {
    ByteView name;
    std::string (*text)(const Facts& facts);
};
constexpr Section kSections[] = {{"Server", server},
                                 {"Clients", clients},
                                 {"Memory", memory},
                                 {"Persistence", persistence},
                                 {"Stats", stats},
                                 {"Replication", replication},
                                 {"CPU", cpu},
                                 {"Commandstats", commandstats},
                                 {"Errorstats", errorstats},
                                 {"Latencystats", latencystats},
                                 {"Cluster", cluster},
                                 {"Keyspace", keyspace}};

bool is_wanted(const Turn& turn, ByteView section) {
    const bool is_default = section != "Commandstats" && section != "Latencystats";
    const auto words = turn.words.subspan(1);
    return has_word(words, section) || has_word(words, "ALL") || has_word(words, "EVERYTHING") ||
           (is_default && (words.empty() || has_word(words, "DEFAULT")));
}

std::optional<std::uint64_t> selected_number(const Connection& client) {
    return base::to_number<std::uint64_t>(client.database);
}

Task<void> count_keys(Facts& facts) {
    Turn& turn = facts.turn;
    service::Cluster& all = turn.service.cluster();
    const auto budget =
        distkv::time::Budget::starting(turn.service.world().mono_now(), kInfoTimeout);
    // Libraries may send INFO before AUTH or SELECT, so it must not settle their choice of
    // keyspace.
    const Connection::Choice choice = turn.client.choice;
    const auto selected = context_of(turn);
    turn.client.choice = choice;
    const auto count_in = [&](const service::Keyspace& keyspace) {
        model::Context context = selected.value_or(model::Context());
        context.keyspace = keyspace.id;
        context.level = turn.client.wanted_consistency().level_in(keyspace.level);
        context.budget = budget;
        context.session = nullptr;  // INFO never tells of a loss.
        return all.scans().count_keys(std::move(context));
    };
    if (selected && (is_wanted(turn, "Memory") || is_wanted(turn, "Stats"))) {
        if (const auto count = co_await count_in(*turn.client.keyspace)) {
            facts.selected = *count;
        }
    }
    std::vector<std::uint64_t> numbers = facts.node.databases;
    if (const auto own = selected_number(turn.client); own >= service::kDatabases) {
        numbers.push_back(*own);
    }
    for (const std::uint64_t number : numbers) {
        const auto database = number < service::kDatabases
                                  ? all.topology().find_keyspace(
                                        service::database_name(number, turn.client.login.user()))
                                  : all.topology().find_numbered(number);
        if (!database || !is_wanted(turn, "Keyspace") ||
            std::ranges::none_of(turn.client.login.user().rights,
                                 [&](const auto& grant) { return grant.covers(database->name); })) {
            continue;
        }
        if (facts.selected && database->id == selected->keyspace) {
            facts.databases[number] = *facts.selected;
        } else if (const auto count = co_await count_in(*database)) {
            facts.databases[number] = *count;
        }
    }
}

std::string wanted_sections(const Facts& facts) {
    std::string text;
    for (const Section& section : kSections) {
        if (is_wanted(facts.turn, section.name)) {
            text += (text.empty() ? "# " : "\r\n# ") + std::string(section.name) + "\r\n" +
                    section.text(facts);
        }
    }
    return text;
}

}  // namespace

Task<void> info(Turn& turn) {
    Totals sums = co_await totals_of_node(turn.service);
    Facts facts{turn, turn.service.cluster().facts(), turn.service.process(), std::move(sums)};
    co_await count_keys(facts);
    turn.out.verbatim("txt", wanted_sections(facts));
}

// Inside MULTI, only the selected database's keys are counted. The partition's count is appended to
// the text, which ends with the Keyspace section.
Task<void> info_in_transaction(Turn& turn, const model::OpReply& counted) {
    if (const auto* const refusal = std::get_if<Error>(&counted.answer)) {
        turn.out.error(refusal->detail);
        co_return;
    }
    Totals sums = co_await totals_of_node(turn.service);
    std::string text = wanted_sections(
        {turn, turn.service.cluster().facts(), turn.service.process(), std::move(sums)});
    const ByteView said = std::get<model::MaybeBytes>(counted.answer).value();
    const auto number = selected_number(turn.client);
    if (std::size_t at = said.find(commands::kSelectedDatabase); number && at != ByteView::npos) {
        at += commands::kSelectedDatabase.size();
        text += line(fmt::format("db{}", *number), said.substr(at, said.find('\r', at) - at));
    }
    turn.out.verbatim("txt", text);
}

// LATENCY. Its only event is "command": the time from a command's arrival to its reply.

namespace {

constexpr ByteView kLatencyEvent = "command";

// Redis's buckets end at 2^n times 1,024 ns. So does every fourth of ours.
void say_histogram(const metrics::Histogram& histogram, wire::RespWriter& out) {
    std::map<std::int64_t, std::int64_t> calls_up_to_us;
    std::int64_t calls = 0;
    for (std::size_t bucket = 0; bucket < metrics::Histogram::kBuckets; ++bucket) {
        if (const std::uint64_t count = histogram.count_in(bucket); count > 0) {
            const auto end_ns =
                static_cast<std::uint64_t>(metrics::Histogram::end_of(bucket) / 1ns);
            calls += static_cast<std::int64_t>(count);
            calls_up_to_us[static_cast<std::int64_t>(std::bit_ceil(end_ns) / 1000)] = calls;
        }
    }
    out.map(2);
    say_values(out, "calls", calls, "histogram_usec");
    out.map(calls_up_to_us.size());
    for (const auto& [us, count] : calls_up_to_us) {
        say_values(out, us, count);
    }
}

}  // namespace

void latency_latest(Turn& turn) {
    const Spikes& spikes = turn.service.statistics().spikes;
    turn.out.array(spikes.samples.empty() ? 0 : 1);
    if (!spikes.samples.empty()) {
        const auto& [second, ms] = spikes.samples.back();
        say_array(turn.out, kLatencyEvent, second, ms, spikes.worst_ms);
    }
}

void latency_history(Turn& turn) {
    if (!says(turn.words[2], "COMMAND")) {
        turn.out.array(0);
        return;
    }
    const Spikes& spikes = turn.service.statistics().spikes;
    turn.out.array(spikes.samples.size());
    for (const auto& [second, ms] : spikes.samples) {
        say_array(turn.out, second, ms);
    }
}

void latency_reset(Turn& turn) {
    const Spikes& spikes = turn.service.statistics().spikes;
    const bool resets =
        !spikes.samples.empty() &&
        (turn.words.size() == 2 || std::ranges::count(turn.words, kLatencyEvent) > 0);
    if (resets) {
        turn.service.tell_all(turn.client, [ms = spikes.threshold_ms](RespService& there) {
            there.statistics().spikes = {.threshold_ms = ms};
        });
    }
    turn.out.integer(resets ? 1 : 0);
}

void latency_doctor(Turn& turn) {
    const Spikes& spikes = turn.service.statistics().spikes;
    if (!spikes.samples.empty()) {
        turn.out.verbatim("txt",
                          fmt::format("The latest spike took {} ms, and the worst {} ms. SLOWLOG "
                                      "GET names slow commands.\n"
                                      "`distkv requests` and EXPLAIN show where the time goes.\n",
                                      spikes.samples.back().ms, spikes.worst_ms));
    } else {
        turn.out.verbatim(
            "txt", spikes.threshold_ms > 0
                       ? "No command has reached the threshold.\n"
                       : "The monitor is off. Try CONFIG SET latency-monitor-threshold 100.\n");
    }
}

// The name of a container stands for its subcommands.
Task<void> latency_histogram(Turn& turn) {
    const Totals totals = co_await totals_of_node(turn.service);
    std::set<const Command*> named;
    for (const ByteView word : turn.words.subspan(2)) {
        named.insert(command_table().find(word));
    }
    std::map<ByteView, const metrics::Histogram*> found;
    for (const auto& [i, calls] : totals.calls) {
        const Command& command = all_commands()[i];
        const auto& histogram = calls.latencies;
        const ByteView container = command.name.substr(0, command.name.find('|'));
        if (histogram && (named.empty() || named.contains(&command) ||
                          named.contains(command_table().find(container)))) {
            found[command.name] = &*histogram;
        }
    }
    turn.out.map(found.size());
    for (const auto& [name, histogram] : found) {
        turn.out.bulk(name);
        say_histogram(*histogram, turn.out);
    }
}

}  // namespace distkv::resp::answer
