#include "cli/server/self_report.h"

#include "admin/api/operation.h"
#include "base/version.h"
#include "directory/pins.h"

namespace distkv::cli {

namespace {

constexpr std::size_t kTailLinesMax = 1000;
constexpr std::size_t kTailLineBytesMax = 1000;

// These lists say what is shown, so a field that is added to the log later cannot leak.
constexpr std::string_view kHarmlessFields[] = {
    "ahead",    "as_of",   "at",      "by",          "by_us",       "ceiling",   "connections",
    "count",    "cuts",    "epoch",   "flushed",     "free",        "from",      "group",
    "groups",   "homes",   "http",    "is_replaced", "keyspace",    "left_out",  "light_needs",
    "lossy",    "node",    "now",     "origin",      "peer",        "protocol",  "redis",
    "region",   "replica", "reserve", "round_trip",  "signal",      "silent_ms", "still_led",
    "tasks",    "term",    "to",      "took_ms",     "took_ms_max", "tries",     "waited_ms",
    "waits_for"};
// All fields of these events are shown, since the code that logs them never sees a key or a secret.
constexpr std::string_view kHarmlessEvents[] = {"accept_failed",
                                                "certificate_expires",
                                                "clock_ceiling_not_saved",
                                                "failover_delayed",
                                                "faster_than_light",
                                                "identity_not_saved",
                                                "log_damaged",
                                                "mode_stays",
                                                "not_enrolled",
                                                "peer_left",
                                                "plan_refused",
                                                "round_not_saved",
                                                "setting_cannot_change_any_more",
                                                "setting_changed",
                                                "setting_needs_a_restart"};

// Removes and returns the text up to the next space outside of quotes.
std::string_view take_log_word(std::string_view& line) {
    std::size_t end = 0;
    for (bool is_quoted = false; end < line.size() && (is_quoted || line[end] != ' '); ++end) {
        is_quoted = is_quoted != (line[end] == '"');
        end += is_quoted && line[end] == '\\' ? 1 : 0;
    }
    const std::string_view word = line.substr(0, end);
    line.remove_prefix(std::min(end + 1, line.size()));
    return word;
}

// A line is "TIME REACTOR LEVEL EVENT name=value ...".
std::string redacted_line(std::string_view line) {
    std::string shown;
    std::string_view event;
    for (int word = 0; word < 4; ++word) {
        event = take_log_word(line);
        shown.append(word == 0 ? "" : " ").append(event);
    }
    while (!line.empty()) {
        const std::string_view field = take_log_word(line);
        const std::string_view name = field.substr(0, field.find('='));
        const bool is_harmless = std::ranges::count(kHarmlessFields, name) > 0 ||
                                 std::ranges::count(kHarmlessEvents, event) > 0;
        shown += is_harmless ? fmt::format(" {}", field) : fmt::format(" {}=(withheld)", name);
    }
    return shown;
}

std::vector<std::string> directory_lines(const node::Running& node) {
    const directory::State& state = node.directory.state();
    std::vector<std::string> lines{fmt::format("revision={}", state.revision())};
    for (const auto& [group, branch] : state.contents().branches) {
        const auto node_of = [](const auto& replica) { return to_string(replica.second.node); };
        const std::string nodes = joined(branch.replicas | std::views::transform(node_of), ",");
        const directory::Keyspace* const keyspace = state.find(branch.keyspace);
        const multiraft::GroupView* const here = node.host.find(group);
        lines.push_back(fmt::format(
            "group={} keyspace={} first_slot={} region={} epoch={} follows={} nodes={} leader={}{}",
            group.value, keyspace == nullptr ? "?" : keyspace->name, branch.slots.from.value,
            branch.region == model::RegionId{} ? "any" : directory::list_of(state, {branch.region}),
            branch.epoch, branch.follows.value, nodes, node.probes.leader_of(group).value,
            here == nullptr ? "" : fmt::format(" term={}", here->core.term())));
    }
    return lines;
}

struct SelfReport {
    std::string version;
    std::vector<std::string> settings;
    std::vector<std::string> directory;
    std::vector<std::string> log;
    admin::Fields fields() {
        return {{"version", version},
                {"settings", settings},
                {"directory", directory, "One line for each Raft group."},
                {"log", log, "The last lines. Fields that may hold a user's data are withheld."}};
    }
};
constexpr admin::Operation<admin::NoFields, SelfReport> kDescribeSelf{
    {"getDebugInfo", "GET", "/v1/debug", admin::Permission::kClusterAdmin,
     "Shows this node's settings, cluster metadata and recent log, without keys, values or "
     "secrets."}};

}  // namespace

base::Log::Sink LogTail::before(base::Log::Sink next) {
    return [this, next = std::move(next)](std::string_view line) {
        if (next) {
            next(line);
        }
        std::string_view rest = line;
        take_log_word(rest);
        take_log_word(rest);
        if (take_log_word(rest) != "debug") {
            const std::scoped_lock lock(mutex_);
            lines_.push_back(redacted_line(line).substr(0, kTailLineBytesMax));
            if (lines_.size() > kTailLinesMax) {
                lines_.pop_front();
            }
        }
    };
}

std::vector<std::string> LogTail::lines() const {
    const std::scoped_lock lock(mutex_);
    return {lines_.begin(), lines_.end()};
}

http::HttpRoute self_report_route(const node::Settings& settings, const LogTail& log,
                                  node::Running* const& running) {
    const auto report = [&settings, &log, &running] {
        return SelfReport{
            std::string(base::kVersion), node::shown_settings(settings),
            running == nullptr ? std::vector<std::string>() : directory_lines(*running),
            log.lines()};
    };
    return admin::route(kDescribeSelf, report,
                        [](auto make, admin::NoFields, admin::Call&) -> Task<Result<SelfReport>> {
                            co_return make();
                        });
}

}  // namespace distkv::cli
