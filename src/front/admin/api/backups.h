// What a backup needs of a cluster besides its keys (docs/decisions/0045-backups.md).
#pragma once

#include "admin/api/keyspaces.h"

namespace distkv::admin {

struct ChildWords {
    std::string name;
    std::vector<std::string> settings;
    std::optional<std::uint64_t> id = {};
    Fields fields() {
        return {{"name", name},
                {"settings", settings, "Those that place its keys."},
                maybe({"id", id})};
    }
};
// The settings that decide where the keys lie. A restore passes them when it creates the keyspace,
// and applies the others afterwards.
inline constexpr std::string_view kPlacingSettings[] = {
    "mode", "level", "partitions", "regions", "home", "replication", "allow", "parent", "prefix"};

struct SettingWords {
    std::vector<std::string> settings;
    std::optional<std::vector<ChildWords>> children = {};
    Fields fields() {
        return {{"settings", settings, "Like history=24h."},
                maybe({"children", children, "Release 1.0 leaves it out."})};
    }
};
inline constexpr Operation<KeyspaceRequest, SettingWords> kGetKeyspaceSettings{
    {"getKeyspaceSettings", "GET", "/v1/keyspaces/{name}/settings", Permission::kKeyspaceAdmin,
     "Lists the current settings that would make such a keyspace, with their scripts."}};

struct NoteBackup {
    std::string name;
    std::uint64_t until = 0;
    std::optional<std::uint64_t> every_s = {};
    Fields fields() {
        return {{"name", name},
                {"until", until, "The backup has all writes before this second since 1970."},
                maybe({"every_s", every_s,
                       "The interval of backups from now on; 0: no other is planned."})};
    }
};
inline constexpr Operation<NoteBackup, Changed> kNoteBackup{
    {"noteBackup", "PUT", "/v1/keyspaces/{name}/last-backup", Permission::kKeyspaceAdmin,
     "Records a backup, for LASTSAVE and the metrics.", R"({"until":1795169700})"}};

// The answer is binary, and is meant as the body of kAddSharedSettings. It contains the hashes of
// passwords, but not the key that signs tokens.
inline constexpr Endpoint kReadSharedSettings{
    "readSharedSettings", "GET", "/v1/shared-settings", Permission::kClusterAdmin,
    "Returns the users, libraries and shared settings, for a backup. It also needs ACL LIST."};

struct SharedAdded {
    std::uint64_t added = 0;
    std::vector<std::string> kept;
    Fields fields() {
        return {{"added", added}, {"kept", kept, "Those that the cluster has in another form."}};
    }
};
// The node adds only what is missing, and never the calling user, so existing logins keep working.
inline constexpr Operation<NoFields, SharedAdded> kAddSharedSettings{
    {"addSharedSettings", "POST", "/v1/shared-settings", Permission::kClusterAdmin,
     "Adds the users, libraries and shared settings of a backup. It also needs ACL SETUSER."}};

}  // namespace distkv::admin
