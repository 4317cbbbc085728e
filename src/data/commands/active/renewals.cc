#include "commands/active/renewals.h"

#include "commands/active/conflicts.h"
#include "commands/collections/collection.h"
#include "commands/evaluate.h"
#include "crdt/elements.h"

namespace distkv::commands {

using crdt::Effect;
using crdt::KeyState;
using crdt::Tag;
using crdt::Type;
using model::VersionVector;

namespace {

// A key whose renewed deadline is closer than this has lost nothing that a restore could save.
constexpr std::uint64_t kRenewedForMsMin = 1000;
// One entry logs so many elements, or fewer if their values are large.
constexpr std::uint64_t kLoggedElementsMax = 64;
constexpr std::size_t kLoggedBytesMax = std::size_t{1} << 20;

struct RenewalNote {
    model::Dot first;  // The first renewal that was missed. The conflict rows' ids derive from it.
    model::Dot last;   // The last renewal. A deletion that has seen it is deliberate, and stands.
    std::uint64_t until_ms = 0;  // The deadline of the last one.
    Type type = Type::kNone;
    VersionVector deleted;     // These writes were rightly deleted, and do not return.
    std::uint64_t logged = 0;  // The rank at which an unfinished step 1 goes on.

    bool operator==(const RenewalNote&) const = default;
};

constexpr auto kRenewalFields = [](auto& f, auto& note) {
    f.version(1);
    f(note.first, note.last, note.until_ms, note.deleted, note.logged);
    f.choice(note.type, Type::kStream, "type");
};

Result<std::optional<RenewalNote>> note_of(const OpenKey& key) {
    const Effect* const cell = crdt::winner(key.core.group(Tag::kRenewal), {});
    if (cell == nullptr) {
        return std::nullopt;
    }
    return TRY(base::from_bytes<RenewalNote>(cell->cell.value, "a renewal", kRenewalFields));
}

Result<void> write_note(Workspace& keys, OpenKey& key, const RenewalNote& note) {
    const Effect cell = crdt::set_value({}, Tag::kRenewal, {}, keys.next_writer(),
                                        base::to_bytes(note, kRenewalFields));
    CHECK(cell.cell.dot.origin == model::kLocalOrigin, "a note never travels");
    storage::KeyChange change{.name = key.name, .effects = {cell}};
    if (const crdt::Cell* const before = key.core.find(cell.field)) {
        change.superseded.push_back({cell.field, before->dot});
    }
    if (!crdt::has_renewal(key.core)) {  // A dropped note leaves an empty cell until it is trimmed.
        ++keys.branch().renewals_added;
    }
    key.core.put(cell);
    return keys.store(key, change);
}

// Returns the latest deadline that the deletion has not seen, among those set in a life of the key
// whose beginning it has seen. Without that second condition, a key that is created anew for each
// period, like the window of a rate limiter, would count as renewed after every network partition.
std::optional<crdt::OwnedSetting> missed_renewal(const OpenKey& key, const VersionVector& clears,
                                                 Hlc now) {
    const auto was_seen = [&clears](const VersionVector::Entry& one) {
        return clears.covers({one.stamp, one.origin});
    };
    std::optional<crdt::OwnedSetting> longest;
    std::uint64_t longest_ms = now.micros() / 1000 + kRenewedForMsMin;
    for (const crdt::OwnedSetting& one : crdt::settings_of(key.core)) {
        const auto begun = one.setting.begun.entries();
        if (one.setting.is_of_client() && one.setting.deadline_ms() > longest_ms &&
            !clears.covers(one.dot()) && !key.header.cleared.covers(one.dot()) &&
            (begun.empty() || std::ranges::any_of(begun, was_seen))) {
            longest = one;
            longest_ms = one.setting.deadline_ms();
        }
    }
    return longest;
}

// One deletion by expiry, while it is logged.
struct MistakenExpiry {
    Workspace& keys;
    OpenKey& key;
    const crdt::Cell& deletion;
    RenewalNote& note;

    // Whether the deletion hides any of these cells. It takes the part of an amount that it has
    // seen, even if the amount's cell has grown since.
    [[nodiscard]] bool takes_from(const KeyState& cells) const {
        return std::ranges::any_of(cells.all(), [&](const Effect& each) {
            const auto& [field, cell] = each;
            const KeyState::Group group = cells.group(field.tag, field.element);
            if (crdt::type_of(field.tag) != note.type || note.deleted.covers(cell.dot)) {
                return false;
            }
            return crdt::is_amount(field.tag)
                       ? deletion.clears.covers({cell.began, field.owner}) &&
                             crdt::unabsorbed(each, group, key.header)
                       : deletion.clears.covers(cell.dot) && crdt::lives(each, group, key.header);
        });
    }

    [[nodiscard]] Conflict row(Type type, Bytes element, Bytes value) const {
        return {.key = key.name.key,
                .element = std::move(element),
                .loser = {.type = type, .dot = note.first, .value = std::move(value)},
                .winner = {Type::kNone, deletion.dot, deletion.clears},
                .rule = Conflict::Rule::kExpired};
    }

    Result<void> log_value() const {
        const KeyView view = look_at(key.core, {});
        return takes_from(key.core)
                   ? log_conflict(keys,
                                  row(view.type, {},
                                      view.type == Type::kString ? view.text().value_or("") : ""))
                   : Result<void>();
    }

    Result<void> log_some_elements() {
        Collection all(keys, key, note.type);
        const std::vector<Item> items = TRY(all.elements(note.logged, kLoggedElementsMax));
        for (const Item& item : items) {
            all.want(item.element);
        }
        std::vector<Conflict> rows;
        std::size_t bytes = 0;
        for (auto item = items.begin(); item != items.end() && bytes < kLoggedBytesMax; ++item) {
            ++note.logged;
            if (takes_from(TRY(keys.part(key, crdt::tag_of(note.type), item->element))->cells)) {
                rows.push_back(row(note.type, item->element,
                                   note.type == Type::kSortedSet
                                       ? crdt::encode_score(item->score)
                                       : TRY(all.get(item->element)).value_or("")));
                bytes +=
                    key.name.key.size() + item->element.size() + rows.back().loser.value.size();
            }
        }
        note.logged = note.logged < all.size() ? note.logged : 0;
        return log_conflicts(keys, std::move(rows));
    }
};

// Returns the value that the element would have without the expiry. There is none to restore if a
// client has written or removed the element since, or if something was added to its value.
std::optional<crdt::Cell> hidden_value(const OpenKey& key, const Part& part,
                                       const RenewalNote& note) {
    const crdt::Header without_expiry{.cleared = note.deleted};
    const KeyState::Group values = part.cells.all(crdt::tag_of(note.type));
    if (!crdt::shows(values, without_expiry)) {
        return std::nullopt;
    }
    const crdt::Cell& value = crdt::winner(values, without_expiry)->cell;
    const auto outdates = [&](const Effect& each) {
        return !key.header.cleared.covers(each.cell.dot) ||
               (crdt::is_amount(each.field.tag) && each.cell.dot > value.dot);
    };
    return std::ranges::any_of(part.cells.all(), outdates) ? std::nullopt : std::optional(value);
}

// Returns the deadline of the restored key. The write that found the key expired began a life
// without a deadline. The missed renewal overrides that, unless clients have set another since.
std::uint64_t renewed_deadline_ms(const OpenKey& key, const RenewalNote& note) {
    std::optional<std::uint64_t> longest_ms;
    for (const auto& [by, setting] : crdt::living_settings(key.core)) {
        if (setting.is_of_client()) {
            longest_ms = std::max(longest_ms.value_or(0), setting.deadline_ms());
        }
    }
    return longest_ms.value_or(note.until_ms);
}

Result<void> write_renewed_deadline(Workspace& keys, OpenKey& key, std::uint64_t until_ms) {
    if (key.header.newest_setting != model::Dot{} &&
        key.header.expires_ms.value_or(UINT64_MAX) == until_ms) {
        return {};
    }
    using enum crdt::ExpirySetting::Kind;
    return keys.merge(key,
                      {crdt::set_expiry(key.core, keys.next_writer(),
                                        until_ms == UINT64_MAX ? kPersists : kExpires, until_ms)});
}

// Gives the renewed deadline to the life that began after the expiry, even if no element is
// restored, as with a counter. It does not if a client has set or deleted the key, and so meant to
// begin a life without a deadline.
Result<void> restore_deadline(Workspace& keys, OpenKey& key, const RenewalNote& note) {
    const auto begins_life = [](const crdt::OwnedSetting& one) {
        return one.setting.kind == crdt::ExpirySetting::Kind::kBegun;
    };
    const auto renews_after_all_deletions = [&note](crdt::OwnedSetting one) {
        one.setting.seen.raise(one.dot());
        return one.by == note.last.origin && one.setting.is_of_client() &&
               one.setting.seen.covers(note.deleted);
    };
    const std::uint64_t until_ms = renewed_deadline_ms(key, note);
    const bool is_due =
        until_ms > keys.now_ms() && !key.header.cleared.covers(note.last) &&
        crdt::type_at(key.core, key.header, keys.now()) == note.type &&
        std::ranges::any_of(crdt::living_settings(key.core), begins_life) &&
        std::ranges::any_of(crdt::settings_of(key.core), renews_after_all_deletions);
    return is_due ? write_renewed_deadline(keys, key, until_ms) : Result<void>();
}

Result<void> restore_element(Workspace& keys, OpenKey& key, const RenewalNote& note,
                             ByteView element) {
    const Type shown = crdt::type_at(key.core, key.header, keys.now());
    const std::uint64_t until_ms = renewed_deadline_ms(key, note);
    const auto value =
        hidden_value(key, *TRY(keys.part(key, crdt::tag_of(note.type), element)), note);
    if (!value || key.header.cleared.covers(note.last) || until_ms <= keys.now_ms() ||
        (shown != note.type && shown != Type::kNone)) {
        return {};
    }
    static_cast<void>(keys.next_writer());
    const bool is_back =
        TRY(Collection(keys, key, note.type).put(element, value->value, value->expires_ms));
    return is_back ? write_renewed_deadline(keys, key, until_ms) : Result<void>();
}

}  // namespace

Result<bool> note_renewal(Workspace& keys, OpenKey& key, const crdt::Cell& header) {
    const std::optional<RenewalNote> before = TRY(note_of(key));
    if ((!before && key.header.cleared.covers(header.clears)) || MUTANT(active_ignores_renewals)) {
        return true;
    }
    const VersionVector deleted = crdt::deleted_by_clients(header);
    VersionVector known = key.header.cleared;
    known.join(deleted);
    const auto renewal = known.covers(header.clears) || key.is_gone()
                             ? std::nullopt
                             : missed_renewal(key, header.clears, keys.writer().dot.hlc);
    const bool is_due = before && !key.header.cleared.covers(before->last);
    if (!renewal && !is_due) {
        return true;
    }
    RenewalNote note =
        is_due ? *before
               : RenewalNote{.first = before ? before->first : renewal->dot(), .deleted = known};
    note.deleted.join(deleted);
    note.logged = renewal ? note.logged : 0;
    if (renewal) {
        note.last = renewal->dot();
        note.until_ms = renewal->setting.deadline_ms();
        note.type = crdt::type_at(key.core, key.header, {});
        MistakenExpiry expiry{keys, key, header, note};
        TRY(crdt::has_element(crdt::tag_of(note.type)) ? expiry.log_some_elements()
                                                       : expiry.log_value());
    }
    if (note != before) {
        TRY(write_note(keys, key, note));
    }
    return note.logged == 0;
}

Result<void> restore_renewed(Workspace& keys, OpenKey& key, const model::Reap& what) {
    const std::optional<RenewalNote> note = TRY(note_of(key));
    if (!note) {
        return {};
    }
    // Waits for step 2. It also waits while readers may have found the key expired, since this
    // write would then revive it, and its label would show a feed only one element of the key.
    if (keys.now() < key.core.find(Tag::kRenewal, {}, {})->dot.hlc ||
        (key.header.expired(keys.branch().expired_until) && !key.header.expired(keys.now()))) {
        return fail(Errc::kRetry, "another region may have changed the key");
    }
    if (static_cast<Tag>(what.stray_tag) == crdt::tag_of(note->type)) {
        TRY(restore_element(keys, key, *note, what.stray));
    } else if (what.ends_strays) {
        TRY(restore_deadline(keys, key, *note));
    }
    const Conflict row{.key = key.name.key,
                       .element = what.stray,
                       .loser = {.dot = note->first},
                       .rule = Conflict::Rule::kExpired};
    return send_conflict(keys, row.id());
}

}  // namespace distkv::commands
