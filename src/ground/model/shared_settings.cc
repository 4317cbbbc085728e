#include "model/shared_settings.h"

namespace distkv::model {

Result<void> SharedSettings::change(std::span<const SettingChange> changes) {
    SharedSettings next{.texts = texts, .version = version + 1};
    for (const auto& [name, text, only, before] : changes) {
        const bool is_there = next.texts.contains(name);
        if (only == (is_there ? SettingChange::Only::kIfAbsent : SettingChange::Only::kIfPresent)) {
            return fail(Errc::kNotFound, "the setting '" + name.substr(0, 64) +
                                             (is_there ? "' already exists" : "' does not exist"));
        }
        if (only == SettingChange::Only::kIfUnchanged && next.text_of(name) != before) {
            return fail(Errc::kNotFound,
                        "the setting '" + name.substr(0, 64) + "' has changed meanwhile");
        }
        if (text) {
            next.texts[name] = *text;
        } else {
            next.texts.erase(name);
        }
    }
    if (!next.fit()) {
        return fail(Errc::kInvalid, "a cluster shares at most {} settings of {} bytes in all",
                    kSharedSettingsMax, kSharedBytesMax);
    }
    *this = std::move(next);
    return {};
}

bool SharedSettings::fit() const {
    const auto fits = [this](bool is_access) {
        std::size_t count = 0;
        std::size_t bytes = 0;
        for (const auto& [name, text] : texts) {
            if (name.starts_with(kAccessPrefix) == is_access) {
                ++count;
                bytes += name.size() + text.size();
            }
        }
        return count <= kSharedSettingsMax && bytes <= kSharedBytesMax;
    };
    return fits(true) && fits(false);
}

}  // namespace distkv::model
