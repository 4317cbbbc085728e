#include "crdt/header.h"

#include <iterator>

namespace distkv::crdt {

using Setting = ExpirySetting;

// All fields but the vectors.
constexpr auto kOwnFields = [](auto& f, auto& setting) {
    using enum Setting::Kind;
    f.derive(setting.marks_lives, f.version(setting.marks_lives ? 2 : 1, 2) == 2);
    f.choice(setting.kind, setting.marks_lives ? kEnded : kPersists, "kind of expiry");
    f(setting.set);
    if (setting.has_time()) {
        f.fixed(setting.at_ms);
    }
};

void fields(auto& f, base::Like<Setting> auto& setting) {
    kOwnFields(f, setting);
    f(setting.seen);
    if (setting.marks_lives) {
        f(setting.begun, setting.deleted);
    }
}

Bytes encode_setting(const Setting& setting) {
    CHECK(setting.marks_lives || setting.kind <= Setting::Kind::kPersists, "no reader takes it");
    base::Encoder out(sizeof setting.set + sizeof setting.at_ms);  // Too long for a short string.
    base::write_fields(out, setting);
    return std::move(out).take();
}

Result<Setting> decode_setting(ByteView bytes) {
    return base::from_bytes<Setting>(bytes);
}

namespace {

Setting checked(Result<Setting> setting) {
    CHECK(setting.has_value(), "a header cell was not checked when it came in");
    return *std::move(setting);
}

bool setting_lives(const OwnedSetting& one, std::span<const OwnedSetting> all,
                   const Header& header) {
    const auto replaces = [&one](const OwnedSetting& other) {
        return other.by != one.by && other.setting.seen.covers(one.dot());
    };
    return one.setting.kind != Setting::Kind::kLifted && !header.cleared.covers(one.dot()) &&
           std::ranges::none_of(all, replaces);
}

// Returns whether the setting belongs to another life than the string that shows. A plain SET does
// not write kBegun, so the string's own dot marks where its life begins. A setting of version 2
// misses the string if it has not seen that dot, and one of version 1 only if it is older.
bool misses_string(const OwnedSetting& one, const KeyState& state, const Header& header) {
    const Cell* const set = one.by.is_active() ? state.find(Tag::kRegister, {}, {}) : nullptr;
    if (set == nullptr || set->kind != Kind::kValue || header.cleared.covers(set->dot)) {
        return false;
    }
    return one.setting.marks_lives && one.by != set->dot.origin ? !one.setting.seen.covers(set->dot)
                                                                : one.dot() < set->dot;
}

// A region that is cut off while the feature level rises goes on without marking lives. If it has
// deleted the key, it may have made a new one, and has written no setting to protect that. So its
// deletion counts as one that hands on no deadline, until another write has seen it.
bool has_unmarked_end(const KeyState& state, std::span<const OwnedSetting> all,
                      const Header& header) {
    return std::ranges::any_of(state.group(Tag::kHeader), [&](const Effect& each) {
        const model::Dot dot = each.cell.dot;
        const auto marks_it = [&dot](const OwnedSetting& one) {
            return one.setting.marks_lives && one.dot() == dot;
        };
        return dot.origin.is_active() && std::ranges::none_of(all, marks_it) &&
               setting_lives({dot.origin, {.kind = Setting::Kind::kEnded, .set = dot.hlc}}, all,
                             header);
    });
}

// A setting that misses the string cannot give it a deadline: a plain SET must not die by a
// concurrent EXPIRE. But it can put one off, since APPEND and KEEPTTL write the old deadline again.
void join_expiry(Header& header, std::span<const OwnedSetting> settings, const KeyState& state) {
    std::optional<std::uint64_t> longest_ms;
    std::uint64_t inherited_ms = 0;
    model::Dot newest;
    for (const OwnedSetting& one : settings) {
        const bool misses = misses_string(one, state, header);
        if (!setting_lives(one, settings, header) || (misses && !one.setting.marks_lives)) {
            continue;
        }
        header.any_setting_lives = header.any_setting_lives || !misses;
        if (one.setting.kind == Setting::Kind::kEnded) {
            inherited_ms = std::max(inherited_ms, one.setting.at_ms);
            continue;
        }
        longest_ms = std::max(longest_ms.value_or(0), one.setting.deadline_ms());
        newest = one.setting.is_of_client() ? std::max(newest, one.dot()) : newest;
    }
    if (!header.any_setting_lives) {
        return;
    }
    header.is_inherited = !longest_ms;
    if (header.is_inherited && has_unmarked_end(state, settings, header)) {
        inherited_ms = UINT64_MAX;
    }
    header.newest_setting = newest;
    if (const std::uint64_t ms = longest_ms.value_or(inherited_ms); ms != UINT64_MAX) {
        header.expires_ms = ms;
    }
}

void decode_header(const KeyState& state, Header& header) {
    const KeyState::Group cells = state.group(Tag::kHeader);
    if (cells.size() == 1 &&
        (!cells[0].field.owner.is_active() || state.group(Tag::kRegister).empty())) {
        // No other cell can replace its setting, so `seen` need not be decoded. This is the header
        // of every key with an expiry, as long as one region writes it.
        header.cleared = cells[0].cell.clears;
        if (!cells[0].cell.value.empty()) {
            base::Decoder in(cells[0].cell.value);
            base::FromBytes f(in);
            OwnedSetting only{.by = cells[0].field.owner};
            kOwnFields(f, only.setting);
            CHECK(f.ok(), "a header cell was not checked when it came in");
            join_expiry(header, {&only, 1}, state);
        }
        return;
    }
    for (const Effect& effect : cells) {
        header.cleared.join(effect.cell.clears);
    }
    join_expiry(header, settings_of(state), state);
}

}  // namespace

// A stream hides the hash that another region has made of its key (field.h).
FieldExpiry field_expiry_of(const Summary& summary) {
    const auto& [count, first_ms, last_ms] = summary.expiring;
    if (count == 0 || summary.of(Type::kStream) > 0) {
        return {};
    }
    return {first_ms, count == summary.of(Type::kMap) ? last_ms : UINT64_MAX};
}

bool has_active_owner(KeyState::Group cells) {
    return std::ranges::any_of(cells,
                               [](const Effect& one) { return one.field.owner.is_active(); });
}

// The summary changes without the state's knowledge, so what comes from there is compared.
const Header& header_of(const KeyState& state) {
    const FieldExpiry fields = field_expiry_of(state.summary);
    if (state.group(Tag::kHeader).empty() && fields == kNoHeader.fields) {
        return kNoHeader;
    }
    if (!state.header_ || state.header_->fields != fields) {
        auto header = std::make_shared<Header>();
        decode_header(state, *header);
        header->fields = fields;
        state.header_ = std::move(header);
    }
    return *state.header_;
}

std::vector<OwnedSetting> settings_of(const KeyState& state) {
    std::vector<OwnedSetting> settings;
    for (const auto& [field, cell] : state.group(Tag::kHeader)) {
        if (!cell.value.empty()) {
            settings.push_back({field.owner, checked(decode_setting(cell.value))});
        }
    }
    return settings;
}

std::vector<OwnedSetting> living_settings(const KeyState& state) {
    const Header& header = header_of(state);
    std::vector<OwnedSetting> living;
    if (header.any_setting_lives) {
        const std::vector<OwnedSetting> all = settings_of(state);
        std::ranges::copy_if(all, std::back_inserter(living), [&](const OwnedSetting& one) {
            return setting_lives(one, all, header);
        });
    }
    return living;
}

model::VersionVector deleted_by_clients(const Cell& header) {
    const Setting own = header.value.empty() ? Setting() : checked(decode_setting(header.value));
    return own.marks_lives && own.set == header.dot.hlc ? own.deleted : header.clears;
}

// A deletion clears all that its own origin has written before it.
bool only_marks_life(const Effect& effect) {
    const auto& [field, cell] = effect;
    return field.tag == Tag::kHeader && !cell.value.empty() &&
           checked(decode_setting(cell.value)).kind >= Setting::Kind::kBegun &&
           cell.clears.of(field.owner).word + 1 != cell.dot.hlc.word;
}

}  // namespace distkv::crdt
