// A question to a partition, tried until it is answered or its budget is spent.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/format.h"
#include "base/mutant.h"
#include "base/overloaded.h"
#include "coordinator/coordinator.h"
#include "time/duration_text.h"

namespace distkv::coordinator {

using base::Errc;
using base::GroupId;
using base::NodeId;
using base::Result;
using consistency::Next;
using world::Task;

namespace {

// The pause between two questions to a branch that has not caught up.
constexpr time::Duration kLook = std::chrono::milliseconds(20);

// A read that may do without the home gives it this long. An attempt is not cut short.
constexpr time::Duration kHomeMissedAfter = std::chrono::milliseconds(500);

// A node that cannot follow the directory retries only as often as it takes to find a leader.
constexpr int kRetriesIfLeftBehind = 3;

// Adds up the failed attempts at each node, and the pauses before them.
class TimeUsed {
public:
    explicit TimeUsed(time::MonoTime start) : since_(start) {}

    void by(NodeId node, time::MonoTime until) {
        used_[node] += until - std::exchange(since_, until);
    }

    // Names the node that took the most time.
    [[nodiscard]] std::string text() const {
        const auto most =
            std::ranges::max_element(used_, {}, [](const auto& one) { return one.second; });
        return most == used_.end() ? ""
                                   : fmt::format("; {} was spent waiting for node {}",
                                                 time::to_text(most->second), most->first);
    }

private:
    time::MonoTime since_;
    std::map<NodeId, time::Duration> used_;
};

bool writes(const Asked& asked) {
    const auto* request = std::get_if<model::Request>(&asked);
    return request != nullptr && request->writes();
}

void note_route(Asked& asked, std::uint64_t policy_version, std::uint64_t epoch) {
    std::visit(
        [&](auto& each) {
            each.policy_version = policy_version;
            if constexpr (requires { each.context; }) {
                each.epoch = epoch;
            }
        },
        asked);
}

// Notes in a write that an attempt may have taken effect. Returns whether any has.
bool note_doubt(Asked& asked, const base::Error& error) {
    if (!writes(asked) || MUTANT(coordinator_forgets_attempts)) {
        return false;
    }
    // A corrupt answer says as little as no answer.
    bool& is_repeated = std::get<model::Request>(asked).is_repeated;
    is_repeated = is_repeated || error.code == Errc::kUnknown || error.code == Errc::kCorrupt;
    return is_repeated;
}

// Whether another attempt would get the same error.
bool is_final(Errc code) {
    return code == Errc::kInvalid || code == Errc::kFull || code == Errc::kOrphaned ||
           code == Errc::kSessionLost;
}

// A client's orphan may still be applied, so its outcome stays unknown. The sender of a repair
// needs to know that the repair is an orphan itself.
bool is_orphaned_repair(const model::Request* request, const base::Error& error) {
    return error.code == Errc::kOrphaned && request != nullptr &&
           request->id.incarnation == partition::kRepairIncarnation;
}

std::unexpected<base::Error> giving_up(const base::Error& last, bool may_have_happened) {
    if (may_have_happened) {
        const char* const why =
            is_final(last.code) ? "one attempt got no reply, and its retry failed: " : "";
        return base::fail(Errc::kUnknown,
                          fmt::format("it may have happened: {}{}", why, last.detail));
    }
    return base::fail(is_final(last.code) ? last.code : Errc::kRetry, last.detail);
}

template <class T>
Result<T> keeping_doubt(Result<T> result, bool may_have_happened) {
    return result || !may_have_happened ? std::move(result) : giving_up(result.error(), true);
}

struct KeyspaceOf {
    auto operator()(
        const base::OneOf<model::Request, model::Scan, model::JournalQuery> auto& one) const {
        return one.context.keyspace;
    }
    model::KeyspaceId operator()(const auto& one) const { return one.keyspace; }
};

// A home that refuses while it is wanted elsewhere is probably handing over. The news of that takes
// up to two round trips, and an attempt that is under way then only delays the one that succeeds.
// The limit is for a home that stays after all.
time::Duration hand_over_time(time::Duration round_trip) {
    return std::min<time::Duration>(2 * round_trip, std::chrono::milliseconds(750));
}

// After a redirect that names no other leader, the home may have left the group `former` before
// the directory here knows it. Asking there again would waste a round trip, so the caller allows
// that long. If `former` is set, the pause ends as soon as the route changes.
Task<void> await_retry(world::World& world, time::Duration pause, time::Budget budget,
                       GroupId former, auto route) {
    const time::MonoTime again = std::min(world.mono_now() + pause, budget.deadline());
    if (former == GroupId{}) {
        co_await world.sleep_until(again);
        co_return;
    }
    for (auto now = route(); now && now->group == former && world.mono_now() < again;
         now = route()) {
        co_await world.sleep_until(std::min(again, world.mono_now() + kLook));
    }
}

}  // namespace

// Where a question goes, from one attempt to the next.
struct Coordinator::Errand {
    Errand(Coordinator& coordinator, Asked& asked, model::SlotId slot)
        : owner(coordinator),
          request(std::get_if<model::Request>(&asked)),
          step(std::get_if<partition::TxnCall>(&asked)),
          context(level_context_of(asked)) {
        const consistency::Need need = need_of(asked);
        needs_homes =
            need.is_snapshot && request != nullptr && owner.spans_partitions(*request, slot);
        is_nearby = !need.needs_home() && !needs_homes;
    }

    // In an active keyspace the client's own branch counts as the home.
    Result<Route> route_home(model::KeyspaceId keyspace, model::SlotId slot) {
        if (context == nullptr) {
            return route_without_level(keyspace, slot);
        }
        if (request != nullptr && request->is_repeated && context->branch == GroupId{}) {
            context->branch = last_home;
        }
        const Route home = TRY(owner.route_write(*context, slot));
        if (context->passes_closed && !home.is_closed && request != nullptr && request->clears) {
            return base::fail(Errc::kInvalid, "only a keyspace with access=closed is emptied so");
        }
        // The home of a partition that has become primary remembers only its own answers.
        if (home.rules().has_home && context->was_active && request != nullptr &&
            request->is_repeated && context->branch != home.group) {
            return base::fail(Errc::kInvalid, "the mode of the partition has changed");
        }
        last_home = home.group;
        if (home.rules().has_peers) {
            CHECK(context->branch == GroupId{} || context->branch == home.group,
                  "only the branch that may have run a write knows its id");
            owner.prepare_for_active(*context, home);
        }
        return home;
    }

    // Transactions stop as soon as a keyspace is to become active, and those under way can end.
    [[nodiscard]] Result<Route> route_without_level(model::KeyspaceId keyspace,
                                                    model::SlotId slot) const {
        const Route home = TRY(owner.route(keyspace, slot));
        if (step == nullptr) {
            return home.rules().has_past ? Result<Route>(home)
                                         : consistency::needs_primary("a read of the past");
        }
        const bool begins = std::holds_alternative<partition::Fetch>(step->step) ||
                            std::holds_alternative<partition::FetchPast>(step->step);
        if (begins && (!home.rules().has_transactions ||
                       !owner.parts_.directory().find(keyspace)->rules().has_transactions)) {
            return consistency::needs_primary("a transaction over several partitions");
        }
        return home;
    }

    // A read with `ap` turns to the nearest replica.
    void check_home(GroupId home) {
        if (is_nearby || needs_homes || context == nullptr ||
            context->on_partition == model::OnPartition::kConsistent) {
            return;
        }
        const time::MonoTime now = owner.parts_.world.mono_now();
        home_asked_at = home_asked_at.value_or(now);
        if (now - *home_asked_at >= kHomeMissedAfter || owner.is_out_of_reach(home) ||
            is_in_a_minority(home)) {
            is_nearby = consistency::without_home(*context) == Next::kNearby;
        }
    }

    // Whether this node has a replica of the group, and most of the others are silent.
    [[nodiscard]] bool is_in_a_minority(GroupId group) const {
        const directory::Branch* const branch = owner.parts_.directory().find(group);
        if (branch == nullptr ||
            (owner.parts_.host.find(group) == nullptr && !owner.sibling_with(group))) {
            return false;
        }
        const auto silent = std::ranges::count_if(branch->replicas, [this](const auto& at) {
            return owner.is_out_of_reach(at.second.node);
        });
        return 2 * silent > std::ssize(branch->replicas);
    }

    // An active branch that has no copy yet says kNotFound. The nearest other one then serves,
    // unless an attempt may have taken effect. Returns whether there is one to ask.
    bool avoids_copying(const Route& where, model::SlotId slot, Errc refusal) {
        if (refusal != Errc::kNotFound || !where.rules().has_peers || where.is_closed ||
            came_with_branch || (request != nullptr && request->is_repeated)) {
            return false;
        }
        copying.insert(where.group);
        const Result<Route> first = owner.route(context->keyspace, slot);
        const auto other = first ? owner.nearest_branch(first->group, copying) : std::nullopt;
        context->branch = other.value_or(GroupId{});
        if (!other) {
            copying.clear();
        }
        return other.has_value();
    }

    [[nodiscard]] base::Error final_if_left_behind(base::Error error) const {
        if (failures < kRetriesIfLeftBehind || !owner.parts_.is_left_behind()) {
            return error;
        }
        return {Errc::kFull,
                "the disk of this node is full, so it cannot learn where the home is now; use "
                "another node, or free some space"};
    }

    [[nodiscard]] bool is_to_move(GroupId home) const {
        const directory::State& state = owner.parts_.directory();
        return state.find(home) != nullptr && state.home_wanted(home).has_value();
    }

    // A follower may come first. Its refusal decides nothing.
    NodeId pick(const consistency::Need& need, GroupId group) {
        const bool is_first = !is_at_follower && failures == 0 && (is_nearby || need.needs_home());
        const auto follower = is_first ? owner.follower_for(need, group) : std::nullopt;
        is_at_follower = follower.has_value();
        if (follower) {
            return *follower;
        }
        return is_nearby || need.needs_home() ? owner.node_for(need, group, failures)
                                              : owner.likely_leader(group);
    }

    void note_answer(const Route& where, NodeId node, std::uint64_t admitted,
                     const Answered& answer) const {
        owner.retries_.succeeded();
        if (context == nullptr) {
            return;
        }
        if (request != nullptr) {
            const auto& reply = std::get<model::Reply>(answer);
            owner.certify(*request, where.group, node, reply);
            owner.add_region(*context, where, reply.at, reply.vector);
            owner.add_answer(*context, admitted, reply.at, request->writes());
            add_snapshot(*context, reply);
        } else if (const auto* const page = std::get_if<model::ScanPage>(&answer)) {
            owner.add_region(*context, where, page->at);
            owner.add_answer(*context, admitted, page->at, false);
        }
        owner.counts_.local += failures == 0 && node == owner.parts_.world.node() ? 1 : 0;
        owner.counts_.downgrades +=
            context->level != level && context->level == model::Level::kEventual ? 1 : 0;
    }

    // Makes the attempt the parent of the steps that the replica has added.
    void explain(const Route& where, NodeId node, model::Span span,
                 const Result<Answered>& answer) {
        model::Step asked{.node = owner.parts_.world.node(),
                          .group = where.group,
                          .span = span,
                          .asked = node,
                          .choice = choice_for(consistency::need_of(*context), where.mode)};
        if (context->level != level && context->level == model::Level::kEventual) {
            asked.choice = model::Choice::kDowngraded;
        } else if (asked.choice == model::Choice::kNearest && !is_nearby) {
            asked.choice = needs_homes ? model::Choice::kHomeLeader : model::Choice::kHomeAfterLag;
        }
        if (answer) {
            asked.at = std::get<model::Reply>(*answer).at;
            asked.age_us = std::get<model::Reply>(*answer).age_us;
        } else {
            asked.error = answer.error();
        }
        context->explanation->enclose(steps_explained, std::move(asked));
        steps_explained = context->explanation->steps.size();
    }

    Coordinator& owner;
    model::Request* const request;         // Null for other questions.
    const partition::TxnCall* const step;  // Likewise.
    model::Context* const context;         // Null for a question without a level.
    const model::Level level = context == nullptr ? model::Level() : context->level;  // As asked.
    const bool came_with_branch = context != nullptr && context->branch != GroupId{};
    std::set<GroupId> copying;
    bool needs_homes = false;  // One command reads a snapshot of several partitions.
    bool is_nearby = false;    // Else it goes to the home.
    bool is_at_follower = false;
    int failures = 0;
    std::size_t steps_explained = 0;  // Those of earlier attempts.
    GroupId last_home;
    std::optional<time::MonoTime> home_asked_at;
};

Task<Result<Answered>> Coordinator::keep_trying(model::SlotId slot, Asked asked,
                                                time::Budget budget) {
    const model::KeyspaceId keyspace = std::visit(KeyspaceOf{}, asked);
    Errand errand(*this, asked, slot);
    const model::Request* const request = errand.request;
    model::Context* const context = errand.context;
    CHECK(!writes(asked) || request->id.sequence != 0, "only a write with an id may be retried");
    Backoff backoff(parts_.world.rng());
    bool may_have_happened = request != nullptr && request->is_repeated;
    base::Error last{Errc::kRetry, "the timeout passed before the first attempt"};
    TimeUsed used(parts_.world.mono_now());
    const auto route = [&] { return errand.route_home(keyspace, slot); };
    while (!budget.spent(parts_.world.mono_now()) && !is_final(last.code)) {
        // Route again each time: the directory may have changed.
        const Route home = CO_TRY(keeping_doubt(route(), may_have_happened));
        errand.check_home(home.group);
        const Route where = errand.is_nearby ? CO_TRY(route_nearby(*context, slot)) : home;
        note_route(asked, where.policy_version, context != nullptr ? where.epoch_for(*context) : 0);
        const auto admitted = context != nullptr ? admit(*context) : std::uint64_t{0};
        if (!admitted) {
            last = admitted.error();
            break;
        }
        const NodeId node = errand.pick(need_of(asked), where.group);
        const time::MonoTime began = parts_.world.mono_now();
        Result<Answered> answer = co_await attempt(node, where.group, asked, budget);
        const time::Duration took = parts_.world.mono_now() - began;
        if (explanation_of(asked) != nullptr) {
            errand.explain(where, node, model::Span::of(began, began + took), answer);
        }
        if (answer) {
            errand.note_answer(where, node, *admitted, *answer);
            co_return answer;
        }
        last = std::move(answer).error();
        used.by(node, parts_.world.mono_now());
        if (is_final(last.code)) {
            break;
        }
        if (errand.is_at_follower || errand.avoids_copying(where, slot, last.code)) {
            continue;
        }
        may_have_happened = note_doubt(asked, last);
        last = errand.final_if_left_behind(std::move(last));
        ++counts_.retries;
        const bool is_first = errand.failures++ == 0;
        const bool is_redirect = last.code == Errc::kRedirect;
        if (errand.is_nearby) {
            const bool is_misled = is_first && is_redirect && likely_leader(where.group) != node;
            const Next next =
                consistency::after_lag(*context, where.group == home.group, is_misled);
            if (next == Next::kFail) {
                co_return base::fail(Errc::kRedirect, last.detail);
            }
            errand.is_nearby = next == Next::kNearby;
            co_await parts_.world.sleep_for(!is_first && errand.is_nearby ? kLook
                                                                          : time::Duration::zero());
            continue;
        }
        const bool moved = is_redirect && likely_leader(where.group) == node;
        const auto pause = std::max(backoff.next(retries_), moved ? took : time::Duration{});
        co_await await_retry(parts_.world, pause, budget, moved ? where.group : GroupId{}, route);
        if ((moved || last.code == Errc::kRetry) && errand.is_to_move(where.group)) {
            co_await await_retry(parts_.world, hand_over_time(took), budget, where.group, route);
        }
    }
    last.detail += budget.spent(parts_.world.mono_now()) ? used.text() : "";
    counts_.unknown += may_have_happened ? 1 : 0;
    co_return giving_up(last, may_have_happened && !is_orphaned_repair(request, last));
}

// The first node of a branch may answer only that another one leads it.
Task<Result<model::EventPage>> Coordinator::listen(model::EventQuery query) {
    const model::Context context{.keyspace = query.keyspace};
    Result<Answered> answer;
    for (const bool nearby : {true, true, false}) {
        const Route where =
            CO_TRY(nearby ? route_nearby(context, query.slot) : route_write(context, query.slot));
        query.policy_version = where.policy_version;
        answer = co_await attempt(
            likely_leader(where.group), where.group, query,
            time::Budget::starting(parts_.world.mono_now(), time::kDefaultTimeout));
        if (answer) {
            break;
        }
    }
    co_return answer_to<model::EventQuery>(std::move(answer));
}

}  // namespace distkv::coordinator
