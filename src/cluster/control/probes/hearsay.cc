#include "control/probes/hearsay.h"

namespace distkv::control {

namespace {

bool is_about(std::uint64_t bytes, std::uint64_t before) {
    constexpr std::uint64_t kParts = 32;
    return std::max(bytes, before) - std::min(bytes, before) <= before / kParts;
}

}  // namespace

void fields(auto& f, base::Like<Sighting> auto& seen) {
    f.bits(seen.is_heard, seen.answers, seen.clock_is_off, seen.lacks_clock_bound);
    f.set(seen.leads, base::limits::kGroupsMax, "group");
    f.number(seen.conditions);
    f(seen.ahead.of_clock, seen.ahead.group, seen.ahead.of_group);
    f.maybe(seen.disk, "disk",
            [](auto& f, auto& disk) { f(disk.used_bytes, disk.free_bytes, disk.is_short); });
}

void fields(auto& f, base::Like<HearsayCursor> auto& cursor) {
    f.version(1);
    f.fixed(cursor.incarnation);
    f(cursor.change);
}

void fields(auto& f, base::Like<Sightings> auto& sightings) {
    f(sightings.until);
    f.table(sightings.changed, kSeatsMax, "node");
}

Bytes encode(const HearsayCursor& cursor) {
    return base::to_bytes(cursor);
}

Result<HearsayCursor> decode_hearsay_cursor(ByteView bytes) {
    return base::from_bytes<HearsayCursor>(bytes);
}

Bytes encode(const Sightings& sightings) {
    return base::to_bytes(sightings);
}

Result<Sightings> decode_sightings(ByteView bytes) {
    return base::from_bytes<Sightings>(bytes);
}

void SightingLog::note(NodeId node, Sighting sighting) {
    Noted& noted = noted_[node];
    const std::optional<DiskUse>& before = noted.sighting.disk;
    if (auto& disk = sighting.disk; disk && before && disk->is_short == before->is_short &&
                                    is_about(disk->used_bytes, before->used_bytes) &&
                                    is_about(disk->free_bytes, before->free_bytes)) {
        disk = before;
    }
    if (noted.change == 0 || noted.sighting != sighting) {
        noted = {++last_.change, std::move(sighting)};
    }
}

void SightingLog::forget(const IsGone& is_gone) {
    std::erase_if(noted_, [&](const auto& at) { return is_gone(at.first); });
}

Sightings SightingLog::after(HearsayCursor cursor) const {
    Sightings news{.until = last_, .changed = {}};
    if (cursor == last_) {
        return news;
    }
    for (const auto& [node, noted] : noted_) {
        if (cursor.incarnation != last_.incarnation || noted.change > cursor.change) {
            news.changed.emplace(node, noted.sighting);
        }
    }
    return news;
}

HearsayCursor Hearsay::cursor_for(NodeId voter) const {
    const auto found = words_.find(voter);
    return found == words_.end() ? HearsayCursor{} : found->second.all.until;
}

std::set<NodeId> Hearsay::take(NodeId voter, HearsayCursor asked, Sightings answer, MonoTime now,
                               MonoTime stale) {
    if (asked != cursor_for(voter)) {
        return {};  // The changes are to a word that has been dropped since.
    }
    std::set<NodeId> touched;
    const auto touch = [&touched](const Sightings& some) {
        for (const NodeId node : std::views::keys(some.changed)) {
            touched.insert(node);
        }
    };
    touch(answer);
    std::erase_if(words_, [&](const auto& at) {
        const bool is_void = at.first == voter ? answer.until.incarnation != asked.incarnation
                                               : at.second.at < stale;
        if (is_void) {
            touch(at.second.all);
        }
        return is_void;
    });
    Word& word = words_[voter];
    word.at = now;
    word.all.until = answer.until;
    for (auto& [node, sighting] : answer.changed) {
        word.all.changed[node] = std::move(sighting);
    }
    return touched;
}

void Hearsay::forget(const IsGone& is_gone) {
    for (auto& [voter, word] : words_) {
        std::erase_if(word.all.changed, [&](const auto& at) { return is_gone(at.first); });
    }
}

const Sighting* Hearsay::find(NodeId node) const {
    const auto rank = [](const Sighting& seen) { return std::pair(seen.is_heard, seen.answers); };
    const Sighting* best = nullptr;
    for (const auto& [voter, word] : words_) {
        const auto found = word.all.changed.find(node);
        if (found != word.all.changed.end() &&
            (best == nullptr || rank(found->second) > rank(*best))) {
            best = &found->second;
        }
    }
    return best;
}

bool Hearsay::has_news_since(MonoTime at) const {
    return std::ranges::any_of(words_, [at](const auto& word) { return word.second.at >= at; });
}

}  // namespace distkv::control
