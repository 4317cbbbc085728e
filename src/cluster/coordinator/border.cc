#include "coordinator/border.h"

#include "directory/pins.h"

namespace distkv::coordinator {

namespace {

// Names one node of each region that has the keyspace.
std::string nodes_inside(const directory::State& state, const directory::Keyspace& keyspace) {
    std::string text;
    for (const model::RegionId region : keyspace.places()) {
        const auto& members = state.contents().members;
        const auto found = std::ranges::find_if(members, [region](const auto& at) {
            return at.second.region == region &&
                   at.second.state == directory::MemberState::kServing;
        });
        if (found != members.end()) {
            const directory::Endpoints& at = found->second.info.endpoints;
            text +=
                fmt::format("{}{} (RESP {}, HTTP {})", text.empty() ? "" : " or ",
                            directory::list_of(state, {region}), at.resp.empty() ? "off" : at.resp,
                            at.http.empty() ? "off" : at.http);
        }
    }
    return text.empty() ? "one of these" : text;
}

}  // namespace

Border::Border(NodeId here, peer::Calls& calls, std::function<const directory::State&()> directory)
    : here_(here), directory_(std::move(directory)) {
    calls.set_guard({.applies = [this](peer::About about) { return !pinned_among(about).empty(); },
                     .check = [this](NodeId node, peer::About about) -> Result<void> {
                         for (const KeyspaceId keyspace : pinned_among(about)) {
                             TRY(check(node, keyspace));
                         }
                         return {};
                     },
                     .note =
                         [this](NodeId other, peer::Service service, peer::About about,
                                const peer::Traffic& more) {
                             for (const KeyspaceId keyspace : pinned_among(about)) {
                                 note(other, service, keyspace, more);
                             }
                         }});
}

std::vector<KeyspaceId> Border::pinned_among(peer::About about) const {
    const directory::State& state = directory_();
    std::vector<KeyspaceId> pinned;
    for (const GroupId group : about) {
        const directory::Branch* const branch = state.find(group);
        if (branch != nullptr && state.find(branch->keyspace)->pin.is_set() &&
            std::ranges::count(pinned, branch->keyspace) == 0) {
            pinned.push_back(branch->keyspace);
        }
    }
    return pinned;
}

bool Border::admits(NodeId node, KeyspaceId keyspace) const {
    const directory::Keyspace* const found = directory_().find(keyspace);
    return found == nullptr || directory::may_hold(directory_(), *found, node);
}

Result<void> Border::check(NodeId node, KeyspaceId keyspace) const {
    if (admits(node, keyspace)) {
        return {};
    }
    const directory::State& state = directory_();
    const directory::Keyspace& its = *state.find(keyspace);
    return fail(Errc::kInvalid,
                "PINNED keyspace '{}' stays in {}, and this node is outside; connect to {}",
                its.name, directory::list_of(state, its.pin.regions), nodes_inside(state, its));
}

Result<void> Border::check_here(KeyspaceId keyspace) {
    Result<void> here = check(here_, keyspace);
    if (!here) {
        note(here_, peer::Service::kPartitions, keyspace, {.refused = 1});
    }
    return here;
}

void Border::note(NodeId other, peer::Service service, KeyspaceId keyspace,
                  const peer::Traffic& more) {
    const directory::State& state = directory_();
    const directory::Member* const member = state.find(other);
    const Way way{keyspace, service, member == nullptr ? model::RegionId{} : member->region};
    if (!ledger_.contains(way)) {
        std::erase_if(ledger_, [&state](const auto& line) {
            return state.find(std::get<KeyspaceId>(line.first)) == nullptr;
        });
    }
    peer::Traffic& sum = ledger_[way];
    sum.calls += more.calls;
    sum.sent_bytes += more.sent_bytes;
    sum.received_bytes += more.received_bytes;
    sum.refused += more.refused;
}

}  // namespace distkv::coordinator
