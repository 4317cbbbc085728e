#include "control/enrolment.h"

namespace distkv::control {

namespace {

constexpr Duration kJoinTimeout = 5s;
constexpr Duration kJoinAgainAfter = 200ms;
constexpr Duration kLookForLossEvery = 1s;

// The first replica id that the directory issues.
constexpr raft::ReplicaId kFirstReplica{1};

}  // namespace

Task<Result<void>> Enrolment::run() {
    // The clock's floor is above all stamps of earlier lives.
    client_.addresses().learn({{.node = world_.node(),
                                .replica = {},
                                .endpoint = options_.info.endpoints.peer,
                                .said = clock_.floor()}});
    while (!is_known()) {
        auto enrolling = options_.founds ? found() : join();
        const Result<void> step = co_await std::move(enrolling);
        if (!step && step.error().code == Errc::kInvalid) {
            world_.log().error("not_enrolled", {{"why", step.error().detail}});
            co_return step;
        }
        if (!step) {
            world_.log().debug("not_enrolled_yet", {{"why", to_string(step.error())}});
        }
        if (!is_known()) {
            co_await world_.sleep_for(kJoinAgainAfter);
        }
    }
    for (Result<void> told = co_await update(); !told; told = co_await update()) {
        if (told.error().code == Errc::kInvalid) {
            world_.log().error("not_enrolled", {{"why", told.error().detail}});
            co_return told;
        }
        co_await world_.sleep_for(kJoinAgainAfter);
    }
    world_.log().info("enrolled", {{"node", world_.node()}});
    co_return Result<void>();
}

// Reports this node's address and software, which may have changed. It does so at each start, even
// if the directory seems to know them. An earlier report may still be on its way, and if that named
// newer software, the cluster would count on features that this one lacks.
Task<Result<void>> Enrolment::update() {
    // Stamp it above the last known report, whatever clock stamped that one.
    Hlc said = CO_TRY(co_await clock_.stamp());
    if (const directory::Member* const known = client_.state().find(world_.node())) {
        said = std::max(said, Hlc{known->said.word + 1});
    }
    const directory::UpdateMember command{.node = world_.node(),
                                          .incarnation = options_.incarnation,
                                          .info = options_.info,
                                          .said = said};
    CO_TRY(co_await client_.submit_within(kJoinTimeout, command));
    if (!options_.place.empty()) {
        const auto placed = co_await client_.submit_within(
            kJoinTimeout, directory::AddRegion{options_.region, options_.place});
        if (!placed) {  // The node can serve without it.
            world_.log().warn("region_not_placed", {{"why", placed.error().detail}});
        }
    }
    co_return Result<void>();
}

bool Enrolment::is_known() const {
    return !is_lost() && client_.state().find(options_.incarnation) != nullptr;
}

Task<void> Enrolment::await_loss() {
    while (!is_lost()) {
        co_await world_.sleep_aligned(kLookForLossEvery);
    }
    options_.founds.reset();
}

bool Enrolment::is_lost() const {
    // A replica that has reported itself hears no leader, so after a crash only its seat tells.
    if (const multiraft::GroupView* const here = host_.find(kDirectoryGroup);
        here != nullptr && here->core.is_guarded()) {
        return here->core.has_diverged() ||
               std::ranges::any_of(client_.addresses().seats(), [&](const Seat& seat) {
                   return seat.node == world_.node() && seat.replica > here->replica;
               });
    }
    return std::ranges::any_of(host_.lost(),
                               [](const auto& lost) { return lost.group == kDirectoryGroup; });
}

Task<Result<void>> Enrolment::found() {
    CHECK(options_.founds.has_value(), "only the first node founds a cluster");
    if (is_lost()) {
        co_return co_await join();
    }
    if (host_.find(kDirectoryGroup) == nullptr) {
        CO_TRY(co_await host_.create({.group = kDirectoryGroup,
                                      .replica = kFirstReplica,
                                      .membership = {.voters = {{.id = kFirstReplica}}}}));
    }
    // The cluster may have been founded long ago, and have another leader.
    if (client_.leads_in_term() == 0 || client_.state().exists()) {
        co_return Result<void>();
    }
    directory::Bootstrap bootstrap = *options_.founds;
    bootstrap.created = CO_TRY(co_await clock_.stamp());
    bootstrap.region = options_.region;
    bootstrap.incarnation = options_.incarnation;
    bootstrap.info = options_.info;
    if (bootstrap.partitions == directory::kAutoPartitions &&
        bootstrap.feature_level < model::kFeatureLevel2) {
        bootstrap.partitions = directory::kFixedPartitionsDefault;
    }
    co_return co_await client_.submit_within(kJoinTimeout, std::move(bootstrap));
}

Task<Result<void>> Enrolment::join() {
    const Hlc now = CO_TRY(co_await clock_.stamp());
    const directory::Join join{.incarnation = options_.incarnation,
                               .region = options_.region,
                               .info = options_.info,
                               .said = now};
    const directory::Answer answer = CO_TRY(
        co_await client_.submit(join, time::Budget::starting(world_.mono_now(), kJoinTimeout)));
    if (answer.node != world_.node()) {
        co_return fail(Errc::kInvalid,
                       "this data directory belongs to node {}, but was started as node {}",
                       answer.node, world_.node());
    }
    co_return co_await take_seat(answer.replica);
}

// This comes before the replica is given up, so that it is repeated after a crash.
Task<Result<void>> Enrolment::rejoin() {
    const multiraft::GroupView& here = *host_.find(kDirectoryGroup);
    if (here.applied.at.index < here.core.commit()) {
        co_return fail(Errc::kRetry, "the metadata group has not applied its log yet");
    }
    const directory::Answer answer = CO_TRY(
        co_await client_.submit(directory::Rejoin::of(world_.node(), client_.state().contents()),
                                time::Budget::starting(world_.mono_now(), kJoinTimeout)));
    if (answer.node != world_.node()) {
        co_return fail(Errc::kInvalid, std::string(kKnowsMore));
    }
    world_.log().error("directory_diverged",
                       {{"why",
                         "the other nodes have lost changes of the cluster's metadata, as after a "
                         "start on an old disk; this node takes their metadata"}});
    co_return Result<void>();
}

// The answer was made after this process started, so it is new enough to create a replica from.
Task<Result<void>> Enrolment::take_seat(raft::ReplicaId replica) {
    if (is_lost()) {
        if (const auto* const here = host_.find(kDirectoryGroup);
            here != nullptr && here->core.has_diverged()) {
            CO_TRY(co_await rejoin());
        }
        const directory::Answer answer = CO_TRY(co_await client_.submit(
            directory::ReplicaLost{
                .group = directory::kDirectoryGroup, .replica = replica, .node = world_.node()},
            time::Budget::starting(world_.mono_now(), kJoinTimeout)));
        CO_TRY(co_await host_.destroy(kDirectoryGroup));
        replica = answer.replica;
    }
    if (replica == raft::kNobody || host_.find(kDirectoryGroup) != nullptr) {
        co_return Result<void>();
    }
    co_return co_await host_.create(
        {.group = kDirectoryGroup, .replica = replica, .membership = {}});
}

}  // namespace distkv::control
