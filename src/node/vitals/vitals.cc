#include "node/vitals/vitals.h"

#include <numeric>

#include "admin/api/nodes.h"
#include "admin/status/cluster_status.h"
#include "http/caller.h"
#include "resp/command_table.h"
#include "resp/session.h"

namespace distkv::node {

using directory::Event;

namespace {

constexpr Duration kSampleVitalsEvery = 10s;
constexpr std::size_t kVitalsSamplesMax = 1h / kSampleVitalsEvery;
constexpr Duration kVitalsWithin = 1500ms;
constexpr std::size_t kListedClientsMax = 200;
constexpr std::size_t kClientNameBytesMax = 128;

constexpr char kAskVitals = 'v';
constexpr char kAskSamples = 's';
constexpr char kAskClients = 'c';
constexpr char kAskToClose = 'x';

// Three decimals keep the JSON short.
double rate_of(double amount, Duration within) {
    return std::round(1000 * amount / time::to_seconds(within)) / 1000;
}

// Fills in the requests that `now` has beyond `before`, and their percentiles.
void count_requests(const metrics::Histogram& before, const metrics::Histogram& now,
                    Duration within, admin::NodeSample& sample) {
    std::vector<std::uint64_t> up_to;  // Each bucket with all before it.
    std::uint64_t all = 0;
    for (std::size_t bucket = 0; bucket < metrics::Histogram::kBuckets; ++bucket) {
        up_to.push_back(all += now.count_in(bucket) - before.count_in(bucket));
    }
    const auto percentile = [&](std::uint64_t percent) {
        const auto found = std::ranges::lower_bound(up_to, ((all * percent) + 99) / 100);
        return time::to_micros(metrics::Histogram::end_of(found - up_to.begin()));
    };
    sample.requests_per_s = rate_of(static_cast<double>(all), within);
    if (all > 0) {
        sample.p50_us = percentile(50);
        sample.p99_us = percentile(99);
    }
}

std::vector<admin::ClientInfo> newest_clients(Running& node) {
    const MonoTime now = node.world.mono_now();
    std::vector<admin::ClientInfo> found;
    for (const auto& [id, session] : node.service.sessions().by_id | std::views::reverse |
                                         std::views::take(kListedClientsMax)) {
        const resp::Connection& client = session->client();
        const resp::Command* const last = session->watch().last();
        if (client.outer == nullptr) {  // Else it serves one request over HTTP.
            found.push_back({id, client.peer, client.name.substr(0, kClientNameBytesMax),
                             client.login ? client.login.user().name : "",
                             std::string(client.keyspace_name()), (now - client.since) / 1s,
                             (now - session->watch().last_began()) / 1s,
                             std::string(last == nullptr ? "" : last->name)});
        }
    }
    return found;
}

bool close_client(std::uint64_t id, Running& node) {
    resp::RespSession* const session = node.service.sessions().find(id);
    if (session != nullptr) {
        node.service.sessions().by_id.erase(id);
        session->cancel();
    }
    return session != nullptr;
}

}  // namespace

Vitals::Vitals(Running& node, const StalenessWatch& staleness, admin::TlsFacts tls)
    : node_(node), staleness_(staleness), tls_(std::move(tls)) {
    node.calls.serve(peer::Service::kVitals,
                     [this](peer::Call&, Bytes question) { return serve(std::move(question)); });
}

// ---- Samples

Vitals::Reading Vitals::read_reactor() {
    const service::Counters& resp = node_.service.counters();
    const service::HttpCounters& http = node_.service.http_counters();
    Reading reading{resp.reads, resp.errors, resp.connections_open + http.connections_open,
                    staleness_.worst()};
    for (const metrics::Histogram* const more : {&resp.writes, &http.reads, &http.writes}) {
        reading.times.add(*more);
    }
    for (const auto& [status, count] : http.answers) {
        reading.errors += status >= 500 ? count : 0;
    }
    return reading;
}

Task<std::optional<Vitals::Reading>> Vitals::read_node() {
    const auto each =
        co_await reactors_.ask_all([](Vitals& there) { return there.read_reactor(); });
    Reading sum;
    for (const Reading& one : each) {
        sum.times.add(one.times);
        sum.errors += one.errors;
        sum.connections += one.connections;
        sum.lag = std::max(sum.lag, one.lag);
    }
    co_return each.size() == node_.world.reactor_count() ? std::optional(sum) : std::nullopt;
}

Duration Vitals::cpu_time() const {
    const service::ProcessFacts process = node_.service.process().value_or(service::ProcessFacts());
    return process.user_time + process.system_time;
}

// All nodes take their samples at the same times of day, so a chart can put them side by side.
Task<void> Vitals::run() {
    World& world = node_.world;
    Reading before;
    MonoTime began = world.mono_now();
    Duration cpu = cpu_time();
    while (world.is_first_reactor()) {
        const Duration wall = world.wall_now().time_since_epoch();
        const Duration due = ((wall + 1s) / kSampleVitalsEvery + 1) * kSampleVitalsEvery;
        co_await world.sleep_for(due - wall);
        const std::optional<Reading> now = co_await read_node();
        if (!now) {
            continue;
        }
        const Duration took = world.mono_now() - began;
        const Duration busy = cpu_time() - cpu;
        admin::NodeSample sample{
            .at_s = static_cast<std::uint64_t>(due / 1s),
            .errors_per_s = rate_of(static_cast<double>(now->errors - before.errors), took),
            .lag_us = now->lag.transform([](Duration lag) { return time::to_micros(lag); }),
            .disk_free_bytes = node_.room.free_bytes(),
            .cpu_cores = rate_of(time::to_seconds(busy), took)};
        count_requests(before.times, now->times, took, sample);
        samples_.push_back(sample);
        if (samples_.size() > kVitalsSamplesMax) {
            samples_.pop_front();
        }
        before = *now;
        began += took;
        cpu += busy;
    }
}

// ---- Answering other nodes, and this one

Task<admin::NodeVitals> Vitals::own_vitals() {
    const std::optional<Reading> reading = co_await read_node();
    const service::ProcessFacts process = node_.service.process().value_or(service::ProcessFacts());
    const auto* const own = node_.probes.gossip().last_of(node_.world.node());
    co_return admin::NodeVitals{
        .up_s = static_cast<std::uint64_t>(node_.service.up_for() / 1s),
        .threads = node_.world.reactor_count(),
        .cpu_cores = samples_.empty() ? 0 : samples_.back().cpu_cores,
        .memory_bytes = process.resident_bytes,
        .memory_limit_bytes = process.limit_bytes,
        .disk_used_bytes = own == nullptr ? 0 : own->news.disk.used_bytes,
        .disk_free_bytes = node_.room.free_bytes(),
        .open_files = process.open_files(),
        .open_files_max = process.open_files_max,
        .connections = reading ? reading->connections : 0,
        .connections_max = node_.service.http_counters().connections_max,
        .certificate_expires_in_s = tls_.seconds_left(node_.world.wall_now()),
        .insecure = tls_.is_insecure,
        .peer_tls = tls_.with_peers,
        .client_tls = tls_.with_clients};
}

Task<admin::ClientList> Vitals::own_clients() {
    const auto each =
        co_await node_.reactors.ask_all([](Running& there) { return newest_clients(there); });
    admin::ClientList list{each | std::views::join | std::ranges::to<std::vector>()};
    std::ranges::sort(list.clients, std::greater(), &admin::ClientInfo::id);
    list.clients.resize(std::min(list.clients.size(), kListedClientsMax));
    co_return list;
}

Task<Result<Bytes>> Vitals::serve(Bytes question) {
    if (question.starts_with(kAskVitals)) {
        co_return admin::to_json(co_await own_vitals()).line();
    }
    if (question.starts_with(kAskClients)) {
        co_return admin::to_json(co_await own_clients()).line();
    }
    if (question.starts_with(kAskSamples)) {
        const auto after_s = CO_TRY(admin::from_json<std::uint64_t>(question.substr(1)));
        admin::SampleList list;
        std::ranges::copy_if(
            samples_, std::back_inserter(list.samples),
            [after_s](const admin::NodeSample& one) { return one.at_s > after_s; });
        co_return admin::to_json(list).line();
    }
    if (question.starts_with(kAskToClose)) {
        const auto id = CO_TRY(admin::from_json<std::uint64_t>(question.substr(1)));
        const bool was_open = CO_TRY(co_await node_.reactors.ask(
            node_.service.sessions().reactor_of(id), std::bind_front(close_client, id)));
        co_return admin::to_json(admin::Changed{was_open}).line();
    }
    co_return fail(Errc::kInvalid, "this node does not know that question; upgrade it");
}

// ---- For operators

template <class Answer>
Task<Result<Answer>> Vitals::ask(NodeId node, char letter, wire::Json request) {
    const directory::Member* const member = node_.directory.state().find(node);
    if (member == nullptr || member->is_removed()) {
        co_return fail(Errc::kInvalid, "the cluster has no node {}", node);
    }
    if (member->info.feature_level < model::kFeatureLevel2) {
        co_return fail(Errc::kInvalid, "node {} is too old to say that; upgrade it", node);
    }
    if (!node_.probes.is_up(node)) {
        co_return fail(Errc::kRetry, "node {} is not responding", node);
    }
    co_return admin::from_json<Answer>(
        CO_TRY(co_await node_.calls.ask(world::control_address(node), peer::Service::kVitals,
                                        letter + request.line(), kVitalsWithin)));
}

// This does not wait for a current directory. A node with a full disk cannot get one, and that is
// when an operator needs the list most.
Task<Result<admin::NodeList>> Vitals::list_nodes(admin::Call& call) {
    if (!node_.directory.state().exists()) {
        co_return call.fail(http::Problem::kNotReady, "this node does not know its cluster yet");
    }
    admin::NodeList list{.answered_by = node_.world.node()};
    for (const access::User* const user : node_.service.users().all()) {
        list.users_without_password += user->is_enabled && user->needs_no_password ? 1 : 0;
    }
    for (const admin::NodeInfo& one :
         admin::cluster_info(node_.directory.state(), node_.probes).nodes) {
        list.nodes.push_back({one.node, one.region, one.state, one.up, one.software, one.replicas,
                              one.leads, std::nullopt, one.clock_is_off});
        if (one.clock_ahead_us || one.node == list.answered_by) {
            const auto bounds = one.clock_ahead_us.value_or(std::vector<std::int64_t>{0});
            list.nodes.back().clock_offset_us = std::midpoint(bounds.front(), bounds.back());
        }
    }
    const auto add_vitals = [this](admin::NodeFacts& facts) -> Task<void> {
        if (const auto its = co_await ask<admin::NodeVitals>(facts.node, kAskVitals, {})) {
            facts.vitals = *its;
        }
    };
    world::Scope asking(node_.world.scheduler());
    for (admin::NodeFacts& facts : list.nodes) {
        asking.spawn("ask_for_vitals", add_vitals(facts));
    }
    co_await asking.join();
    co_return list;
}

std::vector<http::HttpRoute> Vitals::routes() {
    using admin::Call;
    return {route(admin::kListNodes, this,
                  [](Vitals* self, admin::NoFields, Call& call) { return self->list_nodes(call); }),
            route(admin::kListSamples, this,
                  [](Vitals* self, admin::ListSamples wanted, Call&) {
                      return self->ask<admin::SampleList>(wanted.node, kAskSamples, wanted.after_s);
                  }),
            route(admin::kListClients, this,
                  [](Vitals* self, admin::NodeRequest wanted, Call&) {
                      return self->ask<admin::ClientList>(wanted.node, kAskClients, {});
                  }),
            route(admin::kCloseClient, this, [](Vitals* self, admin::CloseClient wanted, Call&) {
                return self->ask<admin::Changed>(wanted.node, kAskToClose, wanted.id);
            })};
}

// ---- Events

namespace {

constexpr std::size_t kNotesUnderWayMax = 64;
constexpr Duration kNoteWithin = 1min;  // It outlasts an election.
constexpr Duration kWatchHealthEvery = 1s;
constexpr std::string_view kIsWell = "is well again";

static_assert(std::to_underlying(admin::EventKind::kChange) ==
              std::to_underlying(directory::EventKind::kChange));

// Returns words such as "drain node: node=3". A text in a body may be a key, a value or a secret,
// so only those are shown that monitors can read anyway: the settings of keyspaces, and names.
std::string change_text(const http::HttpRoute& route, const http::HttpTurn& turn) {
    std::string text;
    for (const char letter : route.name) {
        const bool begins_word = letter >= 'A' && letter <= 'Z';
        text += begins_word ? std::string{' ', static_cast<char>(letter - 'A' + 'a')}
                            : std::string{letter};
    }
    const char* before = ": ";
    const auto add = [&](ByteView name, ByteView value) {
        text += fmt::format("{}{}={}", std::exchange(before, " "), name, value);
    };
    for (const auto& [pattern, segment] : std::views::zip(
             ByteView(route.path).substr(1) | std::views::split('/'), turn.target.segments)) {
        if (const ByteView name(pattern); name.starts_with('{')) {
            add(name.substr(1, name.size() - 2), segment);
        }
    }
    for (const auto& [name, value] : turn.target.query) {
        if (value != "false") {
            add(name, value);
        }
    }
    constexpr ByteView kNames[] = {"name", "keyspace", "to", "rule", "signers"};
    if (const auto body = wire::parse_json(turn.request.body); body && body->members() != nullptr) {
        for (const auto& [name, value] : *body->members()) {
            if (!admin::is_null(value) &&
                (route.path.starts_with("/v1/keyspaces") || value.number() || value.yes() ||
                 std::ranges::contains(kNames, name))) {
                add(name, admin::plain_text(value));
            }
        }
    }
    return text;
}

// Backups and comparisons run often, and change no setting.
bool changes_cluster(const http::HttpRoute& route) {
    return route.method != "GET" && route.name != "noteBackup" && route.name != "compareRegions" &&
           (route.permission == http::Permission::kKeyspaceAdmin ||
            route.permission == http::Permission::kClusterAdmin);
}

// Continues a sentence after "node 3". Empty if it is too early to say.
std::string_view health_text(const control::Probes& probes, NodeId node,
                             const directory::Member& member) {
    if (probes.reports(node, control::Condition::kDiskHangs)) {
        return "has a disk that hangs";
    }
    if (!probes.is_up(node)) {
        return member.is_dead                 ? "counts as dead, so its replicas are made again"
               : probes.silence_of(node) > 0s ? "is not responding"
                                              : "";
    }
    return probes.reports(node, control::Condition::kDiskLow) ? "has too little disk space"
           : probes.clocks().off().contains(node)             ? "has a clock that is off"
                                                              : kIsWell;
}

Task<Result<admin::EventList>> list_events(Running* node, admin::ListEvents wanted,
                                           admin::Call& /*call*/) {
    const auto caught_up =
        co_await node->directory.catch_up(time::Budget::starting(node->world.mono_now(), 1s));
    const directory::Contents& contents = node->directory.state().contents();
    admin::EventList list;
    if (!caught_up) {
        list.warning =
            "The latest events may be missing, because this node is cut off from the "
            "others or its disk is full. Ask another node.";
    } else if (contents.cluster.feature_level < model::kFeatureLevel2) {
        list.warning = "No events are kept until all nodes are upgraded from release 1.0.";
    }
    std::vector<Event> all = contents.events;
    std::ranges::stable_sort(all, {}, &Event::at);
    for (const Event& event : all | std::views::reverse) {
        const auto kind = static_cast<admin::EventKind>(event.kind);
        if (wanted.kind.value_or(kind) == kind && list.events.size() < wanted.limit) {
            list.events.push_back(
                {time::to_string(event.at.physical()), kind, event.user, event.text});
        }
    }
    co_return list;
}

Task<void> submit_event(Running& node, Event event) {
    const directory::Command command = directory::NoteEvent{std::move(event)};
    const auto noted = co_await node.directory.submit(command, node.world.budget(kNoteWithin));
    if (!noted) {
        node.world.log().warn("event_not_kept", {{"why", noted.error()}});
    }
}

}  // namespace

EventNotes::EventNotes(Running& node) : node_(node) {
    node.service.note_change = [this](std::string user, std::string text) {
        note({.at = Hlc::at(node_.world.wall_now()),
              .text = std::move(text),
              .user = std::move(user)});
    };
}

bool EventNotes::note(Event event) {
    if (noting_.size() >= kNotesUnderWayMax ||
        node_.directory.state().cluster().feature_level < model::kFeatureLevel2) {
        return false;
    }
    for (std::string* const text : {&event.text, &event.user}) {
        text->resize(std::min(text->size(), directory::kEventBytesMax));
    }
    noting_.spawn("note_event", submit_event(node_, std::move(event)));
    return true;
}

void EventNotes::add_to(std::vector<http::HttpRoute>& routes) {
    for (http::HttpRoute& route : routes | std::views::filter(changes_cluster)) {
        route.answer = [this, plain = route](const http::HttpTurn& turn) -> Task<http::HttpReply> {
            // The event gets the time at which the request began, so it sorts before its effects.
            const Hlc at = Hlc::at(node_.world.wall_now());
            http::HttpReply reply = co_await plain.answer(turn);
            if (reply.status < 300 && !reply.body.starts_with(R"({"changed":false)")) {
                note({.at = at,
                      .text = change_text(plain, turn),
                      .user = turn.caller->login().user().name});
            }
            co_return reply;
        };
    }
    routes.push_back(admin::route(admin::kListEvents, &node_, list_events));
}

Task<void> EventNotes::run() {
    std::map<NodeId, std::string> said;  // The last event about each node's health.
    std::uint64_t term = 0;
    while (node_.world.is_first_reactor()) {
        co_await node_.world.sleep_aligned(kWatchHealthEvery);
        const std::uint64_t leads_in = node_.directory.leads_in_term();
        if (leads_in == 0) {
            continue;
        }
        const directory::Contents& contents = node_.directory.state().contents();
        if (std::exchange(term, leads_in) != leads_in) {
            said.clear();
            for (const Event& event : contents.events) {
                if (event.kind == directory::EventKind::kHealth) {
                    said[event.node] = event.text;
                }
            }
        }
        for (const auto& [id, member] : contents.members) {
            const std::string_view now = health_text(node_.probes, id, member);
            const bool is_news = said.contains(id) ? !said[id].ends_with(now) : now != kIsWell;
            if (!is_news || now.empty() || member.is_removed() ||
                member.state == directory::MemberState::kJoining) {
                continue;
            }
            const Event event{Hlc::at(node_.world.wall_now()), directory::EventKind::kHealth,
                              fmt::format("node {} {}", id, now), id};
            if (note(event)) {
                said[id] = event.text;
            }
        }
    }
}

}  // namespace distkv::node
