// The operations on keyspaces. Their settings are the rows of keyspaces/settings.cc.
#pragma once

#include "admin/api/failover.h"
#include "admin/keyspaces/settings.h"

namespace distkv::admin {

// From best to worst. A keyspace has the state of its worst partition.
enum class SafetyState : std::uint8_t {
    kProtected,   // A standby that is up has every acknowledged write.
    kAsync,       // The keyspace wants no standby.
    kOneRegion,   // The keyspace has no other region.
    kCatchingUp,  // It lacks a standby, but a region that is up may become one.
    kDegraded,    // It lacks one, and all other regions are silent or paused.
    kHomeSilent,  // No failover has been decided yet.
    kFailingOver,
    // One of the two states above, while the directory has no majority and so can neither begin nor
    // end a failover.
    kNoMajority,
};
inline Choices choices_of(SafetyState /*any*/) {
    static constexpr std::string_view kNames[] = {"protected",    "async",      "one region",
                                                  "catching up",  "degraded",   "home silent",
                                                  "failing over", "no majority"};
    return kNames;
}

struct SafetyInfo {
    SafetyState state = {};
    std::vector<std::string> standbys;
    RpoInfo rpo;
    Fields fields() {
        return {{"protection", state}, {"standbys", standbys}, inlined({"rpo_ms", rpo})};
    }
};

// The numbers of replicas, and of those that a read and a write need, in the home region. A strong
// read needs only the leader, which holds a lease.
struct Quorums {
    std::uint64_t n = 0;
    std::uint64_t r = 0;
    std::uint64_t w = 0;
    Fields fields() { return {{"n", n}, {"r", r}, {"w", w}}; }
};

struct KeyspaceInfo {
    std::string name;
    std::string state;
    std::optional<std::string> mode;
    std::uint64_t changing = 0;
    std::optional<std::string> home;
    std::uint64_t moving = 0;
    std::vector<std::string> regions;
    bool spreads = false;
    std::vector<std::string> paused;
    std::uint64_t partitions = 0;
    SettingValues policy;
    std::optional<Quorums> quorums;
    std::optional<SafetyInfo> safety;
    std::optional<std::uint64_t> backup_age_s = {};
    std::vector<NodeId> pinning = {};
    bool sun_paused = false;
    std::optional<std::string> growth = {};
    std::optional<std::string> splitting = {};
    std::optional<std::string> no_split = {};
    std::optional<std::uint64_t> id = {};
    Fields fields() {
        return {{"name", name},
                maybe({"id", id, "It stays through a rename, and no other keyspace ever gets it."}),
                {"state", state, "opening, active or dropping."},
                {"mode", mode},
                {"changing", changing, "The partitions that do not have that mode yet."},
                {"home", home},
                {"moving", moving, "The partitions whose home is moving."},
                {"regions", regions},
                {"spreads", spreads, "It gets a copy in each region that joins."},
                {"paused", paused},
                {"partitions", partitions},
                maybe({"growth", growth, "auto or sharded. Absent if the number is fixed."}),
                maybe({"splitting", splitting,
                       "Only while it wants more partitions: why, and what holds that up."}),
                maybe({"no_split", no_split, "Only with a growth: why nothing splits now."}),
                inlined({"replication", policy}),
                {"quorums", quorums},
                inlined({"protection", safety}),
                {"backup_age_s", backup_age_s, "Null if it has never been backed up."},
                {"pinning", pinning, "The nodes that have not confirmed the pin yet."},
                {"sun_paused", sun_paused, "An operator has moved the home. Set `sun` again."}};
    }
};

struct ListKeyspaces {
    bool rpo = true;
    Fields fields() {
        return {in_query({"rpo", rpo, "With false, no other node is asked."}, "false")};
    }
};

struct KeyspaceList {
    std::vector<KeyspaceInfo> keyspaces;
    Fields fields() { return {{"keyspaces", keyspaces}}; }
};
inline constexpr Operation<ListKeyspaces, KeyspaceList> kListKeyspaces{
    {"listKeyspaces", "GET", "/v1/keyspaces", Permission::kMonitor,
     "Lists the keyspaces, with their settings and protection."}};

struct KeyspaceRequest {
    std::string name;
    Fields fields() { return {{"name", name}}; }
};

struct KeyspaceDetails {
    KeyspaceInfo keyspace;
    std::optional<std::uint64_t> keys;
    std::optional<std::uint64_t> bytes;
    std::optional<std::uint64_t> evicted;
    std::uint64_t journal_bytes = 0;
    Fields fields() {
        return {inlined({"name", keyspace}),
                {"keys", keys, "Null if they could not be counted in time."},
                {"bytes", bytes},
                {"evicted", evicted},
                {"journal_bytes", journal_bytes, "Roughly, on the disk of the answering node."}};
    }
};
inline constexpr Operation<KeyspaceRequest, KeyspaceDetails> kDescribeKeyspace{
    {"getKeyspace", "GET", "/v1/keyspaces/{name}", Permission::kMonitor,
     "Shows the settings, protection and size of a keyspace."}};
inline constexpr Operation<KeyspaceRequest, Changed> kDropKeyspace{
    {"dropKeyspace", "DELETE", "/v1/keyspaces/{name}", Permission::kKeyspaceAdmin,
     "Drops a keyspace with all its keys."}};

struct RenameKeyspace {
    std::string name;
    std::string to;
    Fields fields() { return {{"name", name}, {"to", to, "The new name."}}; }
};
inline constexpr Operation<RenameKeyspace, Changed> kRenameKeyspace{
    {"renameKeyspace", "POST", "/v1/keyspaces/{name}/rename", Permission::kKeyspaceAdmin,
     "Gives a keyspace another name. The rights of its users follow it.", R"({"to":"store"})"}};

struct CreateKeyspace {
    std::string name;
    SettingValues settings = {};
    Fields fields() {
        Fields all{{"name", name}};
        for (const Setting& each : keyspace_settings()) {
            all.push_back(maybe(settings.field(each)));
        }
        return all;
    }
};
inline constexpr Operation<CreateKeyspace, Changed> kCreateKeyspace{
    {"createKeyspace", "POST", "/v1/keyspaces", Permission::kKeyspaceAdmin, "Creates a keyspace.",
     R"({"name":"shop","regions":["us-east","eu-west"],"replication":3})"}};

struct ChangeSetting {
    std::string name;
    std::string setting;  // Names a row of the table, and the member of the body.
    SettingValues values = {};
    bool forced = false;
    Fields fields() {
        Fields all{{"name", name},
                   {"setting", setting},
                   values.field(setting_named(setting)),
                   in_query({"forced", forced, "Even if it lowers the protection."}, "true")};
        if (setting == "regions") {
            all.push_back(maybe(values.field(setting_named("home"))));
        }
        return all;
    }
};
// There is one route for each setting, with its help and example.
inline constexpr Operation<ChangeSetting, Changed> kChangeSetting{
    {"setKeyspace", "PUT", "/v1/keyspaces/{name}/{setting}", Permission::kKeyspaceAdmin, ""}};

}  // namespace distkv::admin
