#include "crdt/header.h"

#include <algorithm>
#include <span>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/codec.h"

namespace distkv::crdt {

using Setting = ExpirySetting;

namespace {
constexpr std::uint8_t kVersion = 1;
}

base::Bytes encode_setting(const Setting& setting) {
    base::Encoder out;
    out.fixed(kVersion);
    out.fixed(static_cast<std::uint8_t>(setting.kind));
    setting.set.encode(out);
    if (setting.kind == Setting::Kind::kExpires) {
        out.fixed(setting.at_ms);
    }
    setting.seen.encode(out);
    return std::move(out).take();
}

namespace {

// Decodes all fields but `seen`.
base::Result<Setting> decode_own_part(base::Decoder& in) {
    static_cast<void>(TRY(in.version(kVersion)));
    const std::uint8_t kind = TRY(in.fixed<std::uint8_t>());
    if (kind > static_cast<std::uint8_t>(Setting::Kind::kPersists)) {
        return base::fail(base::Errc::kCorrupt, "an expiry of an unknown kind");
    }
    Setting setting{.kind = static_cast<Setting::Kind>(kind), .set = TRY(time::Hlc::decode(in))};
    if (setting.kind == Setting::Kind::kExpires) {
        setting.at_ms = TRY(in.fixed<std::uint64_t>());
    }
    return setting;
}

}  // namespace

base::Result<Setting> decode_setting(base::ByteView bytes) {
    base::Decoder in(bytes);
    Setting setting = TRY(decode_own_part(in));
    setting.seen = TRY(model::VersionVector::decode(in));
    TRY(in.finish());
    return setting;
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

void join_expiry(Header& header, std::span<const Made> settings) {
    using Kind = Setting::Kind;
    bool persists = false;
    for (const Made& made : settings) {
        const model::Dot dot{made.setting.set, made.by};
        const bool replaced = std::ranges::any_of(settings, [&](const Made& other) {
            return other.by != made.by && other.setting.seen.covers(dot);
        });
        if (replaced || made.setting.kind == Kind::kLifted || header.cleared.covers(dot)) {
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
    return expires_ms && *expires_ms <= now.micros() / 1000;
}

Header header_of(const KeyState& state) {
    Header header;
    const KeyState::Group cells = state.group(Tag::kHeader);
    if (cells.size() == 1) {
        // No other cell can replace its setting, so `seen` need not be decoded. This is the header
        // of every key with an expiry, as long as one region writes it.
        header.cleared = cells[0].cell.clears;
        if (!cells[0].cell.value.empty()) {
            base::Decoder in(cells[0].cell.value);
            const Made only{cells[0].field.owner, checked(decode_own_part(in))};
            join_expiry(header, {&only, 1});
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
    join_expiry(header, settings);
    return header;
}

}  // namespace distkv::crdt
