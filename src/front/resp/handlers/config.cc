// CONFIG GET, SET, RESETSTAT. A setting belongs to the cluster, to the selected keyspace, or to
// this node; those that cannot be set say why.

#include "resp/answer.h"
#include "resp/handlers/handlers.h"

namespace distkv::resp::answer {

namespace {

// What one CONFIG SET asks for. Nothing is done unless all its words are right.
struct ConfigChanges {
    std::optional<std::string> events;
    service::LimitChange limit;
    std::optional<std::int64_t> slower_than_us;
    std::optional<std::int64_t> slow_entries_max;
    std::optional<std::int64_t> spike_threshold_ms;
};

struct Setting {
    ByteView name;
    std::string value;
    Result<void> (*parse)(ByteView value, ConfigChanges& changes) = nullptr;
    ByteView why_fixed = {};
};

// Stores the letters in the order in which Redis prints them.
Result<void> parse_events(ByteView value, ConfigChanges& changes) {
    constexpr ByteView kInAll = "g$lshzxetd";
    if (value.find_first_not_of("Ag$lshzxeKEtmdn") != ByteView::npos) {
        return refuse("Invalid event class character. Use 'Ag$lshzxeKEtmdn'.");
    }
    const auto is_said = [value](char letter) { return value.contains(letter); };
    std::string& events = changes.events.emplace();
    if (is_said('A') || std::ranges::all_of(kInAll, is_said)) {
        events = "A";
    } else {
        std::ranges::copy_if(kInAll, std::back_inserter(events), is_said);
    }
    std::ranges::copy_if(ByteView("nKEm"), std::back_inserter(events), is_said);
    return {};
}

Result<void> parse_bytes(ByteView value, ConfigChanges& changes) {
    changes.limit.bytes = TRY(model::parse_memory(value));
    return {};
}

Result<void> parse_policy(ByteView value, ConfigChanges& changes) {
    changes.limit.eviction = TRY(model::parse_eviction(value));
    return {};
}

template <auto Field, std::int64_t Least, std::int64_t Most>
Result<void> parse_number(ByteView value, ConfigChanges& changes) {
    const auto number = integer_in(value);
    if (!number) {
        return refuse("argument couldn't be parsed into an integer");
    }
    if (*number < Least || *number > Most) {
        return refuse("argument must be between {} and {} inclusive", Least, Most);
    }
    changes.*Field = *number;
    return {};
}

// These only tune Redis's encodings. Scripts that set up a Redis set them, so they are accepted.
// They have no effect, and keep the defaults of Redis.
constexpr std::pair<ByteView, int> kEncodingSettings[] = {
    {"hash-max-listpack-entries", 512}, {"hash-max-listpack-value", 64},
    {"hash-max-ziplist-entries", 512},  {"hash-max-ziplist-value", 64},
    {"hll-sparse-max-bytes", 3000},     {"list-compress-depth", 0},
    {"list-max-listpack-size", -2},     {"list-max-ziplist-size", -2},
    {"set-max-intset-entries", 512},    {"set-max-listpack-entries", 128},
    {"set-max-listpack-value", 64},     {"stream-node-max-bytes", 4096},
    {"stream-node-max-entries", 100},   {"zset-max-listpack-entries", 128},
    {"zset-max-listpack-value", 64},    {"zset-max-ziplist-entries", 128},
    {"zset-max-ziplist-value", 64}};

Result<void> parse_and_ignore(ByteView value, ConfigChanges& /*changes*/) {
    if (!integer_in(value) && !model::parse_memory(value)) {
        return refuse("argument couldn't be parsed into an integer");
    }
    return {};
}

std::vector<Setting> settings_of(Turn& turn) {
    service::Cluster& cluster = turn.service.cluster();
    const auto keyspace = keyspace_of(turn);
    const model::MemoryLimit limit = keyspace ? cluster.limit_of(*keyspace) : model::MemoryLimit();
    const std::string events(cluster.settings().text_of(model::kNotifiedSetting));
    const SlowLog& slow = turn.service.statistics().slow;
    const service::Counters& counters = turn.service.counters();
    constexpr ByteView kLogged = "every write is on disk before it is acknowledged";
    constexpr ByteView kBuiltIn = "it is built in";
    std::vector<Setting> settings{
        {"appendfsync", "always", nullptr, kLogged},
        {"appendonly", "yes", nullptr, kLogged},
        {"databases", std::to_string(service::kDatabases), nullptr,
         "create more with `distkv keyspace create`"},
        {"latency-monitor-threshold", std::to_string(turn.service.statistics().spikes.threshold_ms),
         parse_number<&ConfigChanges::spike_threshold_ms, 0, INT64_MAX>},
        {"maxclients", std::to_string(counters.connections_max), nullptr,
         "set limits.connections in the node's settings file"},
        {"maxmemory", std::to_string(limit.bytes), parse_bytes},
        {"maxmemory-policy", std::string(model::name_of(limit.eviction)), parse_policy},
        {model::kNotifiedSetting, events, parse_events},
        {"proto-max-bulk-len", std::to_string(base::limits::kValueBytesMax), nullptr, kBuiltIn},
        {"save", "", nullptr, kLogged},
        {"slowlog-log-slower-than", std::to_string(slow.slower_than_us),
         parse_number<&ConfigChanges::slower_than_us, -1, INT64_MAX>},
        {"slowlog-max-len", std::to_string(slow.entries_max),
         parse_number<&ConfigChanges::slow_entries_max, 0, SlowLog::kEntriesMax>},
        {"timeout", std::to_string(counters.silence_max / std::chrono::seconds(1)), nullptr,
         "set limits.idle_seconds in the node's settings file"},
    };
    for (const auto& [name, value] : kEncodingSettings) {
        settings.push_back({name, std::to_string(value), parse_and_ignore});
    }
    return settings;
}

std::unexpected<Error> failed(ByteView name, ByteView why) {
    return refuse("ERR CONFIG SET failed (possibly related to argument " + in_quotes(name) +
                  ") - " + std::string(why));
}

// A fixed setting may be set to its current value.
Result<ConfigChanges> changes_in(wire::RespArguments words, const std::vector<Setting>& settings) {
    if (words.size() % 2 != 0) {
        return refuse(kSyntaxError);
    }
    std::vector<const Setting*> named;
    for (std::size_t i = 0; i < words.size(); i += 2) {
        const auto setting = std::ranges::find(settings, lower_case(words[i]), &Setting::name);
        if (setting == settings.end()) {
            return refuse(
                "ERR Unknown option or number of arguments for CONFIG SET - " +
                in_quotes(words[i]) +
                ". CONFIG GET * lists the supported options. Node settings are in the node's "
                "settings file; change keyspace settings with `distkv keyspace set`");
        }
        if (std::ranges::find(named, &*setting) != named.end()) {
            return failed(words[i], "duplicate parameter");
        }
        named.push_back(&*setting);
    }
    ConfigChanges changes;
    for (std::size_t i = 0; i < named.size(); ++i) {
        const auto& [name, value, parse, why_fixed] = *named[i];
        const ByteView wanted = words[(2 * i) + 1];
        if (parse == nullptr && wanted != value) {
            return failed(name, "can't set immutable config: " + std::string(why_fixed));
        }
        if (const auto parsed = parse == nullptr ? Result<void>() : parse(wanted, changes);
            !parsed) {
            return failed(name, parsed.error().detail);
        }
    }
    return changes;
}

Task<Result<void>> carry_out(Turn& turn) {
    const ConfigChanges changes = CO_TRY(changes_in(turn.words.subspan(2), settings_of(turn)));
    service::Cluster& cluster = turn.service.cluster();
    const distkv::time::Budget budget = turn.service.budget();
    if (changes.limit.bytes || changes.limit.eviction) {
        const KeyspaceId keyspace = CO_TRY(keyspace_of(turn));
        CO_TRY(co_await cluster.set_limit(keyspace, changes.limit, budget));
    }
    if (changes.events) {
        std::vector<model::SettingChange> one{
            {std::string(model::kNotifiedSetting), changes.events}};
        CO_TRY(co_await cluster.change_settings(std::move(one), budget));
    }
    if (changes.limit.bytes || changes.limit.eviction || changes.events) {
        std::string text = "config set: keyspace=" + std::string(turn.client.keyspace_name());
        for (std::size_t i = 2; i + 1 < turn.words.size(); i += 2) {
            text.append(" ").append(turn.words[i]).append("=").append(turn.words[i + 1]);
        }
        turn.service.note_change(turn.client.login.user().name, std::move(text));
    }
    turn.service.tell_all(turn.client, [changes](RespService& there) {
        SlowLog& slow = there.statistics().slow;
        slow.slower_than_us = changes.slower_than_us.value_or(slow.slower_than_us);
        slow.entries_max = changes.slow_entries_max.value_or(slow.entries_max);
        slow.trim();
        Spikes& spikes = there.statistics().spikes;
        spikes.threshold_ms = changes.spike_threshold_ms.value_or(spikes.threshold_ms);
    });
    co_return Result<void>();
}

}  // namespace

void config_get(Turn& turn) {
    std::vector<Setting> settings = settings_of(turn);
    std::set<ByteView> wanted;
    for (const ByteView word : turn.words.subspan(2)) {
        const std::string text = lower_case(word);
        const base::Glob pattern(text);
        for (const Setting& setting : settings) {
            if (pattern.matches(setting.name)) {
                wanted.insert(setting.name);
            }
        }
    }
    std::erase_if(settings, [&](const Setting& one) { return !wanted.contains(one.name); });
    turn.out.map(settings.size());
    for (const Setting& setting : settings) {
        say_values(turn.out, setting.name, setting.value);
    }
}

Task<void> config_set(Turn& turn) {
    if (const Result<void> done = co_await carry_out(turn)) {
        turn.out.simple("OK");
    } else {
        turn.out.error(error_text(done.error(), true));
    }
}

void config_resetstat(Turn& turn) {
    turn.service.tell_all(turn.client, [](RespService& there) {
        Statistics& statistics = there.statistics();
        for (Statistics::Calls& calls : statistics.calls) {
            calls = {};
        }
        statistics.traffic = {};
        statistics.errors.clear();
        statistics.at_reset = there.counters();
    });
    turn.out.simple("OK");
}

}  // namespace distkv::resp::answer
