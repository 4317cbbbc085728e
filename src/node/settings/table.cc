#include "node/settings/table.h"

#include "base/overloaded.h"
#include "directory/check.h"
#include "directory/region_names.h"
#include "geo/geography.h"
#include "node/settings/memory.h"
#include "time/clock_sources.h"
#include "world/stream.h"

namespace distkv::node {
namespace {

namespace limits = base::limits;
using S = Settings;

constexpr std::size_t kPathBytesMax = 4096;  // The limit of Linux.

constexpr std::uint64_t kKiB = 1024;
constexpr std::uint64_t kMiB = 1024 * kKiB;
constexpr std::uint64_t kGiB = 1024 * kMiB;
constexpr std::uint64_t kTiB = 1024 * kGiB;
constexpr std::uint64_t kSizeMax = 64 * kTiB;  // More than any machine has: a wrong unit.

// The buffer pool caches nothing that is larger than an eighth of its budget
// (storage/buffer_pool.h), and it must be able to hold the longest key.
constexpr std::uint64_t kTierBytesMin = 8 * limits::kKeyBytesMax;

// The store's memtable must be written before the log can be cut. Without room for it, a full disk
// stays full.
constexpr std::uint64_t kReserveBytesMin = 64 * kMiB;

// The last power of two that fits.
constexpr std::uint64_t kPartitionsMax = 8192;
static_assert(kPartitionsMax <= directory::kPartitionsMax &&
              2 * kPartitionsMax > directory::kPartitionsMax);

constexpr std::uint64_t kIdleSecondsMax = std::uint64_t{30} * 24 * 3600;

constexpr std::uint64_t kClockErrorMsMax =
    time::EpsilonOptions{}.limit / std::chrono::milliseconds(1);

bool is_path(std::string_view text) {
    return !text.empty() && text.size() <= kPathBytesMax &&
           std::ranges::none_of(text, [](unsigned char c) { return c < ' '; });
}
bool is_place(std::string_view text) {
    return geo::parse_coordinates(text).has_value();
}
// Whether the text can be advertised to others.
bool is_address(std::string_view text) {
    return directory::is_endpoint(text) && world::parse_endpoint(text);
}
bool is_host(std::string_view text) {
    return !text.contains(':') && is_address(std::string(text) + ":1");
}
bool is_listener(std::string_view text) {
    const auto at = world::parse_endpoint(text);
    return at && is_address(to_string(world::Endpoint{.host = at->host, .port = 1}));
}
bool is_verification(std::string_view text) {
    return text == "off" || text == "optional" || text == "required";
}
bool is_audit_receiver(std::string_view text) {
    return text == "off" || text == "journal" || text == "syslog";
}
bool is_socket(std::string_view text) {
    return is_path(text) && text.size() < 108;  // The limit of Linux.
}
bool is_compaction(std::string_view text) {
    return text == "leveled" || text == "tiered";
}
template <bool (*Fits)(std::string_view)>
bool is_nothing_or(std::string_view text) {
    return text.empty() || Fits(text);
}

constexpr std::string_view kName = R"(a name like "eu-west" (up to 64 of a-z 0-9 _ - .))";
constexpr std::string_view kFileName = R"(the name of a file like "/etc/distkv/secret")";
constexpr std::string_view kPem = R"(the name of a file like "/etc/distkv/node-1.pem")";
constexpr std::string_view kListen = R"(host:port like "127.0.0.1:6379" or "[::1]:6379")";
constexpr std::string_view kAdvertise = R"(host:port like "10.0.0.1:6379")";

constexpr auto kSettings = std::to_array<Setting>({
    {"insecure", When::kAfterRestart, Flag{&S::insecure}},

    {"node.data", When::kAfterRestart,
     Text{&S::data, is_path, R"(a directory like "/var/lib/distkv")"}},
    {"node.region", When::kNever, RegionName{&S::region}},
    {"node.place", When::kAfterRestart,
     Text{&S::place, is_nothing_or<is_place>, R"(latitude and longitude like "50.11,8.68")"}},
    {"node.rack", When::kAfterRestart,
     Text{&S::rack, directory::is_label, "up to 64 printable ASCII characters"}},
    {"node.weight", When::kAfterRestart, Whole{&S::weight, 0, directory::kWeightMax}},
    {"node.reactors", When::kAfterRestart, Whole{&S::reactors, 0, limits::kReactorsMax}},

    {"cluster.join", When::kAfterRestart,
     Texts{&S::join, is_address, R"(["10.0.0.1:8009", "10.0.0.2:8009"])"}},
    {"cluster.token", When::kNever,
     Text{&S::token, is_nothing_or<is_path>, "the string that `distkv cluster add` prints"}},
    {"cluster.token_file", When::kNever, Text{&S::token_file, is_nothing_or<is_path>, kFileName}},
    {"cluster.password_file", When::kNever,
     Text{&S::password_file, is_nothing_or<is_path>, kFileName}},
    {"cluster.name", When::kNever,
     Text{&S::cluster_name, is_nothing_or<directory::is_name>, kName}},
    {"cluster.partitions", When::kNever, Whole{&S::partitions, 1, kPartitionsMax}},
    {"cluster.replication", When::kNever,
     Whole{&S::replication, 1, directory::kReplicationFactorMax}},
    {"cluster.feature_level_max", When::kAfterRestart,
     Whole{&S::feature_level_max, 0, model::kFeatureLevelMadeUp}},

    {"listen.peer", When::kAfterRestart, Text{&S::listen_peer, is_listener, kListen}},
    {"listen.resp", When::kAfterRestart, Text{&S::listen_resp, is_listener, kListen}},
    {"listen.http", When::kAfterRestart, Text{&S::listen_http, is_listener, kListen}},
    {"listen.cluster", When::kAfterRestart,
     Text{&S::listen_cluster, is_nothing_or<is_listener>, kListen}},
    {"listen.hosts", When::kAfterRestart,
     Texts{&S::listen_hosts, is_host, R"(["db.example.com"])"}},
    {"advertise.peer", When::kAfterRestart,
     Text{&S::advertise_peer, is_nothing_or<is_address>, kAdvertise}},
    {"advertise.resp", When::kAfterRestart,
     Text{&S::advertise_resp, is_nothing_or<is_address>, kAdvertise}},
    {"advertise.http", When::kAfterRestart,
     Text{&S::advertise_http, is_nothing_or<is_address>, kAdvertise}},
    {"advertise.cluster", When::kAfterRestart,
     Text{&S::advertise_cluster, is_nothing_or<is_address>, kAdvertise}},

    {"tls.ca", When::kAfterRestart, Text{&S::tls_ca, is_nothing_or<is_path>, kPem}},
    {"tls.ca_key", When::kAfterRestart, Text{&S::tls_ca_key, is_nothing_or<is_path>, kPem}},
    {"tls.certificate", When::kAfterRestart,
     Text{&S::tls_certificate, is_nothing_or<is_path>, kPem}},
    {"tls.key", When::kAfterRestart, Text{&S::tls_key, is_nothing_or<is_path>, kPem}},

    {"client_tls.always", When::kAfterRestart, Flag{&S::client_tls_always}},
    {"client_tls.certificate", When::kAfterRestart,
     Text{&S::client_tls_certificate, is_nothing_or<is_path>, kPem}},
    {"client_tls.key", When::kAfterRestart, Text{&S::client_tls_key, is_nothing_or<is_path>, kPem}},
    {"client_tls.verify", When::kAfterRestart,
     Text{&S::client_tls_verify, is_verification, R"("off", "optional" or "required")"}},
    {"client_tls.ca", When::kAfterRestart, Text{&S::client_tls_ca, is_nothing_or<is_path>, kPem}},

    {"memory.limit", When::kAfterRestart,
     Size{&S::memory_bytes, kMemoryBytesMin, "the program and its smallest caches"}},
    {"memory.cache", When::kAfterRestart,
     Size{&S::cache_bytes, limits::kBlockCacheBytesMin, "3 values of 16MiB"}},
    {"memory.keys", When::kAfterRestart, Size{&S::keys_bytes, kTierBytesMin, "8 keys of 64KiB"}},
    {"disk.reserve", When::kAtOnce,
     Size{&S::reserve_bytes, kReserveBytesMin, "what is written before the log can be cut"}},
    {"disk.compaction", When::kAfterRestart,
     Text{&S::compaction, is_compaction, R"("leveled" or "tiered")"}},
    {"split.size", When::kAfterRestart,
     Size{&S::split_bytes, 64 * kKiB, "smaller partitions are not worth a Raft group"}},
    {"split.busy_percent", When::kAfterRestart, Whole{&S::split_busy_percent, 1, 100}},
    {"clock.error_ms", When::kAfterRestart, Whole{&S::clock_error_ms, 0, kClockErrorMsMax}},
    {"clock.refuse_faster_than_light", When::kAtOnce, Flag{&S::refuse_faster_than_light}},
    {"log.level", When::kAtOnce, Level{&S::log_level}},
    {"limits.connections", When::kAtOnce,
     Whole{&S::connections, 1, limits::kStreamsPerListenerMax}},
    {"limits.idle_seconds", When::kAfterRestart, Whole{&S::idle_seconds, 0, kIdleSecondsMax}},
    {"limits.reply", When::kAtOnce,
     Size{&S::reply_bytes, 64 * kKiB, "smaller ones are never refused"}},
    {"limits.in_flight", When::kAtOnce,
     Size{&S::in_flight_bytes, 64 * kKiB, "smaller ones are never refused"}},
    {"client.networks", When::kAtOnce, Networks{&S::client_networks}},
    {"trace.per_second", When::kAtOnce, Whole{&S::trace_per_second, 0, 100'000'000}},
    {"trace.slow_ms", When::kAtOnce, Whole{&S::trace_slow_ms, 1, 60'000}},
    {"trace.otlp", When::kAtOnce,
     Text{&S::trace_otlp, is_nothing_or<is_address>, R"(host:port like "127.0.0.1:4318")"}},
    {"audit.forward", When::kAfterRestart,
     Text{&S::audit_forward, is_audit_receiver, R"("off", "journal" or "syslog")"}},
    {"audit.socket", When::kAfterRestart,
     Text{&S::audit_socket, is_nothing_or<is_socket>,
          R"(a Unix socket like "/dev/log" (up to 107 bytes))"}},
});

constexpr std::array<std::string_view, 4> kLogLevels{"debug", "info", "warn", "error"};
static_assert(static_cast<std::size_t>(base::LogLevel::kError) == kLogLevels.size() - 1);

// ---- Sizes

struct Unit {
    std::string_view name;
    std::uint64_t bytes;
};
constexpr std::array kUnits{Unit{"TiB", kTiB}, Unit{"GiB", kGiB}, Unit{"MiB", kMiB},
                            Unit{"KiB", kKiB}, Unit{"", 1}};

std::string size_text(std::uint64_t bytes) {
    const auto* unit =
        std::ranges::find_if(kUnits, [&](const Unit& each) { return bytes % each.bytes == 0; });
    return std::to_string(bytes / unit->bytes).append(unit->name);
}

std::optional<std::uint64_t> parse_size(std::string_view text) {
    std::uint64_t number = 0;
    const char* const behind = text.data() + text.size();
    const auto [end, error] = std::from_chars(text.data(), behind, number);
    const auto* unit = std::ranges::find(kUnits, std::string_view(end, behind), &Unit::name);
    if (error != std::errc() || unit == kUnits.end() || number > kSizeMax / unit->bytes) {
        return std::nullopt;
    }
    return number * unit->bytes;
}

}  // namespace

std::string Text::take(const Value& value, Settings& into) const {
    const auto* text = std::get_if<std::string>(&value);
    if (text == nullptr || !fits(*text)) {
        return std::string(right);
    }
    into.*at = *text;
    return "";
}

std::string RegionName::take(const Value& value, Settings& into) const {
    const auto* text = std::get_if<std::string>(&value);
    const std::string name = text == nullptr ? "" : directory::region_name(*text);
    if (name.empty()) {
        return std::string(kName) + R"(, but not "nearest")";
    }
    into.*at = name;
    return "";
}

std::string Texts::take(const Value& value, Settings& into) const {
    const auto* list = std::get_if<std::vector<std::string>>(&value);
    if (list == nullptr || list->size() > directory::kNodesMax ||
        !std::ranges::all_of(*list, fits)) {
        return fmt::format("a list of up to {} like {}", directory::kNodesMax, example);
    }
    into.*at = *list;
    return "";
}

std::string Networks::take(const Value& value, Settings& into) const {
    const auto* list = std::get_if<std::vector<std::string>>(&value);
    if (list == nullptr) {
        return R"(a list like ["10.1.0.0/16 us-east", "2001:db8::/32 eu-west"])";
    }
    auto networks = gateway::parse_client_networks(*list);
    if (!networks) {
        return networks.error().detail;
    }
    into.*at = *std::move(networks);
    return "";
}

std::string Flag::take(const Value& value, Settings& into) const {
    const bool* flag = std::get_if<bool>(&value);
    if (flag == nullptr) {
        return "true or false";
    }
    into.*at = *flag;
    return "";
}

std::string Level::take(const Value& value, Settings& into) const {
    const auto* text = std::get_if<std::string>(&value);
    const auto* name = text == nullptr ? kLogLevels.end() : std::ranges::find(kLogLevels, *text);
    if (name == kLogLevels.end()) {
        return R"("debug", "info", "warn" or "error")";
    }
    into.*at = static_cast<base::LogLevel>(name - kLogLevels.begin());
    return "";
}

std::string Whole::take(const Value& value, Settings& into) const {
    const auto* number = std::get_if<std::int64_t>(&value);
    const bool has_auto = min > 0 && Settings().*at == 0;
    if (const auto* text = std::get_if<std::string>(&value);
        has_auto && text != nullptr && *text == "auto") {
        into.*at = 0;
        return "";
    }
    if (number == nullptr || std::cmp_less(*number, min) || std::cmp_greater(*number, max)) {
        return fmt::format("{}a whole number from {} to {}", has_auto ? R"("auto", or )" : "", min,
                           max);
    }
    into.*at = static_cast<std::uint64_t>(*number);
    return "";
}

std::string Size::take(const Value& value, Settings& into) const {
    const auto* text = std::get_if<std::string>(&value);
    const auto* number = std::get_if<std::int64_t>(&value);
    if (text != nullptr && *text == "auto" && Settings().*at == 0) {
        into.*at = 0;
        return "";
    }
    const auto bytes = parse_size(text != nullptr     ? *text
                                  : number != nullptr ? std::to_string(*number)
                                                      : "");
    if (!bytes || *bytes < min) {
        return fmt::format(R"(a size like "512MiB", from {} ({}) to {})", size_text(min), because,
                           size_text(kSizeMax));
    }
    into.*at = *bytes;
    return "";
}

std::span<const Setting> settings_table() {
    return kSettings;
}

std::vector<std::string> names_of_settings() {
    return settings_table() | std::views::transform(&Setting::name) |
           std::ranges::to<std::vector<std::string>>();
}

std::vector<std::string> shown_settings(const Settings& settings) {
    const base::Overloaded text_of{
        [](const std::string& text) { return base::quoted(text); },
        [](bool flag) { return std::string(flag ? "true" : "false"); },
        [](std::uint64_t number) { return std::to_string(number); },
        [](base::LogLevel level) { return base::quoted(kLogLevels.at(std::to_underlying(level))); },
        [](const gateway::ClientNetworks& all) { return fmt::format("({} networks)", all.size()); },
        [](const std::vector<std::string>& all) {
            return "[" + base::joined(all | std::views::transform(base::quoted), ", ") + "]";
        }};
    Settings shown = settings;
    shown.token = settings.token.empty() ? "" : "(withheld)";
    std::vector<std::string> lines;
    for (const Setting& setting : settings_table()) {
        lines.push_back(
            std::string(setting.name) + " = " +
            std::visit([&](const auto& kind) { return text_of(shown.*kind.at); }, setting.kind));
    }
    return lines;
}

Changes changes(const Settings& old, const Settings& next) {
    Changes all{.settings = old, .applied = {}, .need_restart = {}, .too_late = {}};
    for (const Setting& setting : settings_table()) {
        const bool changed = std::visit(
            [&](const auto& kind) {
                const bool differs = old.*kind.at != next.*kind.at;
                if (differs && setting.when == When::kAtOnce) {
                    all.settings.*kind.at = next.*kind.at;
                }
                return differs;
            },
            setting.kind);
        if (changed) {
            auto& names = setting.when == When::kAtOnce         ? all.applied
                          : setting.when == When::kAfterRestart ? all.need_restart
                                                                : all.too_late;
            names.emplace_back(setting.name);
        }
    }
    return all;
}

}  // namespace distkv::node
