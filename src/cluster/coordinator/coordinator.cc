#include "coordinator/coordinator.h"

#include "directory/branch.h"

namespace distkv::coordinator {

Coordinator::Coordinator(Parts parts)
    : parts_(std::move(parts)),
      polls_(parts_.world, parts_.calls, parts_.partitions.recency, [this](GroupId group) {
          return world::replica_address(parts_.directory(), group, leader_of(group));
      }) {
    parts_.calls.serve(peer::Service::kPartitions, [this](peer::Call& call, Bytes question) {
        return serve(call, std::move(question));
    });
}

// Answers a question from another node's coordinator.
Task<Result<Bytes>> Coordinator::serve(peer::Call& call, Bytes bytes) {
    model::Explanation how;
    Question question = CO_TRY(decode_question(bytes, &how));
    const GroupId group = question.group;
    CO_TRY(parts_.calls.will_carry(call, about(group, question.asked)));
    const MonoTime began = parts_.world.pass_began();
    Result<Answered> answer = co_await ask_here(parts_.partitions, group, question.asked);
    auto* const reply = answer ? std::get_if<model::Reply>(&*answer) : nullptr;
    if (reply != nullptr && explanation_of(question.asked) != nullptr) {
        explain_serving(parts_.world, group, began, how);
        co_return encode(Answer(Explained{std::move(how), std::move(*reply)}));
    }
    if (answer) {
        co_return encode(std::visit([](auto& each) { return Answer(std::move(each)); }, *answer));
    }
    if (answer.error().code == Errc::kRedirect) {
        co_return encode(Answer(Elsewhere{leader_of(group), answer.error().detail}));
    }
    co_return std::unexpected(std::move(answer).error());
}

// Returns the leader as far as the local replica knows; 0 if it does not.
NodeId Coordinator::leader_of(GroupId id) const {
    const multiraft::GroupView* group = parts_.host.find(id);
    const directory::Branch* branch = parts_.directory().find(id);
    return group == nullptr || branch == nullptr
               ? NodeId()
               : directory::node_of(*branch, group->core.leader());
}

}  // namespace distkv::coordinator
