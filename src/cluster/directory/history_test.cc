#include "directory/history_test.h"

#include <gtest/gtest.h>

#include "directory/check.h"

namespace distkv::directory::test {

History::History() {
    versions_.push_back(std::make_shared<const State>());
}

void History::complain(const std::string& what) {
    violations_.push_back("at revision " + std::to_string(state_.revision()) + ": " + what);
}

Result<Answer> History::apply(const Command& command) {
    const std::string name(name_of(command));
    const auto answer = state_.apply(command);
    const auto twins = twin_.apply(command);
    const bool changed = answer && answer->changed;
    if (changed == (state_.contents() == now().contents())) {
        complain(name + (changed ? " says it changed something" : " changed something in secret"));
    }
    if (!answer && answer.error().detail.size() < 10) {
        complain(name + " was refused without a reason");
    }
    if (twins.has_value() != answer.has_value() || (twins && *twins != *answer) ||
        twin_.contents() != state_.contents()) {
        complain("a copy that was read again takes " + name + " otherwise");
    }
    if (changed) {
        watch(command);
    }
    return answer;
}

void History::watch(const Command& command) {
    const std::string name(name_of(command));
    for (const std::string& wrong : check(state_.contents())) {
        complain(std::string("after ").append(name).append(" ").append(wrong));
    }
    versions_.push_back(std::make_shared<const State>(state_));
    const auto again = state_.apply(command);
    if ((again && again->changed) || state_.contents() != now().contents()) {
        complain(name + " changes something when it comes again");
    }
    const auto decoded = decode_command(encode(command));
    if (!decoded || *decoded != command) {
        complain(name + " is read as another command");
    }
    watch_partitions(state_.contents());
    watch_replicas(state_.contents());
    auto copy = State::decode(state_.encode());
    if (!copy) {
        complain("cannot be read again: " + to_string(copy.error()));
        return;
    }
    if (copy->contents() != state_.contents()) {
        complain("is read as something else");
    }
    twin_ = std::move(*copy);
}

void History::take(ReplicaId id, const Given& now, std::set<ReplicaId>& seen) {
    seen.insert(id);
    const auto [at, is_new] = given_.try_emplace(id, now);
    Given& known = at->second;
    const std::string name = "replica " + to_string(id);
    if (known.group != now.group || known.node != now.node) {
        complain(name + " has been somebody else before");
    }
    if (known.erased) {
        complain(name + " is back, though it was erased");
    }
    // Its node may destroy a gone replica once that is outside the group, or lost.
    if (known.gone && !now.gone && !known.is_sound_voter) {
        complain(name + " is wanted again");
    }
    known.gone = now.gone;
    known.is_sound_voter = now.is_sound_voter;
    if (is_new && id.value != given_.size()) {
        complain(name + " is not the next that could be given");
    }
}

void History::watch_replicas(const Contents& contents) {
    std::set<ReplicaId> seen;
    std::map<ReplicaId, Given> all;  // Ascending, in the order of assignment.
    for (const auto& [node, member] : contents.members) {
        if (!member.is_removed()) {
            all[member.directory_replica] = {.group = kDirectoryGroup, .node = node};
        }
    }
    for (const auto& [group, branch] : contents.branches) {
        for (const auto& [id, replica] : branch.replicas) {
            all[id] = {.group = group,
                       .node = replica.node,
                       .gone = !replica.is_wanted(),
                       .is_sound_voter = replica.role == Role::kVoter && !replica.lost};
        }
    }
    for (const auto& [id, now] : all) {
        take(id, now, seen);
    }
    for (auto& [id, known] : given_) {
        known.erased |= !seen.contains(id);
    }
}

void History::watch_partitions(const Contents& contents) {
    for (const auto& [group, branch] : contents.branches) {
        const auto known = latest_.find(group);
        if (known != latest_.end()) {
            const Branch& before = known->second;
            if (branch.reported_index < before.reported_index ||
                branch.reported_change < before.reported_change || branch.change < before.change ||
                branch.initial != before.initial) {
                complain("partition " + to_string(group) + " goes back");
            }
        }
        latest_[group] = branch;
    }
}

MemberInfo info_of(std::uint64_t number, std::uint64_t feature_level) {
    const std::string host = "host" + std::to_string(number);
    return {.endpoints = {.peer = host + ":7000", .resp = host + ":6379", .http = host + ":8080"},
            .rack = "rack " + std::to_string(number),
            .software = "distkv 0.1",
            .feature_level = feature_level};
}

Incarnation incarnation_of(std::uint64_t number) {
    Incarnation incarnation;
    incarnation.bytes[0] = 0xAA;
    incarnation.bytes[15] = static_cast<std::uint8_t>(number);
    incarnation.bytes[14] = static_cast<std::uint8_t>(number >> 8U);
    return incarnation;
}

Hlc at(std::uint64_t number) {
    return {number << Hlc::kCounterBits};
}

Join join_of(std::uint64_t number, std::string region) {
    return {incarnation_of(number), std::move(region), info_of(number), at(number)};
}

Bootstrap bootstrap_of(std::uint64_t partitions, std::uint64_t replication_factor) {
    return {.cluster = ClusterId{77},
            .name = "earth",
            .created = at(1),
            .feature_level = 1,
            .region = "home",
            .incarnation = incarnation_of(1),
            .info = info_of(1),
            .partitions = partitions,
            .replication_factor = replication_factor};
}

State cluster_of(std::uint64_t nodes, std::uint64_t partitions, std::uint64_t replication_factor) {
    State state;
    const auto apply = [&state](const Command& command) {
        const auto answer = state.apply(command);
        CHECK(answer.has_value(), answer ? "" : answer.error().detail);
        return *answer;
    };
    apply(bootstrap_of(partitions, replication_factor));
    for (std::uint64_t number = 2; number <= nodes; ++number) {
        apply(StartServing{apply(join_of(number)).node});
    }
    return state;
}

Answer done(State& state, const Command& command) {
    const auto answer = state.apply(command);
    EXPECT_TRUE(answer.has_value()) << name_of(command) << ": " << to_string(answer.error());
    EXPECT_EQ(check(state.contents()), std::vector<std::string>{}) << name_of(command);
    return answer.value_or(Answer{});
}

void unchanged(State& state, const Command& command) {
    const Contents before = state.contents();
    EXPECT_FALSE(done(state, command).changed) << name_of(command);
    EXPECT_EQ(state.contents(), before) << name_of(command);
}

void done_once(State& state, const Command& command) {
    EXPECT_TRUE(done(state, command).changed) << name_of(command);
    unchanged(state, command);
}

void refused(State& state, const Command& command, Errc code, std::string_view text) {
    const Contents before = state.contents();
    const auto answer = state.apply(command);
    ASSERT_FALSE(answer.has_value()) << name_of(command) << " should say: " << text;
    EXPECT_EQ(answer.error().code, code) << to_string(answer.error());
    EXPECT_TRUE(answer.error().detail.contains(text)) << to_string(answer.error());
    EXPECT_EQ(state.contents(), before);
}

}  // namespace distkv::directory::test
