#include "partition/evaluation.h"

#include <algorithm>
#include <utility>

#include "base/limits.h"
#include "commands/evaluate.h"
#include "crdt/merge.h"
#include "storage/trim.h"

namespace distkv::partition {

using base::Result;
using model::OpReply;

time::Hlc Evaluation::gone_since(time::Hlc now) const {
    time::Hlc last;
    for (const auto& [name, key] : keys_) {
        last = std::max(last, partition::gone_since(crdt::header_of(key.state), now));
    }
    return last;
}

bool Evaluation::watched_are_as_they_were(const model::Request& request, time::Hlc now,
                                          const LastWrites& gone) const {
    return std::ranges::all_of(request.watched, [&](const model::Watched& watched) {
        return is_as_it_was(watched, keys_.at(watched.key).state, now, gone);
    });
}

Result<std::variant<OpReply, Evaluation::NeedsWhole>> Evaluation::run(const model::Op& op,
                                                                      const model::Dot& dot,
                                                                      time::Hlc now,
                                                                      model::VersionVector& seen) {
    Key& key = keys_.at(op.key);
    if (!model::writes(op.action)) {
        return commands::answer(op.action, key.state, now);
    }
    commands::Evaluated evaluated = TRY(commands::evaluate(
        op.action, key.state, crdt::Writer{.dot = dot, .seen = seen, .now = now}));
    const bool needs_whole =
        !key.loaded.whole && std::ranges::any_of(evaluated.effects, [&](const crdt::Effect& e) {
            return crdt::needs_whole_key(key.state, e);
        });
    if (needs_whole) {
        return NeedsWhole{op.key};
    }
    // A few bytes may ask for a large value in each of thousands of keys.
    for (const crdt::Effect& effect : evaluated.effects) {
        bytes_ += effect.field.element.size() + effect.cell.value.size();
    }
    if (bytes_ > base::limits::kFrameBytesMax) {
        return base::fail(base::Errc::kInvalid,
                          "the request changes more at once than an entry of the log holds");
    }
    if (!evaluated.effects.empty()) {
        if (!key.changed) {
            key.counted_before = counted(key.state);
            key.changed = true;
        }
        constexpr time::Hlc kBeforeItsTime{};
        key.written = std::holds_alternative<model::Reap>(op.action)
                          ? commands::version_of(key.state, kBeforeItsTime).hlc
                          : dot.hlc;
        seen.raise(dot);
        if (const auto* increment = std::get_if<model::Increment>(&op.action)) {
            hints_.increments.push_back({.place = changes_.keys.size(),
                                         .by = increment->by,
                                         .sum = std::get<std::int64_t>(evaluated.reply.answer)});
        }
        // All replicas apply the same entries in one order, so what was seen here is settled. What
        // is superseded stays in the store for those who read the past, until trim.cc removes it.
        std::vector<crdt::Dropped> dropped;  // Nothing is concurrent within one origin.
        crdt::Summary before = key.state.summary;
        changes_.keys.push_back(storage::merge_and_trim(
            key.state, key.name, std::move(evaluated.effects), seen, dropped));
        if (changes_.keys.back().summary) {
            hints_.summaries.push_back(std::move(before));
        }
    }
    return std::move(evaluated.reply);
}

KeyCounts Evaluation::adds() const {
    KeyCounts sum;
    for (const auto& [name, key] : keys_) {
        if (key.changed) {
            sum += counted(key.state);
            sum -= key.counted_before;
        }
    }
    return sum;
}

}  // namespace distkv::partition
