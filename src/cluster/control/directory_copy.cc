#include "control/directory_copy.h"

namespace distkv::control {

namespace {

// A proposer fetches its answer right after the command is applied, so few others come in between.
constexpr std::size_t kAnswersMax = 1024;

}  // namespace

std::optional<Result<directory::Answer>> DirectoryCopy::answer_at(std::uint64_t index) const {
    const auto found = answers_.find(index);
    return found == answers_.end() ? std::nullopt : std::optional(found->second);
}

bool DirectoryCopy::permits(GroupId home, std::uint64_t epoch, MonoTime now) const {
    const directory::Branch* const branch = state_.find(home);
    if (MUTANT(control_permits_too_briefly)) {
        now += kDirectoryPermission * 3 / 4;
    }
    return now < permits_until_ && branch != nullptr && branch->is_home() &&
           branch->epoch == epoch && branch->deposed == directory::Deposed::kNo;
}

// Permission travels as a moment, so a reactor that hears of it late gains no time.
void DirectoryCopy::note_current(MonoTime at) {
    permits_until_ = std::max(permits_until_, at + kDirectoryPermission);
    if (is_shared_) {
        others_.tell_others([at](DirectoryCopy& there) { there.note_current(at); });
    }
}

void DirectoryCopy::share() {
    is_shared_ = !others_.is_alone();
    if (is_shared_) {
        replace(state_);
    }
}

void DirectoryCopy::reset() {
    if (is_shared_) {
        others_.tell_others([](DirectoryCopy& there) { there.reset(); });
    }
    permits_until_ = MonoTime::min();
    state_ = {};
    ++life_;
    answers_.clear();
    changed_.wake_all();
}

void DirectoryCopy::replace(directory::State state) {
    if (is_shared_) {
        others_.tell_others([state](DirectoryCopy& there) { there.replace(state); });
    }
    state_ = std::move(state);
    changed_.wake_all();
}

void DirectoryCopy::apply(std::uint64_t index, const directory::Command& command) {
    if (is_shared_) {
        others_.tell_others([=](DirectoryCopy& there) { there.apply(index, command); });
    }
    const std::uint64_t before = state_.revision();
    answers_.insert_or_assign(index, state_.apply(command));
    if (answers_.size() > kAnswersMax) {
        answers_.erase(answers_.begin());
    }
    CHECK(answers_.size() <= kAnswersMax);
    CHECK(state_.revision() >= before, "within one life a copy only becomes newer");
    if (state_.revision() != before) {
        changed_.wake_all();
    }
}

Result<void> DirectoryMachine::apply(std::span<const raft::Entry> entries,
                                     const multiraft::Mark& after) {
    for (const raft::Entry& entry : entries) {
        if (entry.kind == raft::EntryKind::kNormal) {
            static_cast<void>(TRY(directory::decode_command(entry.body.view(), level_known_)));
        }
    }
    return BlobMachine::apply(entries, after);
}

void DirectoryMachine::apply_one(const raft::Entry& entry) {
    const auto command = directory::decode_command(entry.body.view());
    CHECK(command.has_value());
    copy_.apply(entry.index, *command);
}

Result<void> DirectoryMachine::decode(ByteView state) {
    copy_.replace(TRY(directory::State::decode(state, level_known_)));
    return {};
}

}  // namespace distkv::control
