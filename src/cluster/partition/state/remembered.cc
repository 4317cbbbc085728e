#include "partition/state/remembered.h"

#include "base/crc32c.h"
#include "time/budget.h"

namespace distkv::partition {

// Returns the first answer that is not below that number. Most requests are newer than all.
Remembered::Answers::const_iterator Remembered::place_of(const Answers& answers,
                                                         std::uint64_t sequence) {
    return answers.empty() || answers.back().sequence < sequence
               ? answers.end()
               : std::ranges::lower_bound(answers, sequence, {}, &Answer::sequence);
}

Result<std::optional<Bytes>> Remembered::find(const model::ProposalId& id) const {
    if (id.sequence == 0 || MUTANT(partition_forgets_proposals)) {
        return std::nullopt;
    }
    const auto life = lives_.find({id.coordinator, id.incarnation});
    const std::uint64_t gone = life == lives_.end() ? forgotten_ : life->second.gone;
    if (life != lives_.end()) {
        const auto* const answer = place_of(life->second.answers, id.sequence);
        if (answer != life->second.answers.end() && answer->sequence == id.sequence) {
            return answer->bytes;
        }
    }
    if (id.sequence <= gone) {
        return fail(Errc::kUnknown, std::string(kTooOldToDeduplicate));
    }
    return std::nullopt;
}

void Remembered::add(const model::ProposalId& id, std::uint64_t needs_from, Hlc at, Bytes answer) {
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
    const auto* const next = place_of(life.answers, id.sequence);
    if (id.sequence > life.gone && (next == life.answers.end() || next->sequence != id.sequence)) {
        life.bytes += answer.size();
        bytes_ += answer.size();
        // Boost 1.81 has a wrong assertion, which an insert() before a single answer would fail.
        const auto later = life.answers.cend() - next;
        life.answers.push_back({id.sequence, std::move(answer)});
        std::rotate(life.answers.end() - 1 - later, life.answers.end() - 1, life.answers.end());
        CHECK(later == 0 || life.answers.back().sequence > id.sequence, "the numbers ascend");
    }
    while (!life.answers.empty() &&
           (life.answers.front().sequence < needs_from ||
            life.answers.size() > limits_.answers_max || life.bytes > limits_.bytes_max)) {
        drop_first(life);
    }
    keep_within_bounds();
    // An applied request is remembered, or counts as dropped. Otherwise its retry would run again.
    CHECK(id.sequence <= (life.answers.empty() ? life.gone : life.answers.back().sequence));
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
    const auto* const answer = place_of(life->second.answers, id.sequence);
    if (answer != life->second.answers.end() && answer->sequence == id.sequence) {
        CHECK(life->second.bytes >= answer->bytes.size());
        CHECK(bytes_ >= life->second.bytes);
        life->second.bytes -= answer->bytes.size();
        bytes_ -= answer->bytes.size();
        life->second.answers.erase(answer);
    }
}

void Remembered::drop_first(Life& life) {
    CHECK(!life.answers.empty());
    const Answer& first = life.answers.front();
    CHECK(life.bytes >= first.bytes.size());
    CHECK(first.sequence > life.gone, "what counts as dropped only grows");
    life.gone = first.sequence;
    life.bytes -= first.bytes.size();
    bytes_ -= first.bytes.size();
    life.answers.pop_front();
    CHECK(!life.answers.empty() || life.bytes == 0);
}

// The coordinator that has been silent longest loses all its answers at once. They are the least
// likely to be needed, and this keeps the search for a victim rare.
void Remembered::keep_within_bounds() {
    while (bytes_ > limits_.all_bytes_max) {
        const auto silent = std::ranges::min_element(lives_, {}, [](const auto& life) {
            return std::tuple(life.second.answers.empty(), life.second.last, life.first);
        });
        CHECK(!silent->second.answers.empty(), "bytes_ counts only answers that are kept");
        while (!silent->second.answers.empty()) {
            drop_first(silent->second);
        }
    }
}

// Forgets coordinators that have long been silent; then, while too many are left, the least recent.
void Remembered::forget_the_silent(Hlc now) {
    const auto highest_of = [](const Life& its) {
        return its.answers.empty() ? its.gone : its.answers.back().sequence;
    };
    const auto forget = [&](auto life) {
        const Life& its = life->second;
        CHECK(highest_of(its) >= its.gone, "no dropped request may run again");
        forgotten_ = std::max(forgotten_, highest_of(its));
        CHECK(bytes_ >= its.bytes);
        bytes_ -= its.bytes;
        return lives_.erase(life);
    };
    for (auto life = lives_.begin(); life != lives_.end();) {
        // If numbers that are ahead of the time were forgotten, all new ones would seem too old.
        const Hlc last = std::max(life->second.last, Hlc{highest_of(life->second)});
        life = last.ahead_by(limits_.forgotten_after) < now ? forget(life) : std::next(life);
    }
    while (lives_.size() > limits_.coordinators_max && lives_.size() > room_for_coordinators()) {
        forget(std::ranges::min_element(
            lives_, {}, [](const auto& life) { return std::pair(life.second.last, life.first); }));
    }
}

// Release 1.0 has fewer than 32 nodes, so its replicas forget the same coordinators.
std::size_t Remembered::room_for_coordinators() const {
    constexpr std::size_t kNodesAtOnce = 32;
    std::set<NodeId> nodes;
    for (const auto& [name, life] : lives_) {
        nodes.insert(model::ProposalId{.coordinator = name.coordinator}.node());
    }
    return limits_.coordinators_max * ((nodes.size() + kNodesAtOnce - 1) / kNodesAtOnce);
}

std::size_t Remembered::answers() const {
    std::size_t sum = 0;
    for (const auto& [name, life] : lives_) {
        sum += life.answers.size();
    }
    return sum;
}

void remembered_fields(auto& f, auto& lives, auto& forgotten) {
    const auto each_name = [](auto& f, auto& name) { f(name.coordinator, name.incarnation); };
    const auto each_life = [](auto& f, auto& life) {
        f(life.gone, life.last);
        std::optional<std::uint64_t> before;
        f.list(life.answers, base::kUnbounded, "request", [&before](auto& f, auto& answer) {
            f(answer.sequence);
            f.check(std::exchange(before, answer.sequence) < answer.sequence, "it is out of order");
            f.bytes(answer.bytes, base::limits::kFrameBytesMax);
        });
        f.check(life.answers.empty() || life.answers.front().sequence > life.gone,
                "it has an answer that was dropped");
    };
    f.version(1);
    f.table(lives, base::kUnbounded, "remembered coordinator", each_life, each_name);
    f(forgotten);
}

void Remembered::encode(base::Encoder& out) const {
    base::ToBytes f(out);
    remembered_fields(f, lives_, forgotten_);
}

Result<Remembered> Remembered::decode(base::Decoder& in, RememberedLimits limits) {
    return base::read_fields<Remembered>(in, {}, [&limits](auto& f, Remembered& all) {
        all.limits_ = limits;
        remembered_fields(f, all.lives_, all.forgotten_);
        for (auto& [name, life] : all.lives_) {
            for (const auto& [sequence, answer] : life.answers) {
                life.bytes += answer.size();
            }
            all.bytes_ += life.bytes;
        }
    });
}

// ---- Retries that crossed a failover

void Retries::add(const model::ProposalId& id, const Reign& reign) {
    if (!began_before(id, reign) || MUTANT(partition_forgets_retries)) {
        return;
    }
    std::set<Name>& names = reigns_[reign.epoch];
    names.insert(name_of(id));
    if (names.size() > kRequestsMax) {
        names.erase(std::prev(names.end()));
    }
    if (reigns_.size() > kReignsMax) {
        dropped_ = std::max(dropped_, reigns_.begin()->first);
        reigns_.erase(reigns_.begin());
    }
}

void Retries::remove(const model::ProposalId& id) {
    for (auto& [epoch, names] : reigns_) {
        if (names.erase(name_of(id)) > 0 && names.size() + 1 == kRequestsMax) {
            dropped_ = std::max(dropped_, epoch);  // The list was full, and would not show it.
        }
    }
}

bool Retries::has(const model::ProposalId& id) const {
    return std::ranges::any_of(
        reigns_, [&id](const auto& reign) { return reign.second.contains(name_of(id)); });
}

bool Retries::covers(const model::ProposalId& id, const Reign& reign) const {
    const auto names = reigns_.find(reign.epoch);
    return began_before(id, reign) && reign.epoch > dropped_ &&
           (names == reigns_.end() || names->second.size() < kRequestsMax ||
            name_of(id) <= *names->second.rbegin());
}

void retry_fields(auto& f, auto& dropped, auto& reigns) {
    f(dropped);
    f.table(reigns, base::kUnbounded, "reign",
            [](auto& f, auto& names) { f.set(names, base::kUnbounded, "retried request"); });
}

void Retries::encode(base::Encoder& out) const {
    base::ToBytes f(out);
    retry_fields(f, dropped_, reigns_);
}

Result<Retries> Retries::decode(base::Decoder& in) {
    return base::read_fields<Retries>(
        in, {}, [](auto& f, Retries& all) { retry_fields(f, all.dropped_, all.reigns_); });
}

// ---- Long replies

namespace {

constexpr ByteView kDigestHead = "\xff";  // In place of a reply's version byte.

Bytes digest_of_reply(ByteView answer) {
    base::Encoder out;
    out.raw(kDigestHead);
    out.fixed(base::crc32c(answer));
    return std::move(out).take();
}

}  // namespace

void LongReplies::keep(GroupId group, const Tenure& tenure, const model::ProposalId& request,
                       Bytes answer) {
    const Hlc stamp{request.sequence};
    Kept& kept = kept_[group][{stamp, request}];
    CHECK(bytes_ >= kept.answer.size());
    bytes_ = bytes_ - kept.answer.size() + answer.size();
    kept = {tenure, std::move(answer)};
    while (bytes_ > kBytesMax) {
        drop_one(stamp);
    }
}

Bytes LongReplies::keep_logged(GroupId group, const model::ProposalId& request, Bytes answer) {
    Bytes digest = digest_of_reply(answer);
    keep(group, {}, request, std::move(answer));
    return digest;
}

// Busy groups must not displace the last replies of one that elects a leader. So, unless a reply is
// too old for a retry, the group that has the most gives up its oldest.
void LongReplies::drop_one(Hlc now) {
    CHECK(!kept_.empty(), "bytes_ counts only replies that are kept");
    const auto group = std::ranges::min_element(kept_, {}, [now](const auto& one) {
        const Hlc oldest = one.second.begin()->first.first;
        return std::tuple(oldest.ahead_by(time::kDefaultTimeout) >= now, -std::ssize(one.second),
                          oldest);
    });
    bytes_ -= group->second.extract(group->second.begin()).mapped().answer.size();
    if (group->second.empty()) {
        kept_.erase(group);
    }
}

// The entry of a kept reply may be lost, and another leader may have run the request with another
// result. So a kept reply is returned only if it matches the remembered digest. If the log has no
// digest, it is returned only in the tenure that made it.
std::optional<ByteView> LongReplies::find(GroupId group, const Tenure& tenure,
                                          const model::ProposalId& request,
                                          ByteView remembered) const {
    if (!remembered.empty() && !remembered.starts_with(kDigestHead)) {
        return remembered;
    }
    const auto all = kept_.find(group);
    const std::pair name(Hlc{request.sequence}, request);
    if (all == kept_.end() || !all->second.contains(name)) {
        return std::nullopt;
    }
    const Kept& kept = all->second.at(name);
    const bool is_it =
        remembered.empty() ? kept.tenure == tenure : digest_of_reply(kept.answer) == remembered;
    return is_it ? std::optional<ByteView>(kept.answer) : std::nullopt;
}

}  // namespace distkv::partition
