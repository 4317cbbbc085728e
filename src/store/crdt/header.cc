#include "crdt/header.h"

#include <algorithm>
#include <span>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/fields.h"

namespace distkv::crdt {

using Setting = ExpirySetting;

// All fields but `seen`.
constexpr auto kOwnFields = [](auto& f, auto& setting) {
    f.version(1);
    f.choice(setting.kind, Setting::Kind::kPersists, "kind of expiry");
    f(setting.set);
    if (setting.kind == Setting::Kind::kExpires) {
        f.fixed(setting.at_ms);
    }
};

void fields(auto& f, base::Like<Setting> auto& setting) {
    kOwnFields(f, setting);
    f(setting.seen);
}

base::Bytes encode_setting(const Setting& setting) {
    return base::to_bytes(setting);
}

base::Result<Setting> decode_setting(base::ByteView bytes) {
    return base::from_bytes<Setting>(bytes);
}

namespace {

struct Made {
    model::Origin by;
    Setting setting;
};

Setting checked(base::Result<Setting> setting) {
    CHECK(setting.has_value(), "a header cell was not checked when it came in");
    return *std::move(setting);
}

// A plain SET must not die by the SETEX that it has beaten.
bool is_older_than_string(const model::Dot& setting, const KeyState& state, const Header& header) {
    const Cell* const set =
        setting.origin.is_active() ? state.find(Tag::kRegister, {}, {}) : nullptr;
    return set != nullptr && set->kind == Kind::kValue && setting < set->dot &&
           !header.cleared.covers(set->dot);
}

void join_expiry(Header& header, std::span<const Made> settings, const KeyState& state) {
    using Kind = Setting::Kind;
    bool persists = false;
    for (const Made& made : settings) {
        const model::Dot dot{made.setting.set, made.by};
        const bool replaced = std::ranges::any_of(settings, [&](const Made& other) {
            return other.by != made.by && other.setting.seen.covers(dot);
        });
        if (replaced || made.setting.kind == Kind::kLifted || header.cleared.covers(dot) ||
            is_older_than_string(dot, state, header)) {
            continue;
        }
        header.any_setting_lives = true;
        header.newest_setting = std::max(header.newest_setting, dot);
        if (made.setting.kind == Kind::kPersists) {
            persists = true;
        } else {
            header.expires_ms = std::max(header.expires_ms.value_or(0), made.setting.at_ms);
        }
    }
    if (persists) {
        header.expires_ms.reset();
    }
}

}  // namespace

bool Header::expired(time::Hlc now) const {
    return std::min(expires_ms.value_or(UINT64_MAX), fields.all_ms) <= now.micros() / 1000;
}

// A stream hides the hash that another region has made of its key (field.h).
FieldExpiry field_expiry_of(const Summary& summary) {
    const auto& [count, first_ms, last_ms] = summary.expiring;
    if (count == 0 || summary.of(Type::kStream) > 0) {
        return {};
    }
    return {first_ms, count == summary.of(Type::kMap) ? last_ms : UINT64_MAX};
}

Header header_of(const KeyState& state) {
    Header header{.fields = field_expiry_of(state.summary)};
    const KeyState::Group cells = state.group(Tag::kHeader);
    if (cells.size() == 1) {
        // No other cell can replace its setting, so `seen` need not be decoded. This is the header
        // of every key with an expiry, as long as one region writes it.
        header.cleared = cells[0].cell.clears;
        if (!cells[0].cell.value.empty()) {
            base::Decoder in(cells[0].cell.value);
            const Made only{cells[0].field.owner,
                            checked(base::read_fields<Setting>(in, {}, kOwnFields))};
            join_expiry(header, {&only, 1}, state);
        }
        return header;
    }
    std::vector<Made> settings;
    for (const Effect& effect : cells) {
        header.cleared.join(effect.cell.clears);
        if (!effect.cell.value.empty()) {
            settings.push_back({effect.field.owner, checked(decode_setting(effect.cell.value))});
        }
    }
    join_expiry(header, settings, state);
    return header;
}

}  // namespace distkv::crdt
