#include "txn/fetched_keys.h"

#include "commands/table.h"
#include "model/slot.h"

namespace distkv::txn {

using crdt::KeyState;
using partition::FetchedKey;

namespace {

// The names and trials of one round. They fit in a frame, even if one owner has all the keys.
constexpr std::size_t kAskedBytesMax = std::size_t{4} << 20;
constexpr std::size_t kAskedBytesOfName = 256;  // At least. So a round has at most 16,384 names.

// A small collection comes whole. The more rounds a key has cost, the larger it may be: a command
// on several keys may walk through all of it, and a trial at one owner does not show that.
std::uint64_t whole_up_to(std::uint64_t rounds) {
    return 16 + (8 * rounds * rounds);
}

std::size_t bytes_of_key(ByteView name, const KeyState& cells) {
    std::size_t bytes = sizeof(commands::OpenKey) + name.size();
    for (const crdt::Effect& each : cells.all()) {
        bytes += each.cell.value.size();
    }
    return bytes;
}

std::unexpected<Error> not_fetched() {
    return fail(Errc::kRetry, "not fetched");
}

}  // namespace

SlotId first_slot_of(std::span<const model::SlotRange> partitions, SlotId slot) {
    CHECK(!partitions.empty());
    return std::prev(std::ranges::upper_bound(partitions, slot, {}, &model::SlotRange::from))->from;
}

std::map<SlotId, WantedKeys> by_partition(std::span<const model::SlotRange> partitions,
                                          WantedKeys wanted) {
    std::map<SlotId, WantedKeys> split;
    while (!wanted.empty()) {
        auto key = wanted.extract(wanted.begin());
        split[first_slot_of(partitions, model::slot_of(key.key()))].insert(std::move(key));
    }
    return split;
}

bool FetchedKeys::has_room(std::size_t bytes) {
    bytes = std::max(bytes, kAskedBytesOfName);
    if (missing_bytes_ + bytes > (waits_ != nullptr ? bytes_max_ : kAskedBytesMax)) {
        CHECK(!missing_.empty(), "a run that has missed something must not pass for complete");
        return false;
    }
    missing_bytes_ += bytes;
    return true;
}

const FetchedKey* FetchedKeys::want(ByteView key) {
    if (const auto found = keys_.find(key); found != keys_.end()) {
        CHECK(found->second.cells.core.has_value(), "a key counts as fetched only with its core");
        return &found->second.cells;
    }
    if (Bytes name(key); !missing_.contains(name) && has_room(name.size())) {
        missing_[std::move(name)].whole_up_to = whole_up_to(0);
    }
    return nullptr;
}

bool FetchedKeys::want_named_keys(const model::Request& request) {
    bool has_all = true;
    const auto check = [&](ByteView key) {
        static_cast<void>(spend(1));  // The run hears of an error at its first key.
        has_all = (key.size() > base::limits::kKeyBytesMax || want(key) != nullptr) && has_all;
    };
    check(request.first_key());
    for (const model::Watched& watched : request.watched) {
        check(watched.key);
    }
    for (const model::Op& op : request.ops) {
        std::ranges::for_each(commands::keys_named_by(op), check);
    }
    return has_all;
}

const FetchedKey& FetchedKeys::at(ByteView key) const {
    const auto found = keys_.find(key);
    CHECK(found != keys_.end());
    return found->second.cells;
}

Result<void> FetchedKeys::core(model::KeyName& name, KeyState& into) {
    name.slot = model::slot_of(name.key);
    if (waits_ != nullptr && !keys_.contains(name.key)) {
        TRY(waits_->miss(name, {}));
    }
    if (const FetchedKey* const key = want(name.key)) {
        into = *key->core;
        return {};
    }
    return missing_.contains(name.key) ? Result<void>() : not_fetched();
}

// A workspace asks for elements only if the core says that there are some, so the key is fetched.
Result<void> FetchedKeys::element(const model::KeyName& name, crdt::Tag tag, ByteView element,
                                  KeyState& into) {
    const FetchedKey& key = at(name.key);
    partition::ElementName named{tag, element};
    if (const auto found = key.elements.find(named); found != key.elements.end()) {
        into = found->second;
        return {};
    }
    if (key.is_whole && tag != crdt::Tag::kIndex) {
        return {};
    }
    if (waits_ != nullptr) {
        if (std::optional<KeyState> cells = waits_->peek(name, named)) {
            into = *std::move(cells);
            return {};
        }
        TRY(waits_->miss(name, {.has_core = true, .elements = {named}}));
        if (const auto found = key.elements.find(named); found != key.elements.end()) {
            into = found->second;
            return {};
        }
    }
    if (has_room(name.key.size() + element.size())) {
        partition::Wanted& wanted = missing_[name.key];
        wanted.has_core = true;
        wanted.whole_up_to = key.is_whole ? 0 : whole_up_to(keys_.at(name.key).rounds);
        wanted.elements.push_back(std::move(named));
        untried_.insert(name.key);
    }
    return not_fetched();
}

std::optional<Bytes> FetchedKeys::lone_value(const model::KeyName& name, crdt::Tag tag,
                                             ByteView element) {
    const auto cells = waits_ != nullptr ? waits_->peek(name, {tag, Bytes(element)}) : std::nullopt;
    if (!cells || cells->all().size() != 1) {
        return std::nullopt;
    }
    const crdt::Cell& cell = cells->all()[0].cell;
    return cell.kind == crdt::Kind::kValue && cell.expires_ms == 0 ? std::optional(cell.value)
                                                                   : std::nullopt;
}

void FetchedKeys::note_spoiled(wire::RespArguments words) {
    if (const commands::Command* const row =
            untried_.empty() ? nullptr : commands::row_for(words)) {
        note_trial(commands::call_of(words, row->flags, row->keys, wire::RespVersion::k2));
    }
}

void FetchedKeys::note_trial(const model::Op& op) {
    const auto* const call = std::get_if<model::Call>(&op.action);
    const bool fits = call == nullptr || call->words.size() <= base::limits::kCommandElementsMax;
    for (const Bytes& key : std::exchange(untried_, {})) {
        if (fits && has_room(model::bytes_of(op))) {
            missing_.at(key).trials.push_back(op);
        }
    }
}

WantedKeys FetchedKeys::take_missing() {
    missing_bytes_ = 0;
    untried_.clear();
    return std::exchange(missing_, {});
}

Result<void> FetchedKeys::add(std::map<Bytes, FetchedKey> keys) {
    for (auto& [name, sent] : keys) {
        if (!sent.core && !keys_.contains(name)) {
            continue;  // The reply had no room for it.
        }
        Key& key = keys_[name];
        ++key.rounds;
        if (!key.cells.core) {
            bytes_ += bytes_of_key(name, *sent.core);
            key.cells.core = std::move(sent.core);
            key.cells.last_gone = sent.last_gone;
        }
        for (auto& [element, cells] : sent.elements) {
            const std::size_t bytes = bytes_of_key(element.second, cells);
            bytes_ += key.cells.elements.try_emplace(element, std::move(cells)).second ? bytes : 0;
        }
        key.cells.is_whole = key.cells.is_whole || sent.is_whole;
    }
    if (bytes_ > bytes_max_) {
        return fail(Errc::kInvalid, "the transaction reads more than {} bytes; split it",
                    bytes_max_);
    }
    return {};
}

std::vector<Bytes> FetchedKeys::names() const {
    std::vector<Bytes> all;
    for (const auto& [name, key] : keys_) {
        all.push_back(name);
    }
    return all;
}

WantedKeys FetchedKeys::known() const {
    WantedKeys all;
    std::size_t bytes = 0;
    const auto fits = [&bytes](ByteView name) {
        return (bytes += std::max(name.size(), kAskedBytesOfName)) <= kAskedBytesMax;
    };
    for (auto key = keys_.begin(); key != keys_.end() && fits(key->first); ++key) {
        const FetchedKey& cells = key->second.cells;
        partition::Wanted& wanted = all[key->first];
        CHECK(key->second.rounds > 0);
        wanted.whole_up_to = whole_up_to(key->second.rounds - 1);
        for (auto each = cells.elements.begin();
             !cells.is_whole && each != cells.elements.end() && fits(each->first.second); ++each) {
            wanted.elements.push_back(each->first);
        }
    }
    return all;
}

}  // namespace distkv::txn
