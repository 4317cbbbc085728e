#include "orphans/fates.h"

namespace distkv::orphans {

using partition::Fate;
using partition::LostWrite;

namespace {

constexpr std::uint8_t kQuestionVersion = 1;
constexpr std::size_t kWritesMax = 1024;  // Per question.
constexpr int kAskAttempts = 4;
constexpr Duration kOutboxDrainsIn = std::chrono::milliseconds(50);

auto fields_of(auto& write) {
    return std::array{&write.request.coordinator,
                      &write.request.incarnation,
                      &write.request.sequence,
                      &write.reign,
                      &write.at.word,
                      &write.cutoff.word};
}

Task<Result<Bytes>> answer_fates(partition::Partitions& partitions, Bytes question) {
    base::Decoder in(question);
    static_cast<void>(CO_TRY(in.version(kQuestionVersion)));
    const GroupId home{CO_TRY(in.varint())};
    std::vector<LostWrite> writes;
    while (!in.rest().empty() && writes.size() < kWritesMax) {
        for (std::uint64_t* field : fields_of(writes.emplace_back())) {
            *field = CO_TRY(in.varint());
        }
    }
    CO_TRY(in.finish());
    const std::vector<Fate> fates =
        CO_TRY(co_await partitions.writes.judge(home, std::move(writes)));
    Bytes answer;
    for (const Fate fate : fates) {
        answer += static_cast<char>(fate);
    }
    co_return answer;
}

// A status counts once this branch has all writes in it. So when all peers have fenced a region,
// the branch has all that any of them will ever have of it.
Task<Result<Bytes>> answer_kept(partition::LocalReplicas& replicas, Bytes question) {
    base::Decoder in(question);
    static_cast<void>(CO_TRY(in.version(kQuestionVersion)));
    const GroupId home{CO_TRY(in.varint())};
    const std::uint64_t policy_version = CO_TRY(in.varint());
    CO_TRY(in.finish());
    const partition::ActiveLead& lead = CO_TRY(replicas.lead_now(home))->active;
    const partition::Record& record = replicas.store().find(home)->now();
    if (record.state.policy_version < policy_version || !record.state.is_home() ||
        record.peering.is_busy() || !lead.news.is_fenced(record.state)) {
        co_return fail(Errc::kRetry, "the remaining regions have not all heard of the drop yet");
    }
    base::Encoder out;
    record.seen.encode(out);
    out.varint(record.mark.at.term);
    base::write_fields(out, record.tenures);
    co_return std::move(out).take();
}

Task<Result<Bytes>> ask_home(const Parts& parts, GroupId home, peer::Service service,
                             Bytes question) {
    const NodeId leader = parts.probes.leader_of(home);
    if (leader == NodeId{}) {
        co_return fail(Errc::kRetry, "partition " + to_string(home) + " has no leader");
    }
    const world::Address at = world::replica_address(parts.directory.state(), home, leader);
    if (at == parts.world.address()) {
        auto answering = service == peer::Service::kFates
                             ? answer_fates(parts.partitions, std::move(question))
                             : answer_kept(parts.partitions.replicas, std::move(question));
        co_return co_await std::move(answering);
    }
    // All homes are asked at once, so the outbox towards a node may be full for a moment.
    for (int attempt = 1;; ++attempt) {
        auto answer = co_await parts.calls.ask(at, service, question, Parts::kTimeout);
        if (answer || answer.error().code != Errc::kRetry || attempt == kAskAttempts) {
            co_return answer;
        }
        co_await parts.world.sleep_for(kOutboxDrainsIn);
    }
}

Task<Result<Bytes>> ask_for_history(const Parts& parts, GroupId home) {
    const directory::State& directory = parts.directory.state();
    base::Encoder out;
    out.fixed(kQuestionVersion);
    out.varint(home.value);
    out.varint(directory.policy_version_of(*directory.find(home)));
    return ask_home(parts, home, peer::Service::kKept, std::move(out).take());
}

}  // namespace

void serve_fates(const Parts& parts) {
    parts.calls.serve(peer::Service::kFates,
                      [&partitions = parts.partitions](peer::Call&, Bytes asked) {
                          return answer_fates(partitions, std::move(asked));
                      });
    parts.calls.serve(peer::Service::kKept,
                      [&partitions = parts.partitions](peer::Call&, Bytes asked) {
                          return answer_kept(partitions.replicas, std::move(asked));
                      });
}

Task<Result<model::VersionVector>> ask_kept(const Parts& parts, GroupId home) {
    const Bytes answer = CO_TRY(co_await ask_for_history(parts, home));
    base::Decoder in(answer);
    co_return model::VersionVector::decode(in);
}

Task<Result<partition::Loss>> ask_loss(const Parts& parts, GroupId group) {
    const directory::Branch& branch = *parts.directory.state().find(group);
    const Bytes answer =
        CO_TRY(co_await ask_for_history(parts, branch.is_home() ? group : branch.follows));
    base::Decoder in(answer);
    const model::VersionVector seen = CO_TRY(model::VersionVector::decode(in));
    const std::uint64_t term = CO_TRY(in.varint());
    const auto tenures = CO_TRY(base::read_fields<partition::Tenures>(in));
    const multiraft::GroupView* const here = parts.host.find(group);
    if (here == nullptr || (here->core.term() != term && !here->core.is_outgrown()) ||
        here->applied.at.index < here->core.commit()) {
        co_return fail(Errc::kRetry,
                       "the leader has changed, or the replica is still applying its log");
    }
    const partition::Record& own = parts.store.find(group)->now();
    const Hlc newest = own.seen.newest();
    co_return partition::Loss{
        .tip = own.tip(),
        .cutoff = own.tenures.fork(newest, tenures, seen.newest()).value_or(newest),
        .is_forgotten = true};
}

Task<Result<std::vector<Fate>>> ask_fates(const Parts& parts, KeyspaceId keyspace,
                                          std::span<const Orphan> orphans) {
    std::map<GroupId, std::vector<std::size_t>> places;
    for (std::size_t i = 0; i < orphans.size(); ++i) {
        const auto home = parts.directory.state().branch_of(keyspace, orphans[i].slot);
        if (!home) {
            co_return fail(Errc::kNotFound, "the keyspace of the orphans was dropped");
        }
        if (!orphans[i].was_dropped) {
            places[*home].push_back(i);
        }
    }
    Result<std::vector<Fate>> fates = std::vector<Fate>(orphans.size());
    const auto ask = [&](GroupId home, std::span<const std::size_t> rest) -> Task<void> {
        while (fates && !rest.empty()) {
            const auto some = rest.first(std::min(rest.size(), kWritesMax));
            rest = rest.subspan(some.size());
            base::Encoder out;
            out.fixed(kQuestionVersion);
            out.varint(home.value);
            CHECK(some.size() <= kWritesMax, "the home reads no more");
            for (const std::size_t place : some) {
                for (const std::uint64_t* field : fields_of(orphans[place].write)) {
                    out.varint(*field);
                }
            }
            const auto answer =
                co_await ask_home(parts, home, peer::Service::kFates, std::move(out).take());
            if (!answer || answer->size() != some.size()) {
                fates = fail(Errc::kRetry, answer ? "the reply of a home does not match the request"
                                                  : answer.error().detail);
            }
            for (std::size_t i = 0; fates && i < some.size(); ++i) {
                (*fates)[some[i]] = std::min(static_cast<Fate>((*answer)[i]), Fate::kUnsure);
            }
        }
    };
    world::Scope all(parts.world.scheduler());
    for (const auto& [home, its] : places) {
        all.spawn("fates", ask(home, its));
    }
    co_await all.join();
    CHECK(!fates || fates->size() == orphans.size());
    co_return fates;
}

}  // namespace distkv::orphans
