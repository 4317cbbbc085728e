// What a manifest says that release 1.0 does not know. It is stored where that release can still
// read the manifest: a keyspace's as one more setting, and a cluster's in place of the cursor.
//
// A name may pass from one keyspace to another. So a manifest refers to a keyspace by its
// *identity*, which is the id of its cluster and its own id there.
#pragma once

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
inline std::string identity_of(const std::string& cluster, std::uint64_t keyspace) {
    return cluster + '/' + std::to_string(keyspace);
}
inline std::string identity_in(const std::string& cursor, std::string otherwise) {
    const auto parsed = service::FeedCursor::parse(cursor);
    return parsed ? identity_of(cluster_in(cursor), parsed->keyspace.value) : std::move(otherwise);
}

// A keyspace as the manifest of its parent or its cluster knows it.
struct Reference {
    std::string name;
    std::string identity;
    admin::Settings settings = {};  // Those that place its keys. A cluster has parent and allow.
    std::uint64_t after_us = 0;     // It did not exist up to this moment.
    bool is_left_out = false;       // The run of the cluster was not to save it in this place.

    admin::Fields fields() {
        return {{"name", name},
                {"identity", identity},
                {"settings", settings},
                admin::maybe({"after_us", after_us}),
                admin::maybe({"is_left_out", is_left_out})};
    }
};

struct Facts {
    // The first keys that the backup lacks, each with the reason.
    std::vector<std::string> omitted = {};
    // Every child that any run has found, even one that is not saved in this place.
    std::vector<Reference> children = {};
    std::vector<Reference> keyspaces = {};  // Of a cluster, by the names that its users know.
    std::string cluster = {};               // The id of the one that it was read from.
    bool is_outdated = false;       // Its children have changed, or release 1.0 has made its base.
    bool is_from_old_node = false;  // A node of release 1.0 has served its base.
    std::string identity = {};

    admin::Fields fields() {
        return {admin::maybe({"omitted", omitted}),
                admin::maybe({"cluster", cluster}),
                admin::maybe({"children", children}),
                admin::maybe({"is_outdated", is_outdated}),
                admin::maybe({"is_from_old_node", is_from_old_node}),
                admin::maybe({"keyspaces", keyspaces}),
                admin::maybe({"identity", identity})};
    }

    // A manifest of release 1.0 has no facts, so they are derived. If it has a cursor, that names
    // its cluster and keyspace. Otherwise it gets an identity that no other backup has.
    static Facts of(const Manifest& manifest) {
        const std::string text = manifest.keyspace.empty()
                                     ? manifest.cursor
                                     : admin::value_in(manifest.settings, kFactsSetting);
        const std::string alone = manifest.keyspace + '@' + std::to_string(manifest.from.word);
        return admin::from_json<Facts>(text).value_or(
            Facts{.cluster = cluster_in(manifest.cursor),
                  .is_outdated = !manifest.settings.empty(),
                  .identity = identity_in(manifest.cursor, alone)});
    }
    // Returns the facts of the newest manifest that can be read. Skipping damaged ones keeps the
    // folder from forgetting which cluster and keyspace its backups belong to.
    static Facts last_in(const Folder& folder) {
        for (const std::string& name : folder.backups() | std::views::reverse) {
            if (const Result<Manifest> manifest = folder.read(name)) {
                return of(*manifest);
            }
        }
        return {};
    }
    // A dropped child stays in the list, because earlier moments need it.
    void note_children(const std::vector<Reference>& present, Hlc until_before) {
        for (const Reference& child : present) {
            const auto known = std::ranges::find(children, child.identity, &Reference::identity);
            if (known != children.end()) {
                *known = {child.name, child.identity, child.settings, known->after_us};
            } else {
                children.push_back(
                    {child.name, child.identity, child.settings, until_before.micros()});
                is_outdated = is_outdated || until_before != Hlc{};
            }
        }
        is_outdated = is_outdated || children.size() > present.size();
    }
    [[nodiscard]] std::string as_setting() const {
        return std::string(kFactsSetting) + '=' + admin::to_json(*this).line();
    }
};

}  // namespace distkv::backup
