#include "partition/state/transactions.h"

namespace distkv::partition {

using base::kUnbounded;
using base::Like;

namespace {

constexpr std::size_t kStepHeadBytes = 128;  // More than the ids and stamps of a step take.
constexpr std::size_t kStepItemBytes = 4;    // The same for a slot, or a key's length and flag.

// What Transactions keeps in the record.
struct KeptSteps {
    std::vector<TxnStep> steps;
    Hlc last_commit;
};
constexpr auto kKeptStepsFields = [](auto& f, auto& kept) {
    f.list(kept.steps, kUnbounded, "transaction");
    f(kept.last_commit.word);
};

}  // namespace

void fields(auto& f, Like<Intent> auto& intent) {
    f(intent.attempt.coordinator, intent.attempt.incarnation, intent.attempt.sequence);
    f(intent.request.coordinator, intent.request.incarnation, intent.request.sequence);
    f.number(intent.decider, model::kSlots - 1, "slot");
    f(intent.first, intent.last, intent.at);
    f.list(intent.keys.all, kUnbounded, "key", [](auto& f, auto& key) {
        f.bytes(key.name, base::limits::kKeyBytesMax);
        f(key.is_gone);
    });
    f(intent.keys.reap_at_ms);
    f.bytes(intent.changes, kIntentBytesMax);
}

void fields(auto& f, Like<Decision> auto& decision) {
    f(decision.attempt.coordinator, decision.attempt.incarnation, decision.attempt.sequence);
    f(decision.at);
    f.list(decision.owners, model::kSlots, "owner",
           [](auto& f, auto& slot) { f.number(slot, model::kSlots - 1, "slot"); });
    f(decision.is_strong);
}

void fields(auto& f, Like<TxnStep> auto& step) {
    f(step.removes);
    f.variant(step.what, 0, "kind of step");
}

std::size_t Intent::bytes() const {
    std::size_t sum = kStepHeadBytes + changes.size();
    for (const WrittenKeys::Key& key : keys.all) {
        sum += kStepItemBytes + key.name.size();
    }
    return sum;
}

void Intent::encode(base::Encoder& out) const {
    base::write_fields(out, *this);
}

Result<Intent> Intent::decode(base::Decoder& in) {
    return base::read_fields<Intent>(in);
}

std::size_t Decision::bytes() const {
    return kStepHeadBytes + (kStepItemBytes * owners.size());
}

bool TxnStep::commits() const {
    const auto* const intent = std::get_if<Intent>(&what);
    return intent != nullptr ? removes && intent->changes.empty() : !removes;
}

void TxnStep::encode(base::Encoder& out) const {
    base::write_fields(out, *this);
}

Result<TxnStep> TxnStep::decode(base::Decoder& in) {
    return base::read_fields<TxnStep>(in);
}

const Intent* Transactions::intent_of(const AttemptId& attempt) const {
    const auto found = intents_.find(attempt);
    return found == intents_.end() ? nullptr : &found->second;
}

const Intent* Transactions::find_on(ByteView key) const {
    const auto found = by_key_.find(key);
    CHECK(found == by_key_.end() || intents_.contains(found->second), "a locked key has an intent");
    return found == by_key_.end() ? nullptr : intent_of(found->second);
}

void Transactions::apply(const TxnStep& step, Hlc at) {
    std::visit([&](const auto& what) { step.removes ? remove(what) : add(what); }, step.what);
    CHECK(!intents_.empty() || !decisions_.empty() || bytes_ == 0);
    CHECK(!intents_.empty() || by_key_.empty(), "no key stays locked without an intent");
    if (step.commits()) {
        last_commit_ = std::max(last_commit_, at);
    }
}

void Transactions::add(const Intent& intent) {
    if (intents_.try_emplace(intent.attempt, intent).second) {
        bytes_ += intent.bytes();
        for (const WrittenKeys::Key& key : intent.keys.all) {
            by_key_[key.name] = intent.attempt;
        }
    }
}

void Transactions::remove(const Intent& intent) {
    if (const auto kept = intents_.extract(intent.attempt)) {
        CHECK(bytes_ >= kept.mapped().bytes());
        bytes_ -= kept.mapped().bytes();
        for (const WrittenKeys::Key& key : kept.mapped().keys.all) {
            by_key_.erase(key.name);
        }
    }
}

void Transactions::add(const Decision& decision) {
    if (!decision.owners.empty() && decisions_.try_emplace(decision.attempt, decision).second) {
        bytes_ += decision.bytes();
    }
}

void Transactions::remove(const Decision& decision) {
    if (const auto kept = decisions_.extract(decision.attempt)) {
        CHECK(bytes_ >= kept.mapped().bytes());
        bytes_ -= kept.mapped().bytes();
    }
}

std::vector<TxnStep> Transactions::steps() const {
    std::vector<TxnStep> all;
    for (const auto& [attempt, intent] : intents_) {
        all.push_back({.what = intent});
    }
    for (const auto& [attempt, decision] : decisions_) {
        all.push_back({.what = decision});
    }
    return all;
}

void Transactions::encode(base::Encoder& out) const {
    base::write_fields(out, KeptSteps{steps(), last_commit_}, kKeptStepsFields);
}

Result<Transactions> Transactions::decode(base::Decoder& in) {
    const KeptSteps kept = TRY(base::read_fields<KeptSteps>(in, {}, kKeptStepsFields));
    Transactions all;
    for (const TxnStep& step : kept.steps) {
        all.apply(step, kept.last_commit);
    }
    all.last_commit_ = kept.last_commit;
    if (all.steps() != kept.steps) {
        return fail(Errc::kCorrupt, "the transactions of a record are out of order");
    }
    return all;
}

}  // namespace distkv::partition
