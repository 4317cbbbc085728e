#include "wal/log_model_test.h"

namespace distkv::wal::test {

Task<std::optional<std::string>> difference(Log& log, GroupId id, const Model& model) {
    const auto found = model.groups.find(id);
    const ModelGroup expected = found == model.groups.end() ? ModelGroup() : found->second;
    const GroupLog* group = log.find(id);
    const GroupLog nothing(id);
    if (group == nullptr) {
        group = &nothing;
    }
    const std::string who = "group " + to_string(id) + ": ";
    if (group->cut() != expected.cut) {
        co_return who + "cut at " + std::to_string(group->cut().index) + ", not " +
            std::to_string(expected.cut.index);
    }
    if (group->hard_state() != expected.hard_state) {
        co_return who + "hard state of term " + std::to_string(group->hard_state().term) +
            ", not " + std::to_string(expected.hard_state.term);
    }
    if (group->last() != expected.last()) {
        co_return who + "ends at " + std::to_string(group->last()) + ", not " +
            std::to_string(expected.last());
    }
    std::map<std::uint64_t, Bytes> notes;
    for (const std::uint64_t each : group->notes()) {
        notes[each] = *group->note(each);
    }
    if (notes != expected.notes) {
        co_return who + "notes differ";
    }
    for (const auto& [index, entry] : expected.entries) {
        const EntryLocation* const place = log.find(id)->entry(index);
        if (place == nullptr || place->term != entry.first) {
            co_return who + "entry " + std::to_string(index) + " has another term or is not there";
        }
        Result<std::vector<Record>> read = fail(Errc::kRetry, "");
        for (int attempt = 0; !read && attempt < 100; ++attempt) {
            read = co_await log.read(id, {index, index}, 1);
        }
        if (!read || read->front().body != entry.second) {
            co_return who + "the body of entry " + std::to_string(index) + " differs" +
                (read ? "" : ": " + to_string(read.error()));
        }
    }
    co_return std::nullopt;
}

}  // namespace distkv::wal::test
