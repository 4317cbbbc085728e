#include "raft_lab/status.h"

namespace distkv::raft_lab {

namespace {

// Returns "[1,2,3]".
template <class Item, class Number = std::identity>
std::string json_list(const std::vector<Item>& items, Number number = {}) {
    std::string text;
    for (const Item& item : items) {
        text += fmt::format("{}{}", text.empty() ? "" : ",", std::invoke(number, item));
    }
    return "[" + text + "]";
}

}  // namespace

Status status_of(const raft::Core& core) {
    return {.id = core.id(),
            .role = core.role(),
            .learner = !core.membership().is_voter(core.id()),
            .term = core.term(),
            .vote = core.vote(),
            .leader = core.leader(),
            .commit = core.commit(),
            .first = core.log().first_index(),
            .last = core.log().last_index(),
            .terms = core.log().terms(),
            .membership = core.membership()};
}

std::string_view name_of(raft::Role role) {
    switch (role) {
        case raft::Role::kFollower:
            return "follower";
        case raft::Role::kPreCandidate:
            return "precandidate";
        case raft::Role::kCandidate:
            return "candidate";
        case raft::Role::kLeader:
            return "leader";
    }
    CHECK(false);
}

std::string_view role_name(const Status& status) {
    const bool listens = status.learner && status.role == raft::Role::kFollower;
    return listens ? "learner" : name_of(status.role);
}

std::string to_json(const Status& status) {
    const raft::Membership& members = status.membership;
    return fmt::format(
        R"({{"id":{},"role":"{}","term":{},"vote":{},"leader":{},"commit":{},"first":{},"last":{},)"
        R"("terms":{},"voters":{}{},"learners":{}}})",
        status.id, role_name(status), status.term, status.vote, status.leader, status.commit,
        status.first, status.last, json_list(status.terms),
        json_list(members.voters, &raft::Member::id),
        members.is_joint() ? R"(,"outgoing":)" + json_list(members.outgoing, &raft::Member::id)
                           : "",
        json_list(members.learners, &raft::Member::id));
}

}  // namespace distkv::raft_lab
