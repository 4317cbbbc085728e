// What the manifest of a keyspace says beside its settings. It is stored as one more setting, so
// release 1.0 can still read the manifest: its restore says that it does without that setting.
#pragma once

#include <ranges>
#include <string>
#include <vector>

#include "admin/calls.h"
#include "backup/archive.h"
#include "backup/manifest.h"
#include "service/feed.h"

namespace distkv::backup {

inline constexpr std::string_view kFactsSetting = "backup";

inline std::string cluster_in(const std::string& cursor) {
    const auto parsed = service::FeedCursor::parse(cursor);
    return parsed ? to_string(parsed->cluster) : "";
}
inline std::uint64_t keyspace_in(const std::string& cursor) {
    const auto parsed = service::FeedCursor::parse(cursor);
    return parsed ? parsed->keyspace.value : 0;
}

struct Facts {
    struct Child {
        std::string name;
        admin::Settings settings;
        std::uint64_t after_us = 0;  // It did not exist up to this moment.

        admin::Fields fields() {
            return {{"name", name}, {"settings", settings}, {"after_us", after_us}};
        }
    };

    std::vector<std::string> omitted = {};  // The first things that it lacks, each with the reason.
    // All that any run has found, also those that are not saved here.
    std::vector<Child> children = {};
    std::string cluster = {};       // The id of the one that it was read from.
    bool is_outdated = false;       // Its children have changed, or release 1.0 has made its base.
    bool is_from_old_node = false;  // A node of release 1.0 has served its base.
    std::uint64_t id = 0;           // The keyspace's, in that cluster. 0: it is not known.
    // If the name has meant another keyspace before: the moment of this one's first backup.
    std::uint64_t named_us = 0;

    admin::Fields fields() {
        return {admin::maybe({"omitted", omitted}),
                admin::maybe({"cluster", cluster}),
                admin::maybe({"children", children}),
                admin::maybe({"is_outdated", is_outdated}),
                admin::maybe({"is_from_old_node", is_from_old_node}),
                admin::maybe({"id", id}),
                admin::maybe({"named_us", named_us})};
    }

    // A manifest of release 1.0 has none. If it has a cursor, that tells whose it is.
    static Facts of(const Manifest& manifest) {
        return admin::from_json<Facts>(admin::value_in(manifest.settings, kFactsSetting))
            .value_or(Facts{.cluster = cluster_in(manifest.cursor),
                            .is_outdated = !manifest.settings.empty(),
                            .id = keyspace_in(manifest.cursor)});
    }
    // A damaged manifest must not make the folder forget whose its backups are.
    static Facts last_in(const Folder& folder) {
        for (const std::string& name : folder.backups() | std::views::reverse) {
            if (const Result<Manifest> manifest = folder.read(name)) {
                return of(*manifest);
            }
        }
        return {};
    }
    // `earlier` are the facts of the folder's last backup. A cluster that has replaced another has
    // ids of its own for the same keyspaces. A backup that does not say whose it is counts as
    // another keyspace's: a restore had better be old than give users keys that are not theirs.
    void note_identity(const Manifest& manifest, const Facts& earlier) {
        id = keyspace_in(manifest.cursor);
        const bool is_another = earlier.cluster.empty()
                                    ? earlier.is_outdated
                                    : earlier.cluster == cluster && earlier.id != id;
        named_us = is_another ? manifest.from.micros() : earlier.named_us;
    }
    [[nodiscard]] std::string as_setting() const {
        return std::string(kFactsSetting) + '=' + admin::to_json(*this).line();
    }
};

}  // namespace distkv::backup
