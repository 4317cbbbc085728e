// Bytes that were once written must stay readable.

#include <gtest/gtest.h>

#include "directory/check.h"
#include "directory/history_test.h"

namespace distkv::directory::test {
namespace {

MemberInfo short_info() {
    return {.endpoints = {.peer = "a:1", .resp = "", .http = "b:2"},
            .rack = "r",
            .weight = 200,
            .software = "v",
            .feature_level = 3};
}

// Returns contents that have one of everything.
Contents full_contents() {
    Bootstrap bootstrap = bootstrap_of(1, 2);
    bootstrap.info = short_info();
    State state;
    done(state, bootstrap);
    done(state, Join{incarnation_of(2), "home", short_info(), at(2)});
    done(state, StartServing{NodeId{2}});
    done(state, Join{incarnation_of(3), "home", short_info(), at(3)});
    done(state, Remove{NodeId{3}});
    done(state, ReportMembers{GroupId{2}, 0, 1, {{ReplicaId{2}, Role::kVoter}}});
    done(state, PlaceReplica{GroupId{2}, 1, NodeId{2}, ReplicaId{}});
    done(state,
         ReportMembers{
             GroupId{2}, 300, 2, {{ReplicaId{2}, Role::kVoter}, {ReplicaId{5}, Role::kLearner}}});
    done(state, PreferLeader{GroupId{2}, ReplicaId{5}});
    done(state, CreateKeyspace{"x", {1}, at(9), {{NodeId{2}}, {NodeId{1}}}});
    done(state, DropKeyspace{KeyspaceId{2}});
    done(state, set_policy(KeyspaceId{1}, *state.find(KeyspaceId{1}), &Policy::history_ms, 300));
    return state.contents();
}

constexpr std::string_view kFullContents =
    "014d056561727468010010000000000000010104686f6d650100040508030c0301aa0000000000000000"
    "000000000000010103613a310003623a32000172c80101760301010010000000000000010102aa000000"
    "0000000000000000000000020103613a310003623a32000172c801017603010100200000000000000300"
    "03aa0000000000000000000000000000030103613a310003623a32000172c80101760301030030000000"
    "000000000002010764656661756c740101ac020202001000000000000000000000010002017802000101"
    "009000000000000001000000010003020100808001010202ac0202020100010102000005020001020100"
    "000102050000000000000000000000030200804001020000010602000202020000010600000000000000"
    "000000000004028040808001010200000107010002020200000107000000000000000000000000000000";

TEST(DirectoryBytes, OfTheWholeState) {
    const Contents contents = full_contents();
    EXPECT_EQ(base::hex(contents.encode()), kFullContents);
    EXPECT_EQ(Contents::decode(contents.encode()).value(), contents);
    EXPECT_EQ(base::hex(Contents{}.encode()), "010000000000000000000000000102010100000000000000");
}

struct CommandBytes {
    Command command;
    std::string_view bytes;
};

std::vector<CommandBytes> commands_of_level_1() {
    return {
        {Bootstrap{ClusterId{7}, "c", at(1), 2, "r", {{1}}, short_info(), 4, 3},
         "010107016300100000000000000201720100000000000000000000000000000003613a310003623a3200"
         "0172c80101760301040300"},
        {SetFeatureLevel{300}, "0102ac02"},
        {Join{{{2}}, "r", short_info(), at(2)},
         "010302000000000000000000000000000000017203613a310003623a32000172c8010176030100200000"
         "00000000"},
        {UpdateMember{NodeId{2}, {{2}}, short_info(), at(2)},
         "0104020200000000000000000000000000000003613a310003623a32000172c801017603010020000000"
         "000000"},
        {StartServing{NodeId{300}}, "0105ac02"},
        {Drain{NodeId{2}}, "010602"},
        {Undrain{NodeId{2}}, "010702"},
        {Remove{NodeId{2}, true}, "01080201"},
        {Rehearse{true}, "c80901"},
        {CreateKeyspace{"x", {3}, at(2), {{NodeId{1}, NodeId{2}}, {NodeId{3}}}},
         "010a01780003002000000000000002020102010300"
         "00"},
        {DropKeyspace{KeyspaceId{2}}, "010b02"},
        {SetPolicy{
             KeyspaceId{2},
             4,
             {5,
              6,
              model::Level::kSession,
              true,
              {Acknowledge::kSync, RegionId{4}, FailoverRule::kAlways, true, OrphanRule::kSum},
              {300, model::Eviction::kAllkeysLru},
              true}},
         "010c02043f0603020401010300ac020405"},
        {PlaceReplica{GroupId{2}, 3, NodeId{4}, ReplicaId{5}}, "010d02030405"},
        {PreferLeader{GroupId{2}, ReplicaId{5}}, "010e0205"},
        {ReportMembers{
             GroupId{2}, 300, 4, {{ReplicaId{5}, Role::kVoter}, {ReplicaId{6}, Role::kLearner}}},
         "010f02ac02040205020601"},
        {ReplicaGone{GroupId{2}, ReplicaId{5}, NodeId{4}}, "0110020504"},
        {ReplicaLost{GroupId{2}, ReplicaId{5}, NodeId{4}}, "0111020504"},
        {SetRegions{KeyspaceId{2}, 4, {RegionId{1}, RegionId{3}}}, "0112020402010300"},
        {OpenBranches{KeyspaceId{2}, RegionId{3}, {{NodeId{1}, NodeId{2}}, {NodeId{3}}}},
         "01130203020201020103"},
        {AddRegion{"m", "1,2"}, "0114016d03312c32"},
        {PauseRegion{KeyspaceId{2}, RegionId{3}, true}, "0115020301"},
        {MoveHome{GroupId{2}, GroupId{3}, 4, {5}, {6}, {GroupId{7}}, true, {8}},
         "011602030405000000000000000600000000000000010701"
         "0800000000000000000000000000000000"},
        {SetStandbys{GroupId{2}, 3, 4, {GroupId{5}}, {GroupId{6}}}, "011702030401050106"},
        {FailOver{FailoverCause::kPlanned, {{GroupId{3}, 4}}, RegionId{5}, {6}, 7},
         "01180201030405060000000000000007"},
        {GiveUpCut{KeyspaceId{2}, {3}}, "0119020300000000000000"},
        {ChangeSettings{7, {{"a", "x"}, {"b", {}, model::SettingChange::Only::kIfPresent}}},
         "011a070201610101780001620002"},
        {SetDirectoryVoters{{NodeId{2}, NodeId{5}}}, "011b020205"},
        {SealPartition{GroupId{2}, 3}, "011c0203"},
        {ChangeMode{GroupId{2}, 3, {GroupId{4}}, {5}, {6}}, "011d020301040506"},
        {ReplaceView{KeyspaceId{2}, KeyspaceId{3}}, "011e0203"},
        {PlaceAll{GroupId{2}, 3, {NodeId{4}, NodeId{5}}}, "011f0203020405"},
        {ConfirmPin{KeyspaceId{2}, 3, NodeId{4}, {5}}, "01200203040500000000000000"},
        {OpenChild{KeyspaceId{2}, true}, "01210201"},
        {FollowSun{KeyspaceId{2}, 3, {4}, RegionId{5}, {6}},
         "012202030400000000000000050600000000000000"},
    };
}

std::vector<CommandBytes> one_of_each_command() {
    std::vector<CommandBytes> all{
        {Rejoin{NodeId{2}, 3, {{GroupId{4}, 5}}, 6}, "0223020301040506"},
        {BeginSplit{GroupId{2}, 3}, "02240203"},
        {Split{GroupId{2}, 3, {GroupId{4}, GroupId{5}}, Hlc{6}, Hlc{7}}, "022502030204050607"},
        {GiveUpSplit{GroupId{2}, 3, SplitTrouble::kLowDisk}, "0226020302"},
        {AskForSplit{GroupId{2}, 3, SplitCause::kLoad}, "022702030300"},
        {SetHealing{300, true}, "022801ac020101"},
        {SetDead{NodeId{2}, false}, "02290200"},
        {RenameKeyspace{KeyspaceId{2}, "a", "b", 3, {{"u", "x"}}},
         "022a02016101620301017501017800"},
        {NoteEvent{{{}, EventKind::kChange, "t", NodeId{2}, "u"}},
         "022b0000000000000000020401740175"},
        {NoteComparison{KeyspaceId{2}, SlotId{3}, true}, "022c020301"},
    };
    std::ranges::copy(commands_of_level_1(), std::back_inserter(all));
    return all;
}

TEST(DirectoryBytes, OfEachCommand) {
    EXPECT_EQ(one_of_each_command().size(), std::variant_size_v<Command>);
    for (const auto& [command, bytes] : one_of_each_command()) {
        EXPECT_EQ(base::hex(encode(command)), bytes) << name_of(command);
        EXPECT_EQ(decode_command(encode(command)).value(), command) << name_of(command);
    }
}

TEST(DirectoryBytes, WhatCameWithAFeatureLevelIsWrittenOnlyWhenUsed) {
    EXPECT_EQ(base::hex(encode(Rehearse{false})), "0109");
    EXPECT_TRUE(decode_command(encode(Rehearse{false}), 1).has_value());
    const auto refused = decode_command(encode(Rehearse{true}), 1);
    EXPECT_TRUE(refused.error().detail.contains("level 200, and this program knows 1"));
    EXPECT_FALSE(State::decode("\2" + full_contents().encode().substr(1)).has_value());
}

TEST(DirectoryBytes, ARegionHasAnIncarnation) {
    Contents contents = full_contents();
    contents.cluster.regions[RegionId{1}].incarnation = 0;
    EXPECT_FALSE(Contents::decode(contents.encode()).has_value());
}

TEST(DirectoryBytes, OfFailoversAndBranches) {
    Contents contents;
    contents.keyspaces[KeyspaceId{1}].failovers = {
        {3, FailoverCause::kPlanned, {4}, {5}, 6, {7}, {8}, 9, 10, 11, {12}, true, Hlc{13}, 14}};
    Branch& branch = contents.branches[GroupId{2}];
    branch.region = {3};
    branch.follows = {4};
    branch.after = {5};
    branch.cut = {6};
    branch.inherits = {10};
    branch.standbys = {7, {GroupId{8}}, {GroupId{9}}};
    branch.deposed = Deposed::kAtAnyCost;
    branch.mode = Mode::kActive;
    branch.is_sealed = true;
    branch.mode_changes = 11;
    const std::string bytes = base::hex(contents.encode());
    EXPECT_TRUE(
        bytes.contains("01030204050607000000000000000800000000000000090a0b0c0000000000000001"
                       "010d000000000000000e"));
    EXPECT_TRUE(bytes.ends_with("030405060a070108010902030b000000"));
}

TEST(DirectoryBytes, OfModes) {
    const std::pair<ModeSetting, std::string_view> cases[] = {
        {Primary{}, "0001"},
        {Active{}, "800401"},
        {Global{{RegionId{3}, RegionId{1}, RegionId{2}}}, "8080040303010201"},
        {Primary{Mode::kActive}, "8080080101"},
        {Primary{Mode::kGlobal}, "8080080201"}};
    for (const auto& [setting, hex] : cases) {
        const Policy policy{.mode_setting = setting};
        EXPECT_EQ(base::hex(base::to_bytes(policy)), hex);
        EXPECT_EQ(base::from_bytes<Policy>(base::to_bytes(policy)).value(), policy) << hex;
    }
    // Active with a span, active with a goal, and a span with a goal.
    for (const std::string_view two_modes :
         {"\x80\x84\x04\1\1\1", "\x80\x84\x08\2\1", "\x80\x80\x0c\1\1\1\1"}) {
        EXPECT_TRUE(base::from_bytes<Policy>(two_modes).error().detail.contains("two modes"));
    }
}

TEST(DirectoryBytes, ADatabaseNumberNeedsLevel2) {
    const SetPolicy numbered{KeyspaceId{2}, 3, {.database = 16}};
    EXPECT_EQ(base::hex(encode(numbered)), "020c0203000110000000");
    EXPECT_EQ(decode_command(encode(numbered)).value(), Command(numbered));
}

TEST(DirectoryBytes, HealingNeedsLevel2) {
    State state = cluster_of(2);
    refused(state, SetHealing{}, Errc::kInvalid, "needs feature level 2");
    refused(state, SetDead{NodeId{2}, true}, Errc::kInvalid, "needs feature level 2");
    done(state, SetFeatureLevel{2});
    refused(state, SetHealing{.after_s = 0}, Errc::kInvalid, "pause it");
    done_once(state, SetHealing{.after_s = 7});
    done_once(state, SetHealing{.is_paused = true});
    done_once(state, SetDead{NodeId{2}, true});
    EXPECT_EQ(state.cluster().healing, (Healing{7, true}));
    EXPECT_EQ(Contents::decode(state.encode()).value(), state.contents());
}

TEST(DirectoryBytes, OfDrops) {
    Contents contents;
    contents.keyspaces[KeyspaceId{1}].drops = {{{3}, {4}, 5}};
    EXPECT_TRUE(base::hex(contents.encode()).contains("03000103040000000000000005"));
    const SetRegions drop{{1}, 2, {RegionId{6}}, false, {{RegionId{3}, Hlc{4}}}};
    EXPECT_EQ(base::hex(encode(drop)), "0112010201060001030400000000000000");
    EXPECT_EQ(decode_command(encode(drop)).value(), Command(drop));
}

TEST(DirectoryBytes, CutOrChangedTheyAreRefusedOrSomethingElse) {
    const Contents contents = full_contents();
    const Bytes bytes = contents.encode();
    for (std::size_t size = 0; size < bytes.size(); ++size) {
        EXPECT_FALSE(Contents::decode(bytes.substr(0, size)).has_value()) << size;
        Bytes flipped = bytes;
        flipped[size] = static_cast<char>(flipped[size] ^ 1);
        const auto read = Contents::decode(flipped);
        EXPECT_FALSE(read && *read == contents) << size;
    }
    EXPECT_FALSE(Contents::decode(bytes + '\0').has_value());
    // The last one uses the format of a feature level other than the one it needs.
    for (const std::string_view wrong :
         {"", "\x02\x01", "\x01", "\x01\x15", "\x01\x05\x01\x01", "\x01\x0c\x02\x04\x80\x01\x01",
          "\xc8\x09\x02", "\x02\x05\x01"}) {
        EXPECT_FALSE(decode_command(wrong).has_value()) << base::hex(wrong);
    }
}

// Each case breaks one invariant that check() must find.
TEST(DirectoryCheck, SeesWhatIsBroken) {
    const struct {
        std::string_view says;
        std::function<void(Contents&)> harm;
    } cases[] = {
        {"no cluster", [](Contents& c) { c.cluster.id = {}; }},
        {"no proper name", [](Contents& c) { c.cluster.name = "E"; }},
        {"no region", [](Contents& c) { c.cluster.regions.clear(); }},
        {"no proper number or name",
         [](Contents& c) { c.cluster.regions[RegionId{2}].name = "home"; }},
        {"the directory's own", [](Contents& c) { c.cluster.next_group = GroupId{1}; }},
        {"partition 2 was never given", [](Contents& c) { c.cluster.next_group = GroupId{2}; }},
        {"nothing has ever changed", [](Contents& c) { c.cluster.revision = 0; }},
        {"node 3 was never given", [](Contents& c) { c.cluster.next_node = NodeId{3}; }},
        {"no data directory of its own",
         [](Contents& c) { c.members[NodeId{3}].incarnation = incarnation_of(1); }},
        {"in no region", [](Contents& c) { c.members[NodeId{2}].region = RegionId{5}; }},
        {"says what it cannot",
         [](Contents& c) { c.members[NodeId{2}].info.weight = kWeightMax + 1; }},
        {"too old", [](Contents& c) { c.cluster.feature_level = 4; }},
        {"still a member of the directory",
         [](Contents& c) { c.members[NodeId{3}].directory_replica = ReplicaId{4}; }},
        {"the directory has 0 voters",
         [](Contents& c) { c.members[NodeId{1}].directory_voter = false; }},
        {"before it is active",
         [](Contents& c) { c.members[NodeId{1}].state = MemberState::kJoining; }},
        {"which somebody else has",
         [](Contents& c) { c.members[NodeId{2}].directory_replica = ReplicaId{5}; }},
        {"a replica that was never given", [](Contents& c) { c.cluster.next_replica = {2}; }},
        {"no name of its own", [](Contents& c) { c.keyspaces[KeyspaceId{2}].name = "default"; }},
        {"no power of two", [](Contents& c) { c.keyspaces[KeyspaceId{2}].partitions = 3; }},
        {"outside 1 to 7", [](Contents& c) { c.keyspaces[KeyspaceId{2}].replication_factor = 0; }},
        {"no policy", [](Contents& c) { c.keyspaces[KeyspaceId{2}].policy_version = 0; }},
        {"of no keyspace", [](Contents& c) { c.keyspaces.erase(KeyspaceId{2}); }},
        {"has no partitions", [](Contents& c) { c.branches.erase(GroupId{2}); }},
        {"slots that are not its own",
         [](Contents& c) { c.branches[GroupId{3}].slots.until = {77}; }},
        {"begins before 1", [](Contents& c) { c.branches[GroupId{2}].epoch = 0; }},
        {"knew the future", [](Contents& c) { c.branches[GroupId{2}].reported_change = 3; }},
        {"no replicas", [](Contents& c) { c.branches[GroupId{3}].replicas.clear(); }},
        {"founded by nobody", [](Contents& c) { c.branches[GroupId{2}].initial.clear(); }},
        {"roles that nobody has reported",
         [](Contents& c) { c.branches[GroupId{2}].reported_index = 0; }},
        {"a leader that is not wanted",
         [](Contents& c) { c.branches[GroupId{2}].preferred_leader = {77}; }},
        {"wants two replicas on node 1",
         [](Contents& c) { c.branches[GroupId{2}].replicas[ReplicaId{5}].node = {1}; }},
        {"on no node that is known",
         [](Contents& c) { c.branches[GroupId{2}].replicas[ReplicaId{5}].node = {9}; }},
        {"a change that has not been",
         [](Contents& c) { c.branches[GroupId{2}].replicas[ReplicaId{5}].since = 3; }},
        {"is wanted, though it is lost",
         [](Contents& c) { c.branches[GroupId{2}].replicas[ReplicaId{5}].lost = true; }},
        {"and not given up",
         [](Contents& c) { c.branches[GroupId{2}].replicas[ReplicaId{5}].node = {3}; }},
        {"and still listed",
         [](Contents& c) { c.branches[GroupId{3}].replicas.begin()->second.destroyed = true; }},
    };
    for (const auto& [says, harm] : cases) {
        Contents contents = full_contents();
        EXPECT_EQ(check(contents), std::vector<std::string>{});
        harm(contents);
        const std::vector<std::string> wrong = check(contents);
        EXPECT_TRUE(std::ranges::any_of(
            wrong, [&](const std::string& text) { return text.contains(says); }))
            << says << ", not " << ::testing::PrintToString(wrong);
        const auto read = Contents::decode(contents.encode());
        EXPECT_FALSE(read.has_value()) << says;
    }
}

}  // namespace
}  // namespace distkv::directory::test
