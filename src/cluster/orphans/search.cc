#include "orphans/search.h"

#include "base/log.h"
#include "base/overloaded.h"
#include "commands/streams/events.h"
#include "crdt/elements.h"
#include "crdt/header.h"
#include "crdt/types/siblings.h"
#include "model/hidden.h"
#include "orphans/rule.h"
#include "storage/key_load.h"
#include "time/offset.h"

namespace distkv::orphans {

using crdt::Tag;
using Lasts = model::Lifetime::Kind;

namespace {

constexpr std::size_t kToldBytesMax = std::size_t{1} << 20;

// An amount may also be written only to take away what was added.
bool has_added(const crdt::Cell& cell) {
    const auto taken = cell.absorbed.find(cell.dot.origin);
    return cell.kind == crdt::Kind::kAmount &&
           (taken == cell.absorbed.end() || taken->second.at < cell.dot.hlc);
}

bool is_of_elements(Tag tag) {
    return tag == Tag::kSketch || tag == Tag::kFlag ||
           (crdt::has_element(tag) && tag != Tag::kIndex);
}

bool has_put(const crdt::Effect& effect) {
    return is_of_elements(effect.field.tag) &&
           (effect.cell.kind == crdt::Kind::kValue || has_added(effect.cell));
}

// Returns a line for each element: `hash: set "name" "Ada"`.
std::string tell_elements(const crdt::Effects& effects) {
    std::set<ByteView> put;
    for (const crdt::Effect& effect : effects | std::views::filter(has_put)) {
        put.insert(effect.field.element);
    }
    std::string text;
    for (const crdt::Effect& effect : effects) {
        const auto& [field, cell] = effect;
        if (!is_of_elements(field.tag) || (!has_put(effect) && !put.insert(field.element).second)) {
            continue;
        }
        std::string line(crdt::name_of(crdt::type_of(field.tag)));
        line += cell.kind == crdt::Kind::kValue ? ": set "
                : has_added(cell)               ? ": add to "
                                                : ": remove ";
        line += field.tag == Tag::kSketch ? "registers"
                : field.tag == Tag::kFlag ? "enabled"
                                          : base::quoted(field.element);
        if (cell.kind == crdt::Kind::kValue && field.tag == Tag::kScore) {
            char digits[32];
            const double score = crdt::decode_score(cell.value);
            line += " " + std::string(digits, std::to_chars(digits, std::end(digits), score).ptr);
        } else if (!cell.value.empty() && field.tag != Tag::kSketch) {
            line += " " + base::quoted(cell.value);
        }
        text += (text.empty() ? "" : "\n") + line;
        if (text.size() > kToldBytesMax) {
            return text.substr(0, kToldBytesMax) + "...";
        }
    }
    return text;
}

bool only_saves_states(const crdt::Effects& effects) {
    return std::ranges::any_of(effects, commands::is_of_saved_state) &&
           std::ranges::all_of(effects, [](const crdt::Effect& effect) {
               return effect.field.tag == Tag::kIndex || commands::is_of_saved_state(effect);
           });
}

// Tells from the cells of one write what it did. Returns nullopt if it only swept a deleted
// collection, or saved what ESTATE can fold again. `is_replaced`: the same request has deleted or
// set the key before.
std::optional<Orphan> describe(const model::KeyName& name, const crdt::Effects& effects,
                               bool is_replaced = false) {
    if (only_saves_states(effects)) {
        return std::nullopt;
    }
    Orphan orphan{.kind = Kind::kDelete, .slot = name.slot, .key = name.key};
    // No rule may touch a lost event. Its client may have repeated it, and its version is reused.
    orphan.unsure = std::ranges::any_of(effects, commands::changes_events);
    bool sets = false;
    bool adds = false;
    bool has_core = false;
    bool removes = false;
    for (const crdt::Effect& effect : effects) {
        const auto& [field, cell] = effect;
        orphan.write.at = std::max(orphan.write.at, cell.dot.hlc);
        if (crdt::only_marks_life(effect)) {
            continue;
        }
        removes = removes || is_of_elements(field.tag);
        has_core = has_core || (!crdt::has_element(field.tag) && field.tag != Tag::kDebris);
        if (field.tag == Tag::kRegister && cell.kind == crdt::Kind::kValue) {
            sets = true;
            orphan.value = cell.value;
        } else if (field.tag == Tag::kSiblings && cell.kind == crdt::Kind::kValue) {
            const auto own = crdt::decode_siblings(cell);
            sets = own.has_value();
            orphan.value = sets ? own->back().value : "";
        } else if (field.tag == Tag::kCount) {
            adds = has_added(cell);
        } else if (field.tag == Tag::kHeader) {
            const auto setting = crdt::decode_setting(cell.value);
            if (setting && setting->set == cell.dot.hlc &&
                setting->kind < crdt::ExpirySetting::Kind::kBegun) {
                const bool expires = setting->kind == crdt::ExpirySetting::Kind::kExpires;
                orphan.kind = Kind::kExpire;
                orphan.lifetime = {.kind = expires ? Lasts::kUntil : Lasts::kStays,
                                   .ms = static_cast<std::int64_t>(setting->at_ms)};
            }
        }
    }
    orphan.kind = sets ? Kind::kSet : adds ? Kind::kIncrement : orphan.kind;
    orphan.key_existed = !sets && !adds;
    if (std::ranges::any_of(effects, has_put) || (removes && !has_core && !is_replaced)) {
        orphan.kind = Kind::kElements;
        orphan.value = tell_elements(effects);
    } else if (!has_core) {
        return std::nullopt;
    }
    return orphan;
}

// Whether the writes are right only together with a hidden key. Alone they could pass a fence, or
// run twice.
bool rests_on_hidden_keys(const partition::Outcome& outcome) {
    return outcome.hints.is_guarded ||
           std::ranges::any_of(outcome.set.keys, [](const storage::KeyChange& change) {
               return model::is_hidden(change.name.key);
           });
}

// These change together with the stock or the saga of their name, or only record a failure.
bool is_bookkeeping(model::Hidden kind) {
    using enum model::Hidden;
    return kind == kDeadlines || kind == kFailures || kind == kRunningSaga;
}

std::pair<Part, partition::AttemptId> part_of(const partition::Outcome& outcome) {
    if (!outcome.commits()) {
        return {};
    }
    const base::Overloaded by_step{
        [](const partition::Decision& one) { return std::pair(Part::kDecided, one.attempt); },
        [](const partition::Intent& one) { return std::pair(Part::kFinished, one.attempt); }};
    return std::visit(by_step, outcome.steps.front().what);
}

}  // namespace

bool may_have_lost(const std::vector<directory::Failover>& failovers, Hlc at) {
    std::size_t later = 0;
    for (const directory::Failover& each : failovers) {
        if (each.finished.ahead_by(time::SkewLimits{}.refusal) >= at) {
            if (each.lossy > 0 || each.is_unverified) {
                return true;
            }
            ++later;
        }
    }
    return later == 0 || later == directory::kFailoversMax;  // Then the failover is not known.
}

Search::Search(const partition::Record& branch, Hlc cutoff,
               std::vector<directory::Failover> failovers)
    : state_(branch.state),
      reigns_(branch.reigns),
      cutoff_(cutoff),
      newest_(branch.seen.newest()),
      failovers_(std::move(failovers)),
      reached_(cutoff) {}

Search::Search(partition::GroupState active, model::Dot cutoff, Hlc newest)
    : state_(std::move(active)),
      origin_(cutoff.origin),
      cutoff_(cutoff.hlc),
      newest_(newest),
      reached_(cutoff.hlc) {}

// A hidden key is listed once for each request, without its value. No rule applies to kElements.
void Search::add(Orphan orphan) {
    if (const auto hidden = model::hidden_kind(orphan.key)) {
        if (orphan.number > 0 || is_bookkeeping(*hidden)) {
            return;
        }
        orphan.kind = Kind::kElements;
        orphan.value.clear();
    }
    orphan.was_dropped = origin_.has_value();
    orphan.write.reign = origin_ ? 0 : reigns_.at(orphan.write.at).epoch;
    orphan.write.cutoff = cutoff_;
    bytes_ += sizeof orphan + orphan.key.size() + orphan.value.size();
    found_.push_back(std::move(orphan));
}

std::vector<Orphan> Search::take() {
    bytes_ = 0;
    return std::exchange(found_, {});
}

// An intent that the new home has inherited is lost too, unless its decision has survived. The
// stamp above the cutoff makes the home look for its finish.
Result<void> Search::add_intents(const partition::Transactions& transactions) {
    for (const auto& [attempt, intent] : transactions.intents()) {
        add_outcome(TRY(partition::decode_outcome(intent.changes, state_.space())),
                    std::max(intent.at, Hlc{cutoff_.word + 1}), Part::kPrepared, attempt);
    }
    return {};
}

// ---- The log

Result<void> Search::add_entry(ByteView bytes) {
    for (const ByteView one : TRY(partition::unbundle(bytes))) {
        TRY(add_decoded(TRY(partition::decode_entry(one, state_.space()))));
    }
    return {};
}

Result<void> Search::add_decoded(const partition::Entry& entry) {
    using namespace partition;
    const model::EntryHeader& header = entry.header;
    const base::Overloaded by_kind{
        [&](const Followed& followed) -> Result<void> {
            for (const Bytes& inner : followed.entries) {
                TRY(add_entry(inner));
            }
            return {};
        },
        [&](const Changes& changes) -> Result<void> {
            if (reach(header)) {
                for (const Outcome& outcome : changes.outcomes) {
                    const auto [part, transaction] = part_of(outcome);
                    add_outcome(outcome, header.hlc, part, transaction);
                }
            }
            return {};
        },
        [&](const Clear&) -> Result<void> {
            if (reach(header)) {
                add({.kind = Kind::kClear,
                     .slot = state_.slots.from,
                     .write = {.request = header.proposal, .at = header.hlc}});
            }
            return {};
        },
        [&](const Configure& configure) -> Result<void> {
            const GroupState& next = configure.state;
            if (std::exchange(had_peers_, next.rules().has_peers) && next.is_sole_home()) {
                mode_changed_ = next.after;
            }
            return {};
        },
        // These are no writes. What a copy brought shows as a gap, and is found in the store.
        [](const base::OneOf<Audit, Copied, Joined, Closed, TakenBack, Merged, Recounted> auto&) {
            return Result<void>();
        }};
    return std::visit(by_kind, entry.what);
}

// Advances to this write. Returns false if it is not the next lost one: the log also has
// repetitions, and writes that an earlier copy has replaced. A global partition takes no copies,
// and the writes that one voter has not applied may have been acknowledged all the same.
bool Search::reach(const model::EntryHeader& header) {
    if (header.hlc <= reached_ || (header.hlc > newest_ && !state_.is_global) ||
        (origin_ ? header.origin != origin_ : header.epoch < reigns_.at(header.hlc).epoch)) {
        return false;
    }
    add_gap(origin_ ? header.dependencies.of(*origin_) : header.dependencies.newest());
    reached_ = header.hlc;
    return true;
}

void Search::add_outcome(const partition::Outcome& outcome, Hlc at, Part part,
                         const partition::AttemptId& transaction) {
    if (outcome.request.sequence == 0) {
        return;  // The home has removed expired keys.
    }
    if (part >= Part::kFinished && !may_have_lost(failovers_, at)) {
        return;  // The new home has every intent of an acknowledged transaction, and finishes it.
    }
    std::map<ByteView, std::uint64_t> numbers;
    std::set<ByteView> replaced;
    auto increment = outcome.hints.increments.begin();
    const bool is_for_review = rests_on_hidden_keys(outcome);
    const std::size_t first = found_.size();
    for (std::size_t place = 0; place < outcome.set.keys.size(); ++place) {
        const storage::KeyChange& change = outcome.set.keys[place];
        auto described = describe(change.name, change.effects, replaced.contains(change.name.key));
        if (!described) {
            continue;
        }
        Orphan& orphan = *described;
        if (orphan.kind != Kind::kExpire && orphan.kind != Kind::kElements) {
            replaced.insert(change.name.key);
        }
        if (increment != outcome.hints.increments.end() && increment->place == place) {
            orphan.kind = Kind::kIncrement;
            orphan.by = increment->by;
            orphan.value = std::to_string(increment->sum);
            orphan.key_existed = increment->sum != increment->by;
            ++increment;
        } else {
            orphan.unsure = orphan.unsure || orphan.kind == Kind::kIncrement;
            orphan.key_existed = orphan.key_existed || !change.superseded.empty();
        }
        if (part != Part::kNone) {
            if (is_in_gap(orphan.write.at)) {
                logged_.emplace(orphan.write.at, orphan.key);
            }
            orphan.write.at = at;
            orphan.part = part;
            orphan.transaction = transaction;
            // Only the decider knows of a retry, and only if the changes name their request.
            orphan.unsure =
                orphan.unsure || orphan.is_of_an_owner() || outcome.request == transaction;
        }
        orphan.unsure = orphan.unsure || is_for_review;
        orphan.write.request = outcome.request;
        orphan.number = numbers[change.name.key]++;
        orphan.client = outcome.client;
        orphan.was_pipelined = outcome.hints.is_pipeline;
        // A repair stands for the writes that it repeats.
        orphan.never_acknowledged = outcome.request.incarnation != partition::kRepairIncarnation &&
                                    !outcome.hints.skips_standbys &&
                                    !may_have_lost(failovers_, orphan.write.at);
        add(std::move(orphan));
    }
    // No rule may apply a request that is too large for one repair.
    const std::vector<Orphan*> its = pointers_to(std::span(found_).subspan(first));
    if (!its.empty() && are_of_one_request(*its.front(), *its.back()) &&
        count_of_step(its) < its.size()) {
        std::ranges::for_each(its, [](Orphan* one) { one->unsure = true; });
    }
}

// A change of mode leaves each branch at a stamp of its own, which stands for no write. The home's
// is the greatest, so a successor that has everything from before the change still ends below it.
void Search::add_gap(Hlc until) {
    const bool is_only_the_change =
        mode_changed_ && reached_ >= *mode_changed_ &&
        until.word == mode_changed_->word + partition::kHomeAboveChangeOfMode;
    if (until > reached_ && !is_only_the_change) {
        CHECK(reached_ >= cutoff_, "the home has all writes up to the cutoff");
        gaps_[until] = reached_;
        add({.kind = Kind::kGap, .slot = state_.slots.from, .write = {.at = until}});
    }
}

bool Search::is_in_gap(Hlc at) const {
    const auto gap = gaps_.lower_bound(at);
    return gap != gaps_.end() && at > gap->second;
}

bool Search::end_log() {
    add_gap(newest_);
    return !gaps_.empty();
}

// ---- The store

Result<void> Search::add_row(const partition::Copied::Row& row) {
    if (row.of != partition::Copied::Row::Of::kKeys) {
        return {};
    }
    return add_cell(
        TRY(storage::decode_version_key(storage::space_prefix(state_.space()) + row.name)),
        row.value);
}

Result<void> Search::add_cell(storage::VersionKey name, ByteView bytes) {
    if (name.is_summary()) {
        return {};
    }
    if (name.name != key_) {
        end_key();
        key_ = name.name;
    }
    crdt::Effect effect = TRY(storage::decode_effect(std::move(name), bytes));
    if (effect.cell.dot.hlc > cutoff_ && (!origin_ || effect.cell.dot.origin == origin_)) {
        cells_[effect.cell.dot.hlc].push_back(effect);
    }
    if (present_.find(effect.field) == nullptr) {  // The newest version comes first.
        present_.put(std::move(effect));
    }
    return {};
}

void Search::end_key() {
    for (const auto& [at, effects] : cells_) {
        CHECK(at > cutoff_);
        if (!is_in_gap(at) || logged_.contains({at, key_.key})) {
            continue;
        }
        auto orphan = describe(key_, effects);
        if (!orphan) {
            continue;
        }
        if (orphan->kind == Kind::kIncrement && at == cells_.rbegin()->first) {
            orphan->value =
                crdt::counted_text(present_, Tag::kRegister, {}, crdt::header_of(present_))
                    .value_or("");
        }
        add(*std::move(orphan));
    }
    cells_.clear();
    present_ = {};
}

}  // namespace distkv::orphans
