#include "commands/collections/collection.h"

#include <cstring>

#include "commands/collections/index.h"
#include "commands/collections/lifetimes.h"
#include "commands/collections/sweep.h"
#include "commands/replies.h"
#include "commands/step.h"
#include "commands/words.h"
#include "crdt/elements.h"
#include "model/scan.h"

namespace distkv::commands {

// The order of a hash's fields. A sort key is four bytes and the field.
//
// In a small hash (collection.h) the four bytes count up, so fields come in the order of their
// creation, as in Redis. Only the index has these numbers: to remove a field takes a walk over it.
//
// A hash that outgrows the bounds is sorted anew, once, by the hash of each field. From then on a
// field's sort key follows from its name, and a number can be the cursor of a scan. No number
// equals the hash of its field, so any sort key tells which of the two orders a hash has.
//
// Active regions create fields in different orders, so there a new hash is sorted by hash at once.

namespace {

class FieldOrder {
public:
    struct Size {
        std::uint64_t fields = 0;
        bool is_small = true;
    };

    FieldOrder(Index& index, bool numbers_new) : index_(index), numbers_new_(numbers_new) {}

    // Makes the index follow a write to that field. The sizes tell whether it came or went.
    Result<void> change(ByteView field, Size before, Size after);
    // Sorts the hash, which has this many fields, by hash values if it is still numbered.
    Result<void> drop_numbers(std::uint64_t fields);

private:
    Result<std::optional<std::uint32_t>> last_number(Size size);
    Result<void> erase_numbered(ByteView field, Size size);
    Result<void> sort_by_hash(Size size);

    Index& index_;
    bool numbers_new_;  // The fields of a new hash get numbers.
};

constexpr std::uint32_t kFieldNumberMax = UINT32_MAX - 2;

ByteView field_in(ByteView sort_key) {
    return element_of(crdt::Type::kMap, sort_key);
}

Bytes hashed_sort_key(ByteView field) {
    return hash_prefix(hash_of_element(field)).append(field);
}

Result<void> FieldOrder::change(ByteView field, Size before, Size after) {
    if (after.fields == before.fields && (after.is_small || !before.is_small)) {
        return {};
    }
    std::optional<std::uint32_t> number = TRY(last_number(before));
    if (after.fields > before.fields) {
        if (number && ++*number == hash_of_element(field)) {
            ++*number;
        }
        static_cast<void>(
            TRY(index_.insert(hash_prefix(number.value_or(hash_of_element(field))).append(field))));
    } else if (after.fields < before.fields) {
        TRY(number ? erase_numbered(field, before) : index_.erase(hashed_sort_key(field)));
    }
    return number && (!after.is_small || *number > kFieldNumberMax) ? sort_by_hash(after)
                                                                    : Result<void>();
}

Result<void> FieldOrder::drop_numbers(std::uint64_t fields) {
    return TRY(last_number({fields})) ? sort_by_hash({fields}) : Result<void>();
}

// Returns nullopt if the fields are sorted by their hashes.
Result<std::optional<std::uint32_t>> FieldOrder::last_number(Size size) {
    if (size.fields == 0) {
        return numbers_new_ ? std::optional<std::uint32_t>(0) : std::nullopt;
    }
    // Only the count decides; the bytes may include another type's.
    if (size.fields > kSmallElementsMax) {
        return std::nullopt;
    }
    const ByteView last = TRY(index_.leaf_at(size.fields - 1)).sort_key;
    std::uint32_t number = 0;
    for (const char byte : last.substr(0, sizeof number)) {
        number = number << 8U | static_cast<std::uint8_t>(byte);
    }
    return number == hash_of_element(field_in(last)) ? std::nullopt : std::optional(number);
}

Result<void> FieldOrder::erase_numbered(ByteView field, Size size) {
    for (const ByteView sort_key : TRY(index_.range(0, size.fields))) {
        if (field_in(sort_key) == field) {
            return index_.erase(sort_key);
        }
    }
    return fail(Errc::kCorrupt, "a field of a hash is not in its index");
}

Result<void> FieldOrder::sort_by_hash(Size size) {
    const std::vector<ByteView> numbered = TRY(index_.range(0, size.fields));
    for (const Bytes& sort_key : std::vector<Bytes>(numbered.begin(), numbered.end())) {
        static_cast<void>(TRY(index_.insert(hashed_sort_key(field_in(sort_key)))));
        TRY(index_.erase(sort_key));
    }
    return {};
}

using crdt::Effects;
using crdt::KeyState;
using crdt::Type;
using model::MaybeBytes;

constexpr std::uint64_t kSignBit = std::uint64_t{1} << 63;

template <class Word>
Bytes big_endian(Word word) {
    const auto bytes = std::bit_cast<std::array<char, sizeof word>>(std::byteswap(word));
    return {bytes.data(), bytes.size()};
}

bool is_hashed(Type type) {
    return type == Type::kMap || type == Type::kAddWinsSet;
}

Result<void> check_length(ByteView what, ByteView bytes, std::size_t most) {
    if (bytes.size() > most) {
        return refuse("ERR {} of {} bytes; at most {} are allowed", Bytes(what), bytes.size(),
                      most);
    }
    return {};
}

auto removal_of(crdt::Tag tag, ByteView element) {
    return [tag, element](const KeyState& cells, const crdt::Writer& writer, Effects& effects) {
        crdt::remove_element(cells, tag, element, writer, effects);
        return Result<void>();
    };
}

std::unexpected<Error> missing_element(Workspace& keys) {
    return keys.spoil({Errc::kCorrupt, "an element of an index is missing"});
}

Result<bool> unless_missing(Result<bool> changed) {
    return !changed && changed.error().code == Errc::kRetry ? false : std::move(changed);
}

}  // namespace

Bytes hash_prefix(std::uint32_t hash) {
    return big_endian(hash);
}

std::uint32_t hash_of_element(ByteView element) {
    return static_cast<std::uint32_t>(model::scan_hash(element));
}

Bytes score_prefix(double score) {
    const auto word = std::bit_cast<std::uint64_t>(score + 0.0);
    return big_endian((word & kSignBit) != 0 ? ~word : word | kSignBit);
}

double score_of_prefix(ByteView sort_key) {
    std::uint64_t word = 0;
    std::memcpy(&word, sort_key.data(), std::min(sizeof word, sort_key.size()));
    word = std::byteswap(word);
    return std::bit_cast<double>((word & kSignBit) != 0 ? word ^ kSignBit : ~word);
}

Bytes expiry_prefix(std::uint64_t ms) {
    return big_endian(ms);
}

std::uint64_t expiry_of_field(const OpenKey& key, const Part& part) {
    const crdt::Effect* const set =
        key.core.summary.expiring.count == 0
            ? nullptr
            : crdt::winner(part.cells.all(crdt::Tag::kMapField), key.header);
    return set == nullptr ? 0 : set->cell.expires_ms;
}

ByteView element_of(Type type, ByteView sort_key) {
    const std::size_t prefix = type == Type::kSortedSet ? 8 : is_hashed(type) ? 4 : 0;
    return sort_key.substr(std::min(prefix, sort_key.size()));
}

Collection::Collection(Workspace& keys, OpenKey& key, Type type)
    : keys_(&keys), key_(&key), type_(type), tag_(crdt::tag_of(type)), existed_(!empty()) {}

Result<Collection> Collection::open(Workspace& keys, ByteView name, Type type) {
    OpenKey& key = *TRY(keys.open(name));
    const Type found = crdt::type_at(key.core, key.header, keys.now());
    if (found != type && found != Type::kNone) {
        return refuse(kWrongType);
    }
    return Collection(keys, key, type);
}

// ---- Reading

std::uint64_t Collection::size() const {
    return key_->header.expired(keys_->now()) ? 0 : key_->core.summary.of(type_);
}

bool Collection::is_small() const {
    return size() <= kSmallElementsMax && key_->core.summary.bytes <= kSmallBytesMax;
}

bool Collection::has_passed(std::uint64_t expires_ms) const {
    return expires_ms != 0 && expires_ms <= keys_->now_ms();
}

MaybeBytes Collection::value_in(const Part& part, ByteView element) const {
    if (type_ == Type::kMap) {
        return crdt::counted_text(part.cells, tag_, element, key_->header);
    }
    if (type_ == Type::kRemoveWinsSet && !crdt::shows(part.cells.all(), key_->header)) {
        return std::nullopt;
    }
    const crdt::Effect* const set = crdt::winner(part.cells.all(), key_->header);
    return set == nullptr ? MaybeBytes() : set->cell.value;
}

void Collection::want(ByteView element) {
    if (!empty()) {
        static_cast<void>(keys_->part(*key_, tag_, element));
    }
}

Result<MaybeBytes> Collection::get(ByteView element) {
    if (empty()) {
        return std::nullopt;
    }
    const Part& part = *TRY(keys_->part(*key_, tag_, element));
    if (has_passed(expiry_of_field(*key_, part))) {
        return std::nullopt;
    }
    MaybeBytes value = value_in(part, element);
    TRY(keys_->count_read(value ? value->size() : 0));
    return value;
}

Result<std::optional<Item>> Collection::find(ByteView field) {
    MaybeBytes value = TRY(get(field));
    if (!value) {
        return std::nullopt;
    }
    const std::uint64_t expires_ms = expiry_of_field(*key_, *TRY(keys_->part(*key_, tag_, field)));
    return Item{.element = Bytes(field), .value = *std::move(value), .expires_ms = expires_ms};
}

Result<std::optional<double>> Collection::score(ByteView member) {
    if (empty()) {
        return std::nullopt;
    }
    return crdt::score_in(TRY(keys_->part(*key_, tag_, member))->cells, member, key_->header);
}

Result<std::uint64_t> Collection::rank(ByteView sort_key) {
    TRY(keys_->count_walked(1));
    return empty() ? 0 : Index(*keys_, *key_, type_).rank(sort_key);
}

Result<ByteView> Collection::element_at(std::uint64_t rank) {
    TRY(keys_->count_walked(1));
    TRY(keys_->spend(1));
    return element_of(type_, TRY(Index(*keys_, *key_, type_).leaf_at(rank)).sort_key);
}

Result<std::vector<Item>> Collection::elements(std::uint64_t from, std::uint64_t count) {
    count = std::min(count, size() - std::min(from, size()));
    TRY(keys_->count_walked(count));
    std::vector<Item> found;
    if (count == 0) {
        return found;
    }
    const std::vector<ByteView> sort_keys = TRY(Index(*keys_, *key_, type_).range(from, count));
    found.reserve(count);
    for (const ByteView sort_key : sort_keys) {
        TRY(keys_->spend(found.size() % 8 == 0 ? 1 : 0));
        found.push_back({.element = Bytes(element_of(type_, sort_key)),
                         .score = type_ == Type::kSortedSet ? score_of_prefix(sort_key) : 0});
    }
    return found;
}

Result<std::vector<Item>> Collection::items(std::uint64_t from, std::uint64_t count) {
    std::vector<Item> found = TRY(elements(from, count));
    if (type_ == Type::kSortedSet || type_ == Type::kAddWinsSet) {
        return found;
    }
    for (Item& item : found) {
        TRY(keys_->spend(1));
        if (MaybeBytes lone = key_->changed
                                  ? MaybeBytes()
                                  : keys_->source().lone_value(key_->name, tag_, item.element)) {
            TRY(keys_->count_read(lone->size()));
            item.value = *std::move(lone);
            continue;
        }
        const Result<Part*> part = keys_->part(*key_, tag_, item.element);
        if (!part && part.error().code == Errc::kRetry) {
            continue;  // The workspace is spoiled. Go on, so that all missing parts load together.
        }
        MaybeBytes value = value_in(*TRY(part), item.element);
        if (!value) {
            return missing_element(*keys_);
        }
        TRY(keys_->count_read(value->size()));
        item.value = *std::move(value);
        item.expires_ms = expiry_of_field(*key_, **part);
    }
    TRY(keys_->check_unspoiled());
    return found;
}

Result<std::uint64_t> Collection::count_expired() {
    return empty() ? 0 : Lifetimes(*keys_, *key_).count_expired();
}

// In a small hash, only the index knows the sort keys (FieldOrder).
Result<std::vector<std::uint64_t>> Collection::ranks_of_expired() {
    std::vector<std::uint64_t> ranks;
    const std::vector<Bytes> expired = TRY(Lifetimes(*keys_, *key_).expired(size()));
    if (!expired.empty() && size() <= kSmallElementsMax) {
        const std::vector<Item> all = TRY(elements(0, size()));
        for (const Bytes& field : expired) {
            ranks.push_back(std::ranges::find(all, field, &Item::element) - all.begin());
        }
    } else {
        Index index(*keys_, *key_, type_);
        for (const Bytes& field : expired) {  // A missing node spoils the workspace.
            ranks.push_back(index.rank(hash_prefix(hash_of_element(field)) + field).value_or(0));
        }
    }
    TRY(keys_->check_unspoiled());
    std::ranges::sort(ranks);
    return ranks;
}

std::vector<Item> Collection::without_expired(std::vector<Item> items) const {
    if (key_->header.has_expired_fields(keys_->now())) {
        std::erase_if(items, [this](const Item& item) { return has_passed(item.expires_ms); });
    }
    return items;
}

// ---- Writing

template <class MakeEffects>
Result<bool> Collection::change(ByteView element, const MakeEffects& make) {
    TRY(check_length("a field or member", element, base::limits::kElementBytesMax));
    const bool has_expired_fields = key_->header.has_expired_fields(keys_->now());
    // First clear what has expired: the key, or this field.
    if (!existed_ && empty() &&
        (key_->header.any_setting_lives || has_expired_fields || keys_->writer().marks_lives)) {
        TRY(keys_->merge(*key_, crdt::begin_life(key_->core, keys_->next_writer())));
    } else if (has_expired_fields && !MUTANT(commands_builds_on_expired_field) &&
               has_passed(expiry_of_field(*key_, *TRY(keys_->part(*key_, tag_, element))))) {
        TRY(reap(element));
        keys_->notify('h', "hexpired", key_->name.key);
        static_cast<void>(keys_->next_writer());
    }
    return write_cells(element, make);
}

// Writes the cells of one element, then makes the index and the summary agree with them.
template <class MakeEffects>
Result<bool> Collection::write_cells(ByteView element, const MakeEffects& make, bool reorders) {
    Part& part = *TRY(keys_->part(*key_, tag_, element));
    const Counted before = counted(part, element);
    if (!before.sort_key) {
        TRY(sweep_element(*keys_, *key_, part));
    }
    crdt::Writer writer = keys_->writer();
    writer.header = &key_->header;
    Effects& effects = keys_->fresh_effects();
    TRY(make(part.cells, writer, effects));
    if (effects.empty()) {
        return false;
    }
    for (crdt::Effect& effect : effects) {
        TRY(keys_->write(*key_, part, std::move(effect)));
    }
    key_->core.summary.written.raise(writer.dot);
    key_->written = writer.dot.hlc;
    const bool is_resized = TRY(recount(part, element, before, reorders));
    if (is_resized && before.sort_key && !key_->is_active) {
        TRY(sweep_element(*keys_, *key_, part));  // An active region may have left cleared cells.
    }
    if (empty() && !key_->is_gone()) {  // A lesser type, or expired fields, remain.
        TRY(keys_->merge(*key_, crdt::clear_key(key_->core, keys_->next_writer())));
    }
    return is_resized;
}

// A part has the values of one element, followed by its amounts. The sort key of a hash's field
// stays empty here, since FieldOrder makes it.
Collection::Counted Collection::counted(const Part& part, ByteView element) const {
    Counted now;
    const KeyState::Group values = part.cells.all(tag_);
    const KeyState::Group amounts = part.cells.all().subspan(values.size());
    if (!crdt::shows(values, key_->header) && !crdt::shows(amounts, key_->header)) {
        return now;
    }
    const crdt::Effect* const set = crdt::winner(values, key_->header);
    now.bytes = element.size() + (set == nullptr ? 0 : set->cell.value.size());
    now.expires_ms = set == nullptr ? 0 : set->cell.expires_ms;
    Bytes& sort_key = now.sort_key.emplace();
    if (type_ == Type::kSortedSet) {
        sort_key = score_prefix(*crdt::score_in(part.cells, element, key_->header));
    } else if (type_ == Type::kAddWinsSet) {
        sort_key = hash_prefix(hash_of_element(element));
    }
    sort_key += type_ == Type::kMap ? ByteView() : element;
    return now;
}

Result<bool> Collection::recount(const Part& part, ByteView element, const Counted& before,
                                 bool reorders) {
    const Counted after = counted(part, element);
    const int growth = (after.sort_key ? 1 : 0) - (before.sort_key ? 1 : 0);
    const FieldOrder::Size size_before{.fields = size(), .is_small = is_small()};
    crdt::Summary& summary = key_->core.summary;
    summary.live[static_cast<std::size_t>(type_)] += growth;
    summary.bytes -=
        summary.nothing_lives() ? summary.bytes : std::min(summary.bytes, before.bytes);
    summary.bytes += after.bytes;
    Index index(*keys_, *key_, type_);
    if (type_ == Type::kMap) {
        TRY(FieldOrder(index, !key_->is_active).change(element, size_before, {size(), is_small()}));
    } else if (reorders && after.sort_key != before.sort_key) {
        if (after.sort_key) {
            static_cast<void>(TRY(index.insert(*after.sort_key)));
        }
        if (before.sort_key) {
            TRY(index.erase(*before.sort_key));
        }
    }
    TRY(Lifetimes(*keys_, *key_).follow(element, {before.expires_ms, after.expires_ms}));
    return growth != 0;
}

Result<void> Collection::keep(ByteView element) {
    Counted now = counted(*TRY(keys_->part(*key_, tag_, element)), element);
    Index index(*keys_, *key_, type_);
    if (now.sort_key && type_ == Type::kMap) {
        TRY(FieldOrder(index, false).drop_numbers(key_->core.summary.of(type_)));
        now.sort_key = hash_prefix(hash_of_element(element)).append(element);
    }
    if (now.sort_key && TRY(index.insert(*now.sort_key))) {
        ++key_->core.summary.live[static_cast<std::size_t>(type_)];
        key_->core.summary.bytes += now.bytes;
        TRY(Lifetimes(*keys_, *key_).follow(element, {.to_ms = now.expires_ms}));
    }
    return {};
}

Result<void> Collection::reap(ByteView field) {
    static_cast<void>(TRY(unless_missing(write_cells(field, removal_of(tag_, field)))));
    return {};
}

Result<bool> Collection::put(ByteView element, ByteView value, std::uint64_t expires_ms) {
    CHECK(expires_ms == 0 || type_ == Type::kMap);
    if (has_passed(expires_ms)) {
        return remove(element);
    }
    TRY(check_length("a value", value,
                     base::limits::kValueBytesMax - base::limits::kElementBytesMax));
    return unless_missing(
        change(element, [&](const KeyState& cells, const crdt::Writer& writer, Effects& effects) {
            crdt::put_element(cells, tag_, element, writer, Bytes(value), effects);
            effects.front().cell.expires_ms = std::min(expires_ms, kFieldExpiryMsMax);
            return Result<void>();
        }));
}

Result<void> Collection::put_fresh(ByteView position, ByteView value) {
    static_cast<void>(TRY(keys_->part(*key_, tag_, position, true)));
    static_cast<void>(TRY(put(position, value)));
    return {};
}

Result<bool> Collection::put_score(ByteView member, double score) {
    return put(member, crdt::encode_score(score));
}

Result<bool> Collection::remove(ByteView element) {
    if (empty()) {
        return false;
    }
    return unless_missing(change(element, removal_of(tag_, element)));
}

// Removing costs far more than loading, so it begins only when all of them are in memory.
Result<void> Collection::remove_ranks(std::uint64_t from, std::span<const Item> items) {
    CHECK(type_ == Type::kList || type_ == Type::kSortedSet);
    for (const Item& item : items) {
        want(item.element);
    }
    TRY(keys_->check_unspoiled());
    TRY(Index(*keys_, *key_, type_).erase_range(from, items.size()));
    for (const Item& item : items) {
        if (!TRY(write_cells(item.element, removal_of(tag_, item.element), false))) {
            return missing_element(*keys_);
        }
    }
    return {};
}

Result<std::int64_t> Collection::remove_each(std::span<const ByteView> elements, char kind,
                                             ByteView event) {
    std::int64_t removed = 0;
    for (const ByteView element : elements) {
        removed += TRY(remove(element)) ? 1 : 0;
    }
    if (removed > 0) {
        keys_->notify(kind, event, key_->name.key);
    }
    if (removed > 0 && empty()) {
        keys_->notify('g', "del", key_->name.key);
    }
    return removed;
}

Result<void> Collection::add(ByteView field, std::int64_t by) {
    const auto make = [&](const KeyState& cells, const crdt::Writer& writer,
                          Effects& effects) -> Result<void> {
        effects = TRY(crdt::add_to_counted(cells, tag_, field, by, writer)).effects;
        return {};
    };
    static_cast<void>(TRY(change(field, make)));
    return {};
}

Result<void> Collection::add_score(ByteView member, double by) {
    const auto make = [&](const KeyState& cells, const crdt::Writer& writer,
                          Effects& effects) -> Result<void> {
        effects = TRY(crdt::add_to_score(cells, member, by, writer));
        return {};
    };
    static_cast<void>(TRY(change(member, make)));
    return {};
}

Result<Bytes> Collection::add_fraction(ByteView field, double by) {
    Bytes sum;
    const auto make = [&](const KeyState& cells, const crdt::Writer& writer,
                          Effects& effects) -> Result<void> {
        crdt::Outcome<Bytes> added = TRY(crdt::add_fraction(cells, tag_, field, by, writer));
        sum = std::move(added.reply);
        effects = std::move(added.effects);
        return {};
    };
    static_cast<void>(TRY(change(field, make)));
    return sum;
}

namespace {

struct Draw {
    std::uint64_t count;
    std::uint64_t among;
};

// Floyd's sampling algorithm, which needs exactly one draw for each rank. It picks a random set but
// not in random order, so the ranks are shuffled as they come.
std::vector<std::uint64_t> different_ranks(base::Rng& rng, Draw draw) {
    std::set<std::uint64_t> taken;
    std::vector<std::uint64_t> ranks;
    for (std::uint64_t top = draw.among - draw.count; top < draw.among; ++top) {
        const std::uint64_t drawn = rng.below(top + 1);
        ranks.push_back(taken.contains(drawn) ? top : drawn);
        taken.insert(ranks.back());
        std::swap(ranks.back(), ranks[rng.below(ranks.size())]);
    }
    return ranks;
}

std::vector<std::uint64_t> any_ranks(base::Rng& rng, Draw draw) {
    std::vector<std::uint64_t> ranks(draw.count);
    std::ranges::generate(ranks, [&] { return rng.below(draw.among); });
    return ranks;
}

}  // namespace

Result<std::int64_t> pick_count_in(ByteView word) {
    const std::int64_t count = TRY(integer_in(word));
    if (count == INT64_MIN) {
        return refuse("ERR value is out of range, value must between {} and {}", -INT64_MAX,
                      INT64_MAX);
    }
    return count;
}

Result<std::vector<Bytes>> pick(Invocation& call, crdt::Type type, std::int64_t count) {
    Workspace& keys = call.keys;
    Collection collection = TRY(Collection::open(keys, call.words[1], type));
    std::vector<Bytes> picked;
    if (collection.empty()) {
        return picked;
    }
    // For each expired field, how many living ones come before it.
    std::vector<std::uint64_t> gaps = TRY(collection.ranks_of_expired());
    for (std::size_t i = 0; i < gaps.size(); ++i) {
        gaps[i] -= i;
    }
    const std::uint64_t living = collection.size() - gaps.size();
    const auto asked = static_cast<std::uint64_t>(std::abs(count));
    const std::uint64_t wanted = count < 0 ? asked : std::min(asked, living);
    TRY(keys.count_walked(wanted));
    Index index(keys, *TRY(keys.open(call.words[1])), type);
    std::size_t bytes = 0;
    for (const std::uint64_t rank : (count < 0 ? any_ranks : different_ranks)(
             keys.rng(), {.count = wanted, .among = living})) {
        // A node that is not in memory spoils the workspace. Go on, so that all such nodes load
        // together.
        const auto sort_keys =
            index.range(rank + (std::ranges::upper_bound(gaps, rank) - gaps.begin()), 1);
        if (sort_keys) {
            bytes += picked.emplace_back(element_of(type, sort_keys->front())).size();
        } else {
            static_cast<void>(keys.spoil(sort_keys.error()));
        }
        if (bytes > base::limits::kValueBytesMax) {
            return refuse("ERR the reply is too long");
        }
    }
    TRY(keys.check_unspoiled());
    return picked;
}

Result<void> say_one_pick(Invocation& call, crdt::Type type) {
    const std::vector<Bytes> picked = TRY(pick(call, type, 1));
    return say_bulk_or_null(call.out, picked.empty() ? model::MaybeBytes() : picked.front());
}

void sort_if_integers(Members& members) {
    if (members.size() > kSmallElementsMax) {
        return;
    }
    std::vector<std::int64_t> numbers;
    for (const Bytes& member : members) {
        const std::optional<std::int64_t> number = crdt::parse_integer(member);
        if (!number) {
            return;
        }
        numbers.push_back(*number);
    }
    std::ranges::sort(numbers);
    std::ranges::transform(numbers, members.begin(),
                           [](auto each) { return std::to_string(each); });
}

}  // namespace distkv::commands
