// Whom a node of a large cluster probes, and what it believes of the others (decision 74).
#include <iterator>

#include "control/probes/probes.h"

namespace distkv::control {

namespace {

constexpr Duration kHearsayTimeout = 1s;
constexpr Duration kPulsedFor = 10s;  // After a call was overdue, and while it stays silent.

bool has_left(const directory::State& state, NodeId node) {
    const directory::Member* const member = state.find(node);
    return member == nullptr ? node < state.cluster().next_node : member->is_removed();
}

}  // namespace

// ---- The panel

void Probes::follow_panel() {
    const directory::State& state = addresses_.state();
    const multiraft::GroupView* const here = host_.find(kDirectoryGroup);
    const raft::Membership none;
    const raft::Membership& group = here == nullptr ? none : here->core.membership();
    std::pair now_for(state.revision(), group.all_voters());
    const bool is_other = now_for != panel_for_;
    const bool was_large = is_large();
    if (is_other) {
        panel_for_ = std::move(now_for);
        panel_ = panel_of(state, group, world_.node());
    }
    const auto is_over = [&](const auto& at) { return now() - at.second >= kUpFor; };
    if ((std::erase_if(guests_, is_over) > 0 || is_other) && (was_large || is_large())) {
        const std::vector<NodeId> members = watched();
        std::set<NodeId> probed(members.begin(), members.end());
        for (const NodeId guest : std::views::keys(guests_)) {
            probed.insert(guest);
        }
        set_probed(std::move(probed));
    }
    choose_pulses();
}

void Probes::set_probed(std::set<NodeId> probed) {
    const directory::State& state = addresses_.state();
    const auto is_gone = [&state](NodeId node) { return has_left(state, node); };
    probed_ = std::move(probed);
    sightings_.forget(is_gone);
    hearsay_.forget(is_gone);
    std::erase_if(off_by_hearsay_, is_gone);
    std::erase_if(overdue_, [&](const auto& at) { return is_gone(at.first); });
    std::erase_if(heard_, [&](const auto& at) { return is_gone(at.first); });
    for (auto& [node, at] : answered_) {
        at = is_gone(node) ? std::min(at, now()) : at;
    }
    for (const NodeId node : addresses_.others()) {
        if (!panel_ || probed_.contains(node)) {
            take_first_hand(node);
        } else if (!is_hearsay(node)) {
            take_second_hand(node);
        }
    }
    if (!panel_ || panel_->is_of_a_voter) {
        hearsay_ = {};
    }
}

// A node that enters the panel has the usual time to send its first probe.
void Probes::take_first_hand(NodeId node) {
    if (!is_hearsay(node)) {
        return;
    }
    Heard& heard = heard_.at(node);
    heard.at = now() - *heard_ago(node);
    heard.is_hearsay = heard.is_vouched = false;
    answered_[node] = std::min(answered_[node], now());
    off_by_hearsay_.erase(node);
}

// Until a voter speaks of the node, all stays as it was. An unknown one does not count as down.
void Probes::take_second_hand(NodeId node) {
    const Sighting* const said = hearsay_.find(node);
    const bool answers =
        said != nullptr ? said->answers : !answered_.contains(node) || silence_of(node) < kHeardFor;
    const bool is_vouched =
        said != nullptr ? said->is_heard : heard_ago(node).value_or(0s) < kUpFor;
    MonoTime& answered = answered_.try_emplace(node, MonoTime::max()).first->second;
    answered = answers ? MonoTime::max() : std::min(answered, now() - kHeardFor);
    clocks_.forget(node);
    round_trips_.erase(node);
    Heard& heard = heard_[node];
    if (!std::exchange(heard.is_hearsay, true) || heard.is_vouched != is_vouched) {
        heard.at = now();
    }
    heard.is_vouched = is_vouched;
    if (said == nullptr) {
        return;
    }
    if (!std::ranges::equal(std::views::keys(heard.leads), said->leads)) {
        heard.at = is_vouched ? now() : heard.at;
        heard.leads.clear();
        for (const GroupId group : said->leads) {
            heard.leads.emplace(group, 0);
        }
    }
    heard.conditions = said->conditions;
    heard.ahead = said->ahead;
    note_room(node, said->conditions);
    if (said->clock_is_off) {
        off_by_hearsay_.insert(node);
    } else {
        off_by_hearsay_.erase(node);
    }
    if (said->disk) {
        gossip_.take_hearsay(node, *said->disk, said->lacks_clock_bound);
    }
}

// A node with a newer directory may have this one on its panel, and would take it for dead. So it
// is probed in return, as a *guest*. Returns whether the probe counts.
bool Probes::admit(NodeId from, const Probe& probe) {
    if (!panel_) {
        return true;
    }
    if (probe.revision > addresses_.state().revision()) {
        guests_[from] = now();
        probed_.insert(from);
        take_first_hand(from);
    }
    return probed_.contains(from);
}

bool Probes::is_hearsay(NodeId node) const {
    const auto found = heard_.find(node);
    return found != heard_.end() && found->second.is_hearsay;
}

std::set<NodeId> Probes::hears_of() const {
    const std::vector<NodeId> direct = hears();
    std::set<NodeId> all(direct.begin(), direct.end());
    for (const auto& [node, heard] : heard_) {
        const Sighting* const said = heard.is_hearsay ? hearsay_.find(node) : nullptr;
        if (said != nullptr && said->is_heard && hearsay_.has_news_since(now() - kHeardFor)) {
            all.insert(node);
        }
    }
    return all;
}

// ---- Links

// Pulses go to the panel, and to one node of each region, which stands for its distance. They also
// go to nodes that leave calls waiting, so that later calls avoid them or take a detour.
void Probes::choose_pulses() {
    calls_.set_shares_connections(is_large());
    if (!panel_ || !world_.is_first_reactor()) {
        host_.spare_pulses(panel_ ? std::optional(std::vector<world::Address>{}) : std::nullopt);
        return;
    }
    const directory::State& state = addresses_.state();
    const auto is_silent = [this](NodeId node) {
        return host_.is_silent(world::control_address(node));
    };
    std::erase_if(measured_in_,
                  [&](const auto& at) { return !is_up(at.second) || is_silent(at.second); });
    const auto offer = [&](NodeId node) {
        const directory::Member* const member = state.find(node);
        if (member != nullptr && !measured_in_.contains(member->region) && node != here() &&
            is_up(node) && !is_silent(node)) {
            measured_in_.emplace(member->region, node);
        }
    };
    std::ranges::for_each(probed_, offer);
    if (measured_in_.size() < state.cluster().regions.size()) {
        std::ranges::for_each(std::views::keys(state.contents().members), offer);
    }
    std::set<NodeId> late = calls_.overdue(kOverdueAfter);
    for (const auto& [reactor, report] : reports_) {
        late.insert(report.overdue.begin(), report.overdue.end());
    }
    for (const NodeId node : late) {
        overdue_[node] = now();
    }
    std::erase_if(overdue_, [&](const auto& at) {
        return now() - at.second > kPulsedFor && !is_silent(at.first);
    });
    std::set<NodeId> nodes = probed_;
    std::ranges::copy(std::views::values(measured_in_), std::inserter(nodes, nodes.end()));
    std::ranges::copy(std::views::keys(overdue_), std::inserter(nodes, nodes.end()));
    std::vector<world::Address> addresses;
    std::ranges::transform(nodes, std::back_inserter(addresses), world::control_address);
    host_.spare_pulses(std::move(addresses));
}

std::optional<NodeId> Probes::as_far_as(NodeId node) const {
    const directory::Member* const member = addresses_.state().find(node);
    const auto found = member == nullptr ? measured_in_.end() : measured_in_.find(member->region);
    return found == measured_in_.end() ? std::nullopt : std::optional(found->second);
}

// ---- Hearsay

void Probes::pass_on_or_ask() {
    if (!panel_->is_of_a_voter) {
        for (const NodeId voter : panel_->voters) {
            if (voters_asked_.insert(voter).second) {
                under_way_.spawn("hearsay", ask_voter(voter));
            }
        }
        return;
    }
    for (const NodeId node : panel_->members) {
        const auto ago = heard_ago(node);
        if (!ago && now() - began_ < kUpFor) {
            continue;  // It has not had the time.
        }
        Sighting seen{.is_heard = ago.value_or(kUpFor) < kUpFor,
                      .answers = silence_of(node) < kHeardFor,
                      .clock_is_off = clocks_.off().contains(node)};
        if (ago) {
            const Heard& heard = heard_.at(node);
            std::ranges::copy(std::views::keys(heard.leads),
                              std::inserter(seen.leads, seen.leads.end()));
            seen.conditions = heard.conditions;
            seen.ahead = heard.ahead;
        }
        if (const AddressGossip::Last* const last = gossip_.last_of(node)) {
            seen.lacks_clock_bound = last->news.lacks_clock_bound;
            seen.disk = last->news.disk;
        }
        sightings_.note(node, std::move(seen));
    }
}

void Probes::serve_hearsay() {
    calls_.serve(peer::Service::kHearsay,
                 [this](peer::Call&, Bytes question) -> Task<Result<Bytes>> {
                     if (!panel_ || !panel_->is_of_a_voter) {
                         co_return fail(Errc::kRetry, "this node does not probe all others");
                     }
                     co_return encode(sightings_.after(CO_TRY(decode_hearsay_cursor(question))));
                 });
}

Task<void> Probes::ask_voter(NodeId voter) {
    const HearsayCursor cursor = hearsay_.cursor_for(voter);
    const auto answer = co_await calls_.ask(world::control_address(voter), peer::Service::kHearsay,
                                            encode(cursor), kHearsayTimeout);
    voters_asked_.erase(voter);
    auto said = answer ? decode_sightings(*answer) : std::unexpected(answer.error());
    if (!said || !panel_) {
        co_return;
    }
    for (const NodeId node :
         hearsay_.take(voter, cursor, *std::move(said), now(), now() - kUpFor)) {
        if (is_hearsay(node)) {
            take_second_hand(node);
        }
    }
}

}  // namespace distkv::control
