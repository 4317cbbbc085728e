#include "partition/remembered.h"

#include <algorithm>
#include <string>
#include <tuple>
#include <utility>

#include "base/limits.h"
#include "base/mutant.h"

namespace distkv::partition {

using base::Errc;
using base::Result;

namespace {

constexpr std::uint8_t kVersion = 1;

}  // namespace

Result<std::optional<base::Bytes>> Remembered::find(const model::ProposalId& id) const {
    if (id.sequence == 0 || MUTANT(partition_forgets_proposals)) {
        return std::nullopt;
    }
    const auto life = lives_.find({id.coordinator, id.incarnation});
    const std::uint64_t gone = life == lives_.end() ? forgotten_ : life->second.gone;
    if (life != lives_.end()) {
        const auto answer = life->second.answers.find(id.sequence);
        if (answer != life->second.answers.end()) {
            return answer->second;
        }
    }
    if (id.sequence <= gone) {
        return base::fail(Errc::kUnknown,
                          "the request is older than what is remembered: it may have happened");
    }
    return std::nullopt;
}

void Remembered::add(const model::ProposalId& id, std::uint64_t needs_from, time::Hlc at,
                     base::Bytes answer) {
    if (id.sequence == 0) {
        return;
    }
    const auto [place, is_new] = lives_.try_emplace({id.coordinator, id.incarnation});
    Life& life = place->second;
    life.last = std::max(life.last, at);
    if (is_new && !MUTANT(partition_forgets_forgotten)) {
        life.gone = forgotten_;  // This coordinator may have been forgotten earlier.
    }
    // The number may be among those dropped already. The leader could not know that when it
    // evaluated the request: earlier entries were not applied yet.
    if (id.sequence > life.gone) {
        const auto [kept, is_first] = life.answers.try_emplace(id.sequence);
        if (is_first) {
            life.bytes += answer.size();
            bytes_ += answer.size();
            kept->second = std::move(answer);
        }
    }
    while (!life.answers.empty() &&
           (life.answers.begin()->first < needs_from || life.answers.size() > limits_.answers_max ||
            life.bytes > limits_.bytes_max)) {
        drop_first(life);
    }
    keep_within_bounds();
    // Only for a new coordinator, and by stamps alone, so all replicas forget at the same entry.
    if (is_new) {
        forget_the_silent(at);
    }
}

void Remembered::remove(const model::ProposalId& id) {
    const auto life = lives_.find({id.coordinator, id.incarnation});
    if (life == lives_.end()) {
        return;
    }
    if (const auto answer = life->second.answers.extract(id.sequence)) {
        life->second.bytes -= answer.mapped().size();
        bytes_ -= answer.mapped().size();
    }
}

void Remembered::drop_first(Life& life) {
    const auto first = life.answers.begin();
    life.gone = std::max(life.gone, first->first);
    life.bytes -= first->second.size();
    bytes_ -= first->second.size();
    life.answers.erase(first);
}

// The coordinator that has been silent longest loses all its answers at once. They are the least
// likely to be needed, and this keeps the search for a victim rare.
void Remembered::keep_within_bounds() {
    while (bytes_ > limits_.all_bytes_max) {
        const auto silent = std::ranges::min_element(lives_, {}, [](const auto& life) {
            return std::tuple(life.second.answers.empty(), life.second.last, life.first);
        });
        while (!silent->second.answers.empty()) {
            drop_first(silent->second);
        }
    }
}

// Forgets coordinators that have long been silent; then, while too many are left, the least recent.
void Remembered::forget_the_silent(time::Hlc now) {
    const auto forget = [this](auto life) {
        const Life& its = life->second;
        const std::uint64_t last = its.answers.empty() ? 0 : its.answers.rbegin()->first;
        forgotten_ = std::max({forgotten_, its.gone, last});
        bytes_ -= its.bytes;
        return lives_.erase(life);
    };
    for (auto life = lives_.begin(); life != lives_.end();) {
        life = life->second.last.ahead_by(limits_.forgotten_after) < now ? forget(life)
                                                                         : std::next(life);
    }
    while (lives_.size() > limits_.coordinators_max) {
        forget(std::ranges::min_element(
            lives_, {}, [](const auto& life) { return std::pair(life.second.last, life.first); }));
    }
}

std::size_t Remembered::answers() const {
    std::size_t sum = 0;
    for (const auto& [name, life] : lives_) {
        sum += life.answers.size();
    }
    return sum;
}

void Remembered::encode(base::Encoder& out) const {
    out.fixed(kVersion);
    out.varint(lives_.size());
    for (const auto& [name, life] : lives_) {
        out.varint(name.coordinator);
        out.varint(name.incarnation);
        out.varint(life.gone);
        life.last.encode(out);
        out.varint(life.answers.size());
        for (const auto& [sequence, answer] : life.answers) {
            out.varint(sequence);
            out.bytes(answer);
        }
    }
    out.varint(forgotten_);
}

Result<Remembered> Remembered::decode(base::Decoder& in, RememberedLimits limits) {
    static_cast<void>(TRY(in.version(kVersion)));
    Remembered all(limits);
    const std::uint64_t lives = TRY(in.varint());
    for (std::uint64_t i = 0; i < lives; ++i) {
        Name name;
        name.coordinator = TRY(in.varint());
        name.incarnation = TRY(in.varint());
        Life life;
        life.gone = TRY(in.varint());
        life.last = TRY(time::Hlc::decode(in));
        const std::uint64_t answers = TRY(in.varint());
        std::uint64_t last = life.gone;
        for (std::uint64_t k = 0; k < answers; ++k) {
            const std::uint64_t sequence = TRY(in.varint());
            const base::ByteView answer = TRY(in.bytes(base::limits::kFrameBytesMax));
            if (sequence <= last) {
                return base::fail(Errc::kCorrupt, "remembered requests are not in order");
            }
            last = sequence;
            life.bytes += answer.size();
            all.bytes_ += answer.size();
            life.answers.emplace_hint(life.answers.end(), sequence, answer);
        }
        if (!all.lives_.empty() && name <= all.lives_.rbegin()->first) {
            return base::fail(Errc::kCorrupt, "remembered coordinators are not in order");
        }
        all.lives_.emplace_hint(all.lives_.end(), name, std::move(life));
    }
    all.forgotten_ = TRY(in.varint());
    return all;
}

}  // namespace distkv::partition
