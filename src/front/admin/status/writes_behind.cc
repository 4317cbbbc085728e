// Counts the writes in the part of a home's log that another region lacks.
#include "admin/status/region_watch.h"
#include "base/overloaded.h"
#include "partition/state/entry.h"

namespace distkv::admin {

namespace {

// Returns whether the outcome is a step of a transaction, which counts for no write. The requests
// of a transaction are counted once, by their answers in the entry with its decision.
bool is_only_a_step(const partition::Outcome& outcome) {
    if (outcome.steps.empty()) {  // A confirmation has no request.
        return outcome.request.sequence == 0 && outcome.set.keys.empty();
    }
    const auto* const decision = std::get_if<partition::Decision>(&outcome.steps.front().what);
    return !outcome.commits() || decision == nullptr || decision->attempt == outcome.request;
}

// Each operation of a request counts as a write unless it only looked at a key. Returns nullopt if
// the entry does not tell their number.
std::optional<std::uint64_t> writes_in(const partition::Changes& changes) {
    std::uint64_t writes = 0;
    for (const partition::Outcome& outcome : changes.outcomes) {
        if (outcome.answer.empty() && !is_only_a_step(outcome)) {
            return std::nullopt;
        }
        const auto reply = partition::decode_answer(outcome.answer).value_or(model::Reply());
        for (const model::OpReply& each : reply.answers) {
            writes += std::holds_alternative<model::KeyInfo>(each.answer) ? 0 : 1;
        }
    }
    return writes;
}

std::optional<std::uint64_t> writes_in(ByteView bytes, model::SpaceId space) {
    using namespace partition;
    using Count = std::optional<std::uint64_t>;
    const base::Overloaded by_kind{
        [](const partition::Changes& changes) { return writes_in(changes); },
        [](const Clear&) { return Count(1); },
        [](const base::OneOf<Configure, Audit, Followed, Copied, Joined, Closed, TakenBack, Merged,
                             Recounted> auto&) { return Count(0); }};
    const auto entry = decode_entry(bytes, space);
    return entry ? std::visit(by_kind, entry->what) : std::nullopt;
}

std::optional<std::uint64_t> writes_in(const raft::Entry& raw, model::SpaceId space) {
    const auto bundled =
        partition::unbundle(raw.kind == raft::EntryKind::kNormal ? raw.body.view() : "");
    if (!bundled) {
        return std::nullopt;
    }
    std::uint64_t sum = 0;
    for (const ByteView bytes : *bundled) {
        const auto writes = writes_in(bytes, space);
        if (!writes) {
            return std::nullopt;
        }
        sum += *writes;
    }
    return sum;
}

}  // namespace

Task<std::optional<std::uint64_t>> RegionWatch::writes_behind(GroupId home,
                                                              partition::Progress progress,
                                                              std::size_t& bytes_left) {
    std::uint64_t writes = 0;
    for (std::uint64_t after = *progress.taken; after < progress.committed;) {
        if (bytes_left == 0) {
            co_return std::nullopt;
        }
        const auto entries = co_await parts_.host.committed(home, after, bytes_left);
        const partition::StoreMachine* const machine = parts_.store.find(home);
        if (!entries || entries->empty() || machine == nullptr) {
            co_return std::nullopt;
        }
        for (const raft::Entry& entry : *entries) {
            bytes_left -= std::min(bytes_left, entry.body.size());
            const auto more = writes_in(entry, machine->now().state.space());
            if (!more) {
                co_return std::nullopt;
            }
            writes += *more;
        }
        after = entries->back().index;
    }
    co_return writes;
}

}  // namespace distkv::admin
