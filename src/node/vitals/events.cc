#include <ranges>

#include "admin/api/nodes.h"
#include "http/caller.h"
#include "node/vitals/vitals.h"

namespace distkv::node {

using directory::Event;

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
    const auto noted = co_await node.directory.submit(
        command, time::Budget::starting(node.world.mono_now(), kNoteWithin));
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
            // It has the time of the request, and so stands before what that has caused.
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
