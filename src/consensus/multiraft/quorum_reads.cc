#include "multiraft/quorum_reads.h"

#include "multiraft/group.h"
#include "world/deadline.h"

namespace distkv::multiraft {

QuorumReads::QuorumReads(Context& host, Loop& loop, Sleep& sleep)
    : host_(host),
      loop_(loop),
      sleep_(sleep),
      last_number_(MUTANT(multiraft_numbers_begin_anew) ? 0 : host.world.rng().next() >> 1U) {}

Task<Result<std::uint64_t>> QuorumReads::read(Group& asking) {
    const GroupId id = asking.id;
    const std::uint64_t life = asking.life;
    Round round{++last_number_, raft::QuorumRead(asking.core),
                world::Signal(host_.world.scheduler())};
    rounds_[round.number] = &round;
    const Guard registered = on_exit([this, number = round.number] { rounds_.erase(number); });
    CO_TRY(co_await ask(asking, round));
    Group* group = host_.find(id, life);
    if (group == nullptr) {
        co_return not_here(id);
    }
    const std::uint64_t index = *round.read.apply_first();
    if (group->applied.at.index < index || group->loading) {
        Reply reply(host_.world);
        group->calls.add_read_at(index, reply.number());
        const MonoTime patience = host_.world.mono_now() + sleep_.timeouts_of(*group).failover;
        static_cast<void>(
            co_await world::with_deadline(host_.world.scheduler(), patience, reply.wait()));
        group = host_.find(id, life);
        if (!reply.outcome) {
            if (group != nullptr) {
                group->calls.remove_read_at(index, reply.number());
            }
            co_return fail(Errc::kRetry,
                           "a replica has an entry that is not committed, or not applied here");
        }
        static_cast<void>(CO_TRY(std::move(*reply.outcome)));
    }
    if (group == nullptr || !round.read.may_answer(group->core)) {
        co_return fail(Errc::kRetry, "the membership has changed during the read");
    }
    co_return index;
}

// Repeats its questions, since they or their answers may be lost.
Task<Result<void>> QuorumReads::ask(Group& group, Round& round) {
    const GroupId id = group.id;
    const std::uint64_t life = group.life;
    const raft::ReplicaId self = group.replica;
    const Duration patience = sleep_.timeouts_of(group).rpc_deadline;
    const std::vector<raft::ReplicaId> everyone = group.core.membership().everyone();
    round.read.take(self, raft::answer_quorum_read(group.core));
    while (!round.read.apply_first()) {
        for (const raft::ReplicaId other : everyone) {
            const auto where = host_.services.address_of(id, other);
            if (other != self && where) {
                host_.outboxes.add(*where,
                                   QuorumAsk{.group = id, .from = self, .number = round.number});
            }
        }
        host_.outboxes.flush();
        const auto wait = [](Round& waiting) -> Task<Result<void>> {
            while (!waiting.read.apply_first()) {
                co_await waiting.answered.wait();
            }
            co_return Result<void>();
        };
        static_cast<void>(co_await world::with_deadline(
            host_.world.scheduler(), host_.world.mono_now() + patience, wait(round)));
        const Group* const now = host_.find(id, life);
        if (now == nullptr) {
            co_return not_here(id);
        }
        if (!round.read.may_answer(now->core)) {
            // The replicas that we ask may have left the group, and never answer.
            co_return fail(Errc::kRetry, "the membership has changed during the read");
        }
    }
    co_return Result<void>();
}

void QuorumReads::take(world::Address from, QuorumAsk& item) {
    if (Group* group = host_.find(item.group)) {
        host_.outboxes.add(from, QuorumAnswer{.group = item.group,
                                              .from = group->replica,
                                              .number = item.number,
                                              .answer = raft::answer_quorum_read(group->core)});
        loop_.make_ready(*group);  // So that the pass sends it.
    }
}

void QuorumReads::take(world::Address, QuorumAnswer& item) {
    const auto found = rounds_.find(item.number);
    if (found != rounds_.end()) {
        found->second->read.take(item.from, item.answer);
        found->second->answered.wake_all();
    }
}

}  // namespace distkv::multiraft
