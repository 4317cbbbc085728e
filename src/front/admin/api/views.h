// The operations on views and indexes. node/views/routes.cc answers them.
#pragma once

#include "admin/api/keyspaces.h"

namespace distkv::admin {

struct ViewDefinition {
    std::string name;
    std::string from;
    std::string match = "*";
    std::optional<std::string> function = {};
    std::optional<std::string> route = {};
    std::optional<std::string> field = {};
    bool text = false;
    std::uint64_t partitions = 4;
    Fields fields() {
        return {{"name", name},
                {"from", from, "The source: a keyspace with a journal."},
                maybe({"match", match, "Only keys that fit this pattern."}),
                maybe({"function", function, "The reducer of a view. An index has none."}),
                maybe({"route", route, "The function that names the keys for an event."}),
                maybe({"field", field, "Indexes this field of hashes. Without it: strings."}),
                maybe({"text", text, "The index sorts numbers as texts."}),
                maybe({"partitions", partitions})};
    }
};
inline constexpr Operation<ViewDefinition, Changed> kCreateView{
    {"createView", "POST", "/v1/views", Permission::kKeyspaceAdmin,
     "Begins to build a view or an index. It also needs the right to copy the source.",
     R"({"name":"by_age","from":"shop","match":"user:*","field":"age"})"}};

enum class ViewStage : std::uint8_t { kBuilding, kFollowing, kStopped, kUnknown };
inline Choices choices_of(ViewStage /*any*/) {
    static constexpr std::string_view kNames[] = {"building", "following", "stopped", "unknown"};
    return kNames;
}

struct ViewProgress {
    ViewStage state = ViewStage::kUnknown;
    std::uint64_t scanned_percent = 0;
    std::optional<std::string> mark = {};
    std::optional<std::uint64_t> lag_ms = {};
    std::optional<std::string> trouble = {};
    std::optional<std::string> code = {};
    Fields fields() {
        return {{"state", state},
                {"scanned_percent", scanned_percent},
                {"mark", mark, "It has all changes up to this timestamp."},
                {"lag_ms", lag_ms},
                {"trouble", trouble, "Why it has stopped, or its state is unknown."},
                {"code", code, "The SHA-1 of its library."}};
    }
};

struct ViewInfo {
    ViewDefinition definition;
    ViewProgress progress;
    std::optional<ViewProgress> rebuild = {};
    Fields fields() {
        return {inlined({"name", definition}),
                inlined({"state", progress}),
                {"rebuild", rebuild, "Null unless one is under way."}};
    }
};

struct ViewList {
    std::vector<ViewInfo> views;
    Fields fields() { return {{"views", views}}; }
};
inline constexpr Operation<NoFields, ViewList> kListViews{
    {"listViews", "GET", "/v1/views", Permission::kMonitor,
     "Lists the views and indexes, with their positions and lags."}};
inline constexpr Operation<KeyspaceRequest, ViewInfo> kDescribeView{
    {"getView", "GET", "/v1/views/{name}", Permission::kKeyspaceAdmin,
     "Shows the position and the lag of a view or an index."}};
inline constexpr Operation<KeyspaceRequest, Changed> kRebuildView{
    {"rebuildView", "POST", "/v1/views/{name}/rebuild", Permission::kKeyspaceAdmin,
     "Begins to build a view anew, with the library as it is now. The old one serves meanwhile."}};
inline constexpr Operation<KeyspaceRequest, Changed> kDropView{
    {"dropView", "DELETE", "/v1/views/{name}", Permission::kKeyspaceAdmin,
     "Drops a view or an index. Its source stays as it is."}};

}  // namespace distkv::admin
