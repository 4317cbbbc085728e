#include "orphans/worker.h"

#include "control/enrolment.h"
#include "orphans/active/dropped.h"
#include "orphans/fates.h"
#include "orphans/resolve.h"
#include "orphans/search.h"

namespace distkv::orphans {

using partition::Loss;

namespace {

constexpr Duration kLookEvery = 500ms;
// Requests that wait in the returning region get this long to reach the new home. Once they are
// listed, they would be refused.
constexpr Duration kRetriesArriveIn = 3s;
// A successor that cannot list the writes above its cut keeps them, so that clients can go on.
constexpr Duration kCutWithin = 10s;
constexpr int kWarnEvery = 20;  // Failures. The first ones are normal while a list is being made.
constexpr std::size_t kStepBytes = std::size_t{1} << 20;

// Whether the branch has its loss because it must make a cut before it becomes the home.
bool makes_cut(const Parts& parts, GroupId branch, const Loss& loss) {
    const directory::Branch* const found = parts.directory.state().find(branch);
    return found != nullptr && !loss.is_forgotten && found->cut != Hlc{} &&
           found->cut == loss.cutoff;
}

// Whether the replica on this node has diverged from its group, and has not reported that yet.
bool must_be_replaced(const Parts& parts, GroupId group) {
    const multiraft::GroupView* const here = parts.host.find(group);
    if (here == nullptr || !here->core.has_diverged() ||
        (here->core.is_outgrown() && here->applied.at.index < here->core.commit())) {
        return false;
    }
    const directory::Branch* const branch = parts.directory.state().find(group);
    return branch != nullptr && branch->replicas.contains(here->replica) &&
           !branch->replicas.at(here->replica).lost;
}

// Only groups that replicate to other regions record which writes two histories share. A guarded
// directory has its own way to compare them (control/enrolment.h).
bool cannot_list_orphans(const Parts& parts, GroupId group) {
    const multiraft::GroupView* const here = parts.host.find(group);
    if (here == nullptr || !here->core.is_outgrown()) {
        return false;
    }
    if (group == directory::kDirectoryGroup) {
        return !here->core.is_guarded();
    }
    const partition::GroupState& state = parts.store.find(group)->now().state;
    return must_be_replaced(parts, group) && state.is_decided() && !state.reaches_other_regions();
}

// One attempt to list the orphans of a branch, or of a voter that has diverged.
class Listing {
public:
    Listing(const Parts& parts, GroupId branch, const Loss& loss, KeyspaceId keyspace)
        : parts_(parts),
          branch_(branch),
          loss_(loss),
          keyspace_(keyspace),
          is_list_(listed_by(*parts.directory.state().find(keyspace)).has_value()),
          is_view_(!parts.directory.state().find(keyspace)->view.empty()),
          is_voter_(must_be_replaced(parts, branch)),
          search_(parts.store.find(branch)->now(), loss.cutoff,
                  loss.is_forgotten ? std::vector<directory::Failover>()
                                    : parts.directory.state().find(keyspace)->failovers) {}

    Task<Result<std::uint64_t>> run() {
        CO_TRY(search_.add_intents(parts_.store.find(branch_)->now().transactions));
        CO_TRY(co_await read_log());
        if (is_voter_ ? !must_be_replaced(parts_, branch_)
                      : parts_.partitions.follower.unlisted(branch_) != loss_) {
            co_return fail(Errc::kRetry, "this region's copy has another leader or home");
        }
        if (search_.end_log()) {
            if (makes_cut(parts_, branch_, loss_)) {
                co_return fail(
                    Errc::kNotFound,
                    "the log lacks writes after the point to which the failover rolled back");
            }
            const partition::TakeRow take =
                [this](partition::Copied::Row row) -> Task<Result<void>> {
                CO_TRY(search_.add_row(row));
                co_return co_await write_down(kStepBytes);
            };
            static_cast<void>(CO_TRY(co_await parts_.store.find(branch_)->copy(take)));
            search_.end_key();
        }
        CO_TRY(co_await write_down(0));
        co_return count_;
    }

private:
    Task<Result<void>> read_log() {
        // A voter does not know how much of its log the former leader has committed.
        const std::uint64_t last = is_voter_ ? parts_.host.find(branch_)->core.durable_last() : 0;
        for (std::uint64_t after = parts_.host.find(branch_)->core.log().cut().index;;) {
            const raft::Fetch rest{.first = after + 1, .last = last, .bytes_max = kStepBytes};
            auto reading = after < last ? parts_.host.read_log(branch_, rest)
                                        : parts_.host.committed(branch_, after, kStepBytes);
            const auto entries = CO_TRY(co_await std::move(reading));
            if (entries.empty()) {
                co_return Result<void>();
            }
            for (const raft::Entry& entry : entries) {
                if (entry.kind == raft::EntryKind::kNormal) {
                    CO_TRY(search_.add_entry(entry.body.view()));
                }
            }
            CHECK(entries.front().index == after + 1, "no entry is skipped");
            after = entries.back().index;
            CO_TRY(co_await write_down(kStepBytes));
            co_await parts_.world.yield();
        }
    }

    Task<Result<void>> write_down(std::size_t bytes_min) {
        if (search_.bytes_found() < bytes_min) {
            co_return Result<void>();
        }
        std::vector<Orphan> found = search_.take();
        // Unacknowledged writes to a list are repeated by their writers.
        std::erase_if(found, [&](const Orphan& one) { return is_list_ && one.never_acknowledged; });
        if (is_view_) {
            found.clear();  // It gets them again from its source.
        }
        for (Orphan& one : found) {
            one.write.reign = loss_.is_forgotten ? partition::kForgottenReign : one.write.reign;
        }
        // A successor has no home to ask. resolve_list() later removes writes that clients retry.
        // It also removes what owners finish again. A home judges that only after the finish, for
        // which it may need this branch as its standby.
        std::vector<partition::Fate> fates;
        if (!makes_cut(parts_, branch_, loss_)) {
            std::vector<Orphan> of_owners;
            std::ranges::copy_if(found, std::back_inserter(of_owners), &Orphan::is_of_an_owner);
            std::erase_if(found, std::mem_fn(&Orphan::is_of_an_owner));
            fates = CO_TRY(co_await ask_fates(parts_, keyspace_, found));
            std::ranges::move(of_owners, std::back_inserter(found));
        }
        fates.resize(found.size(), partition::Fate::kLost);
        std::vector<Orphan> lost;
        for (std::size_t i = 0; i < found.size(); ++i) {
            found[i].unsure = found[i].unsure || fates[i] == partition::Fate::kUnsure;
            if (fates[i] != partition::Fate::kPresent) {
                lost.push_back(std::move(found[i]));
            }
        }
        if (lost.empty()) {
            co_return Result<void>();
        }
        count_ += lost.size();
        if (loss_.is_forgotten) {
            CO_TRY(co_await report_forgotten(lost));
        }
        const directory::Branch* const branch = parts_.directory.state().find(branch_);
        const bool follows = branch != nullptr && !branch->is_home();
        const List list =
            CO_TRY(co_await List::find_or_make(parts_, branch_, follows || is_voter_));
        co_return co_await list.add(lost);
    }

    // Sessions, feeds and the operator learn of a loss from the directory. The cutoff of an idle
    // partition may be days old, so the report names the first lost write where that is known.
    Task<Result<void>> report_forgotten(const std::vector<Orphan>& lost) {
        const directory::Member* const self = parts_.directory.state().find(parts_.world.node());
        if (self == nullptr) {
            co_return fail(Errc::kRetry, "this node is still reading the cluster's metadata");
        }
        directory::FailOver report{.cause = directory::FailoverCause::kOldDisk,
                                   .homes = {{branch_, 0}},
                                   .to = self->region,
                                   .at = Hlc::at(parts_.clock.stamping_wall()),
                                   .forgotten_from = time::kHlcMax};
        for (const Orphan& one : lost) {
            const bool is_exact = one.kind != Kind::kGap && one.part == Part::kNone;
            report.forgotten_from = std::min(report.forgotten_from,
                                             is_exact ? one.write.at : Hlc{loss_.cutoff.word + 1});
            report.forgotten_until = std::max(report.forgotten_until, one.write.at);
        }
        static_cast<void>(
            CO_TRY(co_await parts_.directory.submit(std::move(report), parts_.budget())));
        co_return Result<void>();
    }

    const Parts& parts_;
    GroupId branch_;
    Loss loss_;
    KeyspaceId keyspace_;
    bool is_list_;
    bool is_view_;
    bool is_voter_;
    Search search_;
    std::uint64_t count_ = 0;
};

class Worker {
public:
    explicit Worker(const Parts& parts) : parts_(parts), tasks_(parts.world.scheduler()) {}

    void look() {
        for (const GroupId group : parts_.host.groups()) {
            if (parts_.partitions.follower.unlisted(group) && busy_.insert(group).second) {
                tasks_.spawn("list_orphans", list_branch(group));
            } else if (must_list_and_destroy(parts_, group) && busy_.insert(group).second) {
                tasks_.spawn("retire_replica", retire(group, list_and_destroy(parts_, group)));
            } else if (must_be_replaced(parts_, group) && busy_.insert(group).second) {
                tasks_.spawn("replace_voter", retire(group, list_and_replace(group)));
            }
        }
        const directory::State& state = parts_.directory.state();
        bool has_open = false;
        for (const List& list : List::all(parts_)) {
            const auto home = state.branch_of(list.own_keyspace(), {});
            if (!home || !parts_.host.is_current(*home) || parts_.store.find(*home) == nullptr) {
                continue;
            }
            const Seen now{parts_.store.find(*home)->now().tip(),
                           changes_of(state, list.keyspace())};
            Looked& looked = looked_[*home];
            if (looked.at != now.first && !std::exchange(looked.is_busy, true)) {
                tasks_.spawn("look_for_open_orphans", look_for_open(list, looked, now.first));
            }
            has_open = has_open || looked.has_open;
            if (resolved_[*home] != now && !awaits_retries(list) && busy_.insert(*home).second) {
                tasks_.spawn("resolve_orphans", resolve_list(list, *home, now));
            }
        }
        parts_.probes.set_condition(control::Condition::kOpenOrphans, has_open);
    }

private:
    using Seen = std::pair<partition::Tip, std::uint64_t>;

    struct Looked {
        std::optional<partition::Tip> at;
        bool has_open = false;
        bool is_busy = false;
    };

    // For the cluster's status. Resolving cannot tell: it waits for retries, and for other regions.
    static Task<void> look_for_open(List list, Looked& looked, partition::Tip at) {
        if (const auto all = co_await list.read()) {
            looked.at = at;
            looked.has_open = !std::ranges::all_of(*all, &Orphan::is_resolved);
        }
        looked.is_busy = false;
    }

    // A successor lists writes whose clients still wait for it. Asking for their fates would make
    // it refuse their retries.
    [[nodiscard]] bool awaits_retries(const List& list) const {
        const directory::Keyspace* const keyspace = parts_.directory.state().find(list.keyspace());
        return keyspace != nullptr &&
               std::ranges::any_of(keyspace->failovers, [this](const directory::Failover& one) {
                   return one.lossy > 0 &&
                          Hlc::at(parts_.clock.stamping_wall()) < one.finished.ahead_by(kCutWithin);
               });
    }

    Task<void> list_branch(GroupId branch) {
        CHECK(busy_.contains(branch), "one task at a time lists a branch");
        const MonoTime began = parts_.world.mono_now();
        for (; std::optional<Loss> loss = parts_.partitions.follower.unlisted(branch);
             co_await parts_.world.sleep_for(kLookEvery)) {
            const bool cuts = makes_cut(parts_, branch, *loss);
            if (!cuts && parts_.world.mono_now() < began + kRetriesArriveIn) {
                continue;
            }
            const Result<void> done = co_await list_and_take_back(branch, *loss, cuts);
            if (done) {
                parts_.partitions.follower.note_listed(branch, *loss);
            } else if (cuts && parts_.partitions.follower.unlisted(branch) == loss &&
                       (done.error().code == Errc::kNotFound ||
                        parts_.world.mono_now() > began + kCutWithin)) {
                co_await give_up_cut(branch, *loss, done.error());
            } else {
                note_failure("orphans_not_listed", branch, done.error());
            }
        }
        busy_.erase(branch);
    }

    Task<void> retire(GroupId group, Task<Result<void>> work) {
        if (const Result<void> done = co_await std::move(work); !done) {
            note_failure("orphans_not_listed", group, done.error());
        }
        busy_.erase(group);
    }

    Task<Result<void>> list_and_replace(GroupId group) {
        CO_TRY(co_await parts_.directory.catch_up(parts_.budget()));
        if (!must_be_replaced(parts_, group)) {
            co_return Result<void>();
        }
        const directory::ReplicaLost lost{group, parts_.host.find(group)->replica,
                                          parts_.world.node()};
        const Loss loss = CO_TRY(co_await ask_loss(parts_, group));
        if (!must_be_replaced(parts_, group)) {
            co_return Result<void>();
        }
        Listing listing(parts_, group, loss, parts_.directory.state().find(group)->keyspace);
        const std::uint64_t count = CO_TRY(co_await listing.run());
        parts_.world.log().error("voter_diverged", {{"group", group}, {"orphans", count}});
        static_cast<void>(CO_TRY(co_await parts_.directory.submit(lost, parts_.budget())));
        co_return Result<void>();
    }

    // The report must stop promising a cut before the branch shows what it keeps.
    Task<void> give_up_cut(GroupId branch, Loss loss, Error why) {
        const directory::Branch* const found = parts_.directory.state().find(branch);
        if (found == nullptr) {
            co_return;
        }
        const directory::GiveUpCut command{found->keyspace, loss.cutoff};
        if (co_await parts_.directory.submit(command, parts_.budget())) {
            parts_.world.mark(world::Mark::kCutGivenUp);
            parts_.world.log().warn("cut_given_up", {{"group", branch}, {"why", why}});
            parts_.partitions.follower.note_listed(branch, loss);
        } else {
            note_failure("orphans_not_listed", branch, why);
        }
    }

    Task<Result<void>> list_and_take_back(GroupId branch, Loss& loss, bool cuts) {
        const directory::Branch* const found = parts_.directory.state().find(branch);
        if (found == nullptr) {
            co_return fail(Errc::kRetry, "this region's copy was dropped");
        }
        Listing listing(parts_, branch, loss, found->keyspace);
        const std::uint64_t count = CO_TRY(co_await listing.run());
        parts_.world.log().info("orphans_listed", {{"group", branch}, {"count", count}});
        if (loss.tip.newest <= loss.cutoff) {
            co_return Result<void>();  // The successor had only intents to list.
        }
        if (loss.is_forgotten) {
            co_return Result<void>();  // Its epoch may go on, so only a copy can remove them.
        }
        const Result<void> undone = co_await parts_.partitions.follower.take_back(branch, loss);
        if (undone) {
            parts_.world.mark(world::Mark::kWritesTakenBack);
        }
        co_return cuts ? undone : Result<void>();  // A follower can be copied instead.
    }

    Task<void> resolve_list(List list, GroupId home, Seen seen) {
        CHECK(busy_.contains(home), "one task at a time resolves a list");
        Result<void> followed = co_await follow_keyspace(list);
        const auto resolved = co_await resolve(parts_, list, {});
        if (followed && resolved) {
            resolved_[home] = seen;
        } else {
            note_failure("orphans_not_resolved", home,
                         resolved ? followed.error() : resolved.error());
        }
        busy_.erase(home);
    }

    // A list holds data of its keyspace, so it has the same regions, and is dropped with it.
    Task<Result<void>> follow_keyspace(List list) {
        const directory::Keyspace* const keyspace = parts_.directory.state().find(list.keyspace());
        const directory::Keyspace* const own = parts_.directory.state().find(list.own_keyspace());
        if (own == nullptr || (keyspace != nullptr &&
                               std::ranges::is_permutation(own->regions, keyspace->places()))) {
            co_return Result<void>();
        }
        directory::Command command = directory::DropKeyspace{list.own_keyspace()};
        if (keyspace != nullptr) {
            std::vector<model::RegionId> regions = keyspace->places();
            // The home must move before its region can go; that takes a second command.
            const auto home = parts_.directory.state().branch_of(list.own_keyspace(), {});
            const model::RegionId now = parts_.directory.state().find(home.value())->region;
            if (std::ranges::count(regions, now) == 0) {
                regions.push_back(now);
            }
            command = directory::SetRegions{list.own_keyspace(), own->policy_version, regions};
        }
        static_cast<void>(
            CO_TRY(co_await parts_.directory.submit(std::move(command), parts_.budget())));
        co_return fail(Errc::kRetry, "the list is being updated to match its keyspace");
    }

    void note_failure(std::string_view event, GroupId group, const Error& error) {
        if (++failures_[group] % kWarnEvery == 0) {
            parts_.world.log().warn(event, {{"group", group}, {"why", to_string(error)}});
        }
    }

    const Parts& parts_;
    std::set<GroupId> busy_;
    std::map<GroupId, Seen> resolved_;
    std::map<GroupId, Looked> looked_;
    std::map<GroupId, int> failures_;
    world::Scope tasks_;  // Declared last, so its tasks end before the members they use.
};

}  // namespace

Task<Error> run_worker(Parts parts) {
    serve_fates(parts);
    Worker worker(parts);
    for (;;) {
        co_await parts.world.sleep_for(kLookEvery);
        if (std::ranges::any_of(parts.host.groups(),
                                [&](GroupId group) { return cannot_list_orphans(parts, group); })) {
            co_return fail(Errc::kInvalid, std::string(control::kIsOutgrown)).error();
        }
        worker.look();
    }
}

}  // namespace distkv::orphans
