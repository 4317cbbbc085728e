// One function for each command of command.h. Private to the module.
//
// Each makes all its checks before its first change, because a refused command must change nothing.
// It sets Answer::changed if it has changed anything, and State::apply() then raises the revision.
#pragma once

#include "directory/apply/editor.h"
#include "directory/command.h"

namespace distkv::directory {

// members.cc
Result<Answer> run(Editor& state, const Bootstrap& command);
Result<Answer> run(Editor& state, const SetFeatureLevel& command);
Result<Answer> run(Editor& state, const ChangeSettings& command);
Result<Answer> run(Editor& state, const SetHealing& command);
Result<Answer> run(Editor& state, const Join& command);
Result<Answer> run(Editor& state, const UpdateMember& command);
Result<Answer> run(Editor& state, const StartServing& command);
Result<Answer> run(Editor& state, const Drain& command);
Result<Answer> run(Editor& state, const Undrain& command);
Result<Answer> run(Editor& state, const SetDirectoryVoters& command);
Result<Answer> run(Editor& state, const SetDead& command);
Result<Answer> run(Editor& state, const Remove& command);

// keyspaces.cc
Result<Answer> run(Editor& state, const CreateKeyspace& command);
Result<Answer> run(Editor& state, const DropKeyspace& command);
Result<Answer> run(Editor& state, const SetPolicy& command);
Result<Answer> run(Editor& state, const RenameKeyspace& command);
Result<Answer> run(Editor& state, const ReplaceView& command);
Result<Answer> run(Editor& state, const ConfirmPin& command);
Result<Answer> run(Editor& state, const OpenChild& command);
KeyspaceId add_keyspace(Editor& state, const CreateKeyspace& command);

// regions.cc
Result<Answer> run(Editor& state, const AddRegion& command);
Result<Answer> run(Editor& state, const PauseRegion& command);
Result<Answer> run(Editor& state, const SetRegions& command);
Result<Answer> run(Editor& state, const OpenBranches& command);
Result<RegionId> add_region(Editor& state, const std::string& name);
void give_regions(Editor& state, KeyspaceId id, std::vector<RegionId> regions);

// homes.cc
Result<Answer> run(Editor& state, const MoveHome& command);
Result<Answer> run(Editor& state, const SetStandbys& command);
Result<Answer> run(Editor& state, const FailOver& command);
Result<Answer> run(Editor& state, const GiveUpCut& command);
Result<Answer> run(Editor& state, const NoteComparison& command);
Result<Answer> run(Editor& state, const FollowSun& command);
Result<Answer> run(Editor& state, const SealPartition& command);
Result<Answer> run(Editor& state, const ChangeMode& command);

// replicas.cc
Result<Answer> run(Editor& state, const PlaceReplica& command);
Result<Answer> run(Editor& state, const PlaceAll& command);
Result<Answer> run(Editor& state, const PreferLeader& command);
Result<Answer> run(Editor& state, const ReportMembers& command);
Result<Answer> run(Editor& state, const ReplicaGone& command);
Result<Answer> run(Editor& state, const ReplicaLost& command);

// directory/splits.cc
Result<Answer> run(Editor& state, const AskForSplit& command);
Result<Answer> run(Editor& state, const BeginSplit& command);
Result<Answer> run(Editor& state, const Split& command);
Result<Answer> run(Editor& state, const GiveUpSplit& command);
void drop_outdated_twins(Editor& state);

// rejoin.cc
Result<Answer> run(Editor& state, const Rejoin& command);
void note_decision(Editor& state, const Command& command);

// commands.cc
Result<Answer> run(Editor& state, const NoteEvent& command);
inline Result<Answer> run(Editor& /*state*/, const Rehearse& /*command*/) {
    return Answer{};
}

// Each backup notes its time in the shared settings (service/copies.h). Unlike a user or a
// library, such a note is safe to forget: status then shows an earlier backup until the next one.

inline bool only_notes_backups(const ChangeSettings& command) {
    return std::ranges::all_of(command.changes, [](const model::SettingChange& change) {
        return change.name.starts_with(model::kBackupPrefix);
    });
}

}  // namespace distkv::directory
