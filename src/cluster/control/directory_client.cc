#include "control/directory_client.h"

#include "control/probes/peer_clocks.h"
#include "directory/state.h"
#include "world/deadline.h"
#include "world/scope.h"

namespace distkv::control {

using directory::Answer;

namespace {

constexpr Duration kCallTimeout = 1s;  // Per node; the next one may know better.
constexpr Duration kAgainAfter = 60ms;
constexpr Duration kRenewEvery = 500ms;

Result<void> readable(const Bytes& command) {
    const auto decoded = directory::decode_command(command);
    return decoded ? Result<void>()
                   : fail(Errc::kInvalid, "the command is invalid: " + decoded.error().detail);
}

bool is_worth_another_try(const Error& error) {
    return error.code == Errc::kRetry || error.code == Errc::kUnknown ||
           error.code == Errc::kRedirect;
}

}  // namespace

DirectoryClient::DirectoryClient(World& world, multiraft::Host& host, peer::Calls& calls,
                                 clock::DurableClock& clock, DirectoryCopy& copy,
                                 AddressBook& addresses, Probed probed)
    : world_(world),
      host_(host),
      calls_(calls),
      clock_(clock),
      copy_(copy),
      addresses_(addresses),
      probed_(std::move(probed)) {
    calls_.serve(peer::Service::kDirectory, [this](peer::Call& call, Bytes question) {
        return serve(call.from.node, std::move(question));
    });
}

std::uint64_t DirectoryClient::leads_in_term() const {
    const multiraft::GroupView* group = host_.find(kDirectoryGroup);
    return group != nullptr && group->is_leader() ? group->core.term() : 0;
}

// ---- Asking other nodes

Task<Result<Answer>> DirectoryClient::submit(directory::Command command, time::Budget budget) {
    if (!world_.is_first_reactor()) {
        const auto work = [=](DirectoryClient& first) { return first.submit(command, budget); };
        co_return co_await world::with_deadline(world_.scheduler(),
                                                budget.deadline() + kCallTimeout,
                                                reactors_.ask(world::kFirstReactor, work));
    }
    const Bytes question = encode(Submit{command});
    NodeId next = leader();
    for (;;) {
        if (next == NodeId{}) {
            next = any_node();
        }
        Result<Reply> reply = fail(Errc::kRetry, "no other node is known");
        if (leads_in_term() != 0) {
            const Result<Answer> answer = co_await world::with_deadline(
                world_.scheduler(), budget.deadline(), propose(command));
            reply = answer ? Result<Reply>(Reply{.answer = *answer})
                           : Result<Reply>(std::unexpected(answer.error()));
        } else if (next != NodeId{} && next != world_.node()) {
            reply = co_await ask(next, question, budget);
        }
        if (reply && reply->ask_instead == NodeId{}) {
            addresses_.learn(reply->seats);
            co_return reply->answer;
        }
        if (!reply && !is_worth_another_try(reply.error())) {
            co_return std::unexpected(reply.error());
        }
        if (budget.spent(world_.mono_now())) {
            co_return std::unexpected(
                reply ? Error{Errc::kRetry, "the metadata group has no leader"} : reply.error());
        }
        if (reply) {
            addresses_.learn(reply->seats);
        }
        const NodeId asked = std::exchange(next, reply ? reply->ask_instead : leader());
        if (!reply && reply.error().code == Errc::kUnknown && next == asked) {
            next = NodeId{};  // A node that does not answer may no longer lead.
        }
        co_await world_.sleep_for(kAgainAfter);
    }
}

Task<Result<void>> DirectoryClient::submit_within(Duration timeout, directory::Command command) {
    const auto budget = time::Budget::starting(world_.mono_now(), timeout);
    static_cast<void>(CO_TRY(co_await submit(std::move(command), budget)));
    co_return Result<void>();
}

Task<Result<Reply>> DirectoryClient::ask(NodeId node, const Bytes& question, time::Budget budget) {
    const Duration timeout = std::min(kCallTimeout, budget.left(world_.mono_now()));
    const Bytes answer = CO_TRY(co_await calls_.ask(world::control_address(node),
                                                    peer::Service::kDirectory, question, timeout));
    co_return decode_reply(answer);
}

Task<Result<ClockFacts>> DirectoryClient::probe(NodeId node, Probe probe) {
    const time::Budget budget = time::Budget::starting(world_.mono_now(), kCallTimeout);
    const Bytes question = encode(std::move(probe));
    const Reply reply = CO_TRY(co_await ask(node, question, budget));
    addresses_.learn(reply.seats);
    if (!reply.clocks) {
        co_return fail(Errc::kCorrupt, "the reply to a probe has no clock reading");
    }
    co_return *reply.clocks;
}

// Any question would do that has no effect, and that every release answers.
Task<bool> DirectoryClient::is_answering(NodeId node, time::Budget budget) {
    const auto answer =
        co_await calls_.ask(world::control_address(node), peer::Service::kSurvivors, {},
                            std::min(kCallTimeout, budget.left(world_.mono_now())));
    co_return answer.has_value();
}

Task<Result<void>> DirectoryClient::catch_up() {
    const std::uint64_t life = copy_.life();
    const MonoTime began = world_.mono_now();
    if (world_.is_first_reactor()) {
        static_cast<void>(
            CO_TRY(co_await host_.read(kDirectoryGroup, multiraft::ReadKind::kReadIndex)));
    } else {  // The answer arrives behind the changes of the copy.
        const auto work = [began](DirectoryClient& first) -> Task<Result<void>> {
            co_return co_await world::with_deadline(first.world_.scheduler(),
                                                    began + kDirectoryPermission, first.catch_up());
        };
        CO_TRY(co_await reactors_.ask(world::kFirstReactor, work));
    }
    if (copy_.life() != life) {
        co_return fail(Errc::kRetry, "this node's copy of the cluster's metadata was reset");
    }
    fresh_in_life_ = life;
    copy_.note_current(began);
    co_return Result<void>();
}

Task<Result<void>> DirectoryClient::catch_up(time::Budget budget) {
    while (!co_await world::with_deadline(world_.scheduler(), budget.deadline(), catch_up())) {
        if (budget.left(world_.mono_now()) <= kAgainAfter) {
            co_return fail(Errc::kRetry,
                           "this node cannot reach the leader of the metadata group; `distkv "
                           "cluster status` lists unreachable nodes");
        }
        co_await world_.sleep_for(kAgainAfter);
    }
    co_return Result<void>();
}

// Reads overlap, so that one that went to a dead leader does not delay the next.
Task<void> DirectoryClient::keep_current() {
    const auto renew = [this]() -> Task<void> {
        static_cast<void>(co_await world::with_deadline(
            world_.scheduler(), world_.mono_now() + kDirectoryPermission, catch_up()));
    };
    for (world::Scope reads(world_.scheduler());; co_await world_.sleep_for(kRenewEvery)) {
        if (state().cluster().regions.size() > 1) {
            reads.spawn("renew", renew());
        }
    }
}

NodeId DirectoryClient::leader() const {
    const multiraft::GroupView* group = host_.find(kDirectoryGroup);
    if (group == nullptr || group->core.leader() == raft::kNobody) {
        return {};
    }
    const auto address = addresses_.address_of(kDirectoryGroup, group->core.leader());
    return address ? address->node : NodeId{};
}

NodeId DirectoryClient::any_node() {
    const std::vector<NodeId> known = addresses_.others();
    return known.empty() ? NodeId{} : known[world_.rng().below(known.size())];
}

// ---- Answering other nodes

Task<Result<Bytes>> DirectoryClient::serve(NodeId from, Bytes question) {
    Question asked = CO_TRY(decode_question(question));
    if (const auto* probe = std::get_if<Probe>(&asked)) {
        co_return encode(CO_TRY(serve_probe(from, *probe)));
    }
    co_return encode(CO_TRY(co_await serve_submit(std::move(std::get<Submit>(asked).command))));
}

Task<Result<Reply>> DirectoryClient::serve_submit(directory::Command command) {
    if (leads_in_term() != 0) {
        Reply reply{.answer = CO_TRY(co_await propose(std::move(command)))};
        reply.seats = addresses_.seats();
        co_return reply;
    }
    const NodeId instead = leader();
    if (instead == NodeId{} || instead == world_.node()) {
        co_return fail(Errc::kRetry, "the metadata group has no known leader");
    }
    co_return Reply{.ask_instead = instead, .answer = {}, .seats = addresses_.seats()};
}

Result<Reply> DirectoryClient::serve_probe(NodeId from, const Probe& probe) {
    const directory::Member* member = state().find(from);
    if (member != nullptr && member->is_removed()) {
        return fail(Errc::kInvalid, removal_of(from));
    }
    probed_(from, probe);
    Reply reply;
    reply.clocks = facts_of(clock_);
    if (probe.revision < state().revision()) {
        reply.seats = addresses_.seats();
    }
    return reply;
}

Task<Result<Answer>> DirectoryClient::propose(directory::Command command) {
    if (!directory::check_feature_level(state(), command) &&
        !MUTANT(control_ignores_feature_level)) {
        CO_TRY(co_await catch_up());  // The copy of a new leader may be old.
        CO_TRY(directory::check_feature_level(state(), command));
    }
    // A command that replicas cannot decode would stop all of them, so it must not reach the log.
    const Bytes encoded = directory::encode(command);
    CO_TRY(readable(encoded));
    const raft::Position at = CO_TRY(co_await host_.propose(kDirectoryGroup, raft::Body(encoded)));
    const auto answer = copy_.answer_at(at.index);
    if (!answer) {
        co_return fail(Errc::kUnknown, "the result of the command is no longer kept");
    }
    Result<Answer> result = *answer;
    if (const auto* join = std::get_if<directory::Join>(&command); join != nullptr && result) {
        const directory::Member* member = state().find(join->incarnation);
        result->replica = member == nullptr ? raft::kNobody : member->directory_replica;
    }
    co_return result;
}

}  // namespace distkv::control
