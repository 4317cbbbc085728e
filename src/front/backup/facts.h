// What the manifest of a keyspace says beside its settings. It is stored as one more setting, so
// release 1.0 can still read the manifest: its restore says that it does without that setting.
#pragma once

#include <string>
#include <vector>

#include "admin/calls.h"
#include "backup/manifest.h"

namespace distkv::backup {

inline constexpr std::string_view kFactsSetting = "backup";

struct Facts {
    std::vector<std::string> omitted = {};  // The first things that it lacks, each with the reason.

    admin::Fields fields() { return {admin::maybe({"omitted", omitted})}; }

    // A manifest of release 1.0 has none.
    static Facts of(const Manifest& manifest) {
        return admin::from_json<Facts>(admin::value_in(manifest.settings, kFactsSetting))
            .value_or(Facts());
    }
    [[nodiscard]] std::string as_setting() const {
        return std::string(kFactsSetting) + '=' + admin::to_json(*this).line();
    }
};

}  // namespace distkv::backup
