// Applies one command, and notes the events that follow from it.
//
// The directory keeps the latest events, so that they outlast restarts and every node has them.
// Failovers, splits and starts (members.cc) follow from their commands, and so are noted exactly
// once. All else comes by NoteEvent. Nothing acts on an event. So one is safe to forget
// (rejoin.cc), and two releases may word it differently.

#include "directory/apply/commands.h"

namespace distkv::directory {

namespace {

void add_event(std::vector<Event>& all, Event event) {
    event.text.resize(std::min(event.text.size(), kEventBytesMax));
    if (std::cmp_greater_equal(std::ranges::count(all, event.kind, &Event::kind), kEventsMax)) {
        all.erase(std::ranges::find(all, event.kind, &Event::kind));
    }
    all.push_back(std::move(event));
}

std::string_view reason_for(const Failover& failover) {
    constexpr std::string_view kReasons[] = {
        "that region is silent", "an operator has forced it", "an operator has asked for it",
        "that region has started on old disks", "that region cannot write"};
    return kReasons[std::to_underlying(failover.cause)];
}

// Returns what the command at that time has done to the failover; empty if nothing worth noting.
std::string news_of(const State& state, const Keyspace& keyspace, const Failover& failover,
                    Hlc at) {
    const auto name = [&state](RegionId id) { return state.cluster().regions.at(id).name; };
    if (failover.id == state.revision() && !failover.is_finished()) {
        return fmt::format("keyspace '{}' begins to fail over from {}, because {}", keyspace.name,
                           name(failover.from), reason_for(failover));
    }
    if (!failover.is_finished() || (failover.finished != at && failover.id != state.revision())) {
        return "";
    }
    return fmt::format("keyspace '{}' {} {}{}", keyspace.name,
                       failover.from == failover.to ? "stays in" : "has failed over to",
                       name(failover.to),
                       failover.lossy > 0 ? "; acknowledged writes may be lost" : "");
}

// Call it for a command that has changed something, when the revision has grown.
void note_events(Editor& state, const Command& command) {
    if (state.cluster().feature_level < model::kFeatureLevel2) {
        return;
    }
    std::vector<Event>& all = state.contents().events;
    const auto note_failovers = [&](const Keyspace& keyspace, Hlc at) {
        for (const Failover& failover : keyspace.failovers) {
            if (std::string text = news_of(state, keyspace, failover, at); !text.empty()) {
                add_event(all, {at, EventKind::kFailover, std::move(text)});
            }
        }
    };
    if (const auto* const begun = std::get_if<FailOver>(&command)) {
        for (const auto& [id, keyspace] : state.contents().keyspaces) {
            note_failovers(keyspace, begun->at);
        }
    } else if (const auto* const move = std::get_if<MoveHome>(&command)) {
        note_failovers(*state.find(state.find(move->to)->keyspace), move->at);
    } else if (const auto* const split = std::get_if<Split>(&command)) {
        const Keyspace& keyspace = *state.find(state.find(split->group)->keyspace);
        add_event(all, {split->after, EventKind::kSplit,
                        fmt::format("a partition of keyspace '{}' has split; it now has {}",
                                    keyspace.name, keyspace.partitions)});
    }
}

}  // namespace

Result<Answer> run(Editor& state, const NoteEvent& command) {
    if (!std::ranges::contains(state.contents().events, command.event)) {  // Else it is a retry.
        add_event(state.contents().events, command.event);
    }
    return Answer{};
}

Result<Answer> State::apply(const Command& command) {
    if (!exists() && !std::holds_alternative<Bootstrap>(command)) {
        return fail(Errc::kInvalid, "there is no cluster yet: bootstrap it first");
    }
    TRY(check_feature_level(*this, command));
    const Cluster before = cluster();
    Editor state(std::move(*this));
    Result<Answer> answer = std::visit([&](const auto& one) { return run(state, one); }, command);
    CHECK((answer && answer->changed) || state.cluster() == before, "only a change issues ids");
    CHECK(state.cluster().feature_level >= before.feature_level, "newer formats may be on disks");
    CHECK(state.cluster().id == before.id || before.id == ClusterId{});
    if (answer && answer->changed) {
        drop_outdated_twins(state);
        ++state.contents().cluster.revision;
        note_decision(state, command);
        note_events(state, command);
    }
    *this = std::move(state);
    return answer;
}

}  // namespace distkv::directory
