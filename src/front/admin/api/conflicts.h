// The operations on the conflicts of active keyspaces. See docs/guide/active.md.
#pragma once

#include "admin/api/operation.h"

namespace distkv::admin {

struct ListConflicts {
    std::optional<std::string> keyspace = {};
    std::optional<std::string> key = {};
    std::optional<std::string> since = {};
    std::optional<std::string> from = {};
    std::optional<std::string> id = {};
    Fields fields() {
        return {in_query({"keyspace", keyspace, "Needed if several are active."}, "default"),
                in_query({"key", key}, "cart:1"),
                in_query({"since", since, "Only losers that were written after it."}, "-10m"),
                in_query({"from", from, "The `next` of the previous answer."},
                         "6639bf9fc164c0003f9a1c0b7d2e"),
                in_query({"id", id, "Only this one, with the loser's whole value."},
                         "6639bf9fc164c0003f9a1c0b7d2e")};
    }
};

struct TextOrBase64 {
    std::optional<std::string> text = {};
    std::optional<std::string> base64 = {};
    Fields fields() { return {maybe({"text", text}), maybe({"base64", base64})}; }
};

struct ConflictSide {
    std::string type;
    std::string region;
    std::string time;
    std::string vector;
    TextOrBase64 value;
    std::uint64_t bytes = 0;
    Fields fields() {
        return {{"type", type},
                {"region", region},
                {"time", time},
                {"vector", vector, "The writes to this value that its writer knew."},
                {"value", value, "Its beginning, if `bytes` is greater."},
                {"bytes", bytes}};
    }
};

struct ConflictInfo {
    std::string id;
    TextOrBase64 key;
    TextOrBase64 element;
    std::string rule;
    ConflictSide loser;
    ConflictSide winner;
    Fields fields() {
        return {{"id", id},
                {"key", key},
                {"element", element},
                {"rule", rule, "last-writer, greater-type, remove-wins, expired or differs."},
                {"loser", loser},
                {"winner", winner}};
    }
};

struct ConflictGaps {
    std::optional<std::string> next = {};
    std::optional<std::string> dropped_until = {};
    std::vector<std::string> unanswered = {};
    Fields fields() {
        return {{"next", next, "Null unless there may be more."},
                {"dropped_until", dropped_until, "Rows up to this time may have left the log."},
                {"unanswered", unanswered, "The logs of these regions are missing."}};
    }
};

struct ConflictList {
    std::vector<ConflictInfo> conflicts = {};
    ConflictGaps gaps = {};
    Fields fields() { return {{"conflicts", conflicts, "Oldest first."}, inlined({"gaps", gaps})}; }
};
inline constexpr Operation<ListConflicts, ConflictList> kListConflicts{
    {"listConflicts", "GET", "/v1/conflicts", Permission::kKeyspaceAdmin,
     "Lists the values that concurrent writes have hidden, from the logs of all regions."}};

struct DivergedKey {
    TextOrBase64 key;
    std::string rule;
    std::vector<std::string> regions;
    std::string since;
    std::uint64_t losers = 0;
    std::optional<ConflictInfo> last = {};
    Fields fields() {
        return {{"key", key},
                {"rule", rule, "That of a conflict, or sum, union or siblings."},
                {"regions", regions, "They have written it."},
                {"since", since},
                {"losers", losers},
                maybe({"last", last, "The last conflict."})};
    }
};

struct ConflictReport {
    std::vector<DivergedKey> keys = {};
    ConflictGaps gaps = {};
    Fields fields() { return {{"keys", keys}, inlined({"gaps", gaps})}; }
};
inline constexpr Operation<ListConflicts, ConflictReport> kReportConflicts{
    {"reportConflicts", "GET", "/v1/conflicts/report", Permission::kKeyspaceAdmin,
     "Tells which keys had diverged, by which rule each was merged, and what was lost."}};

struct RestoreConflict {
    std::optional<std::string> keyspace = {};
    std::string id = {};
    bool force = false;
    Fields fields() {
        return {maybe({"keyspace", keyspace}),
                {"id", id},
                maybe({"force", force, "Even if the winner has changed since."})};
    }
};
inline constexpr Operation<RestoreConflict, ConflictInfo> kRestoreConflict{
    {"restoreConflict", "POST", "/v1/conflicts/restore", Permission::kKeyspaceAdmin,
     "Writes the loser of a conflict again.",
     R"({"keyspace":"carts","id":"6639bf9fc164c0003f9a1c0b7d2e"})"}};

// The operation that releases the frozen units of escrow counters (decision 40).

struct FrozenCounter {
    TextOrBase64 name;
    std::int64_t units = 0;
    Fields fields() { return {{"name", name}, {"units", units, "So many could be oversold."}}; }
};

struct ReleaseFrozen {
    std::string region;
    std::string keyspace;
    std::optional<std::string> from = {};
    std::optional<std::vector<FrozenCounter>> release = {};
    Fields fields() {
        return {{"region", region},
                {"keyspace", keyspace},
                maybe({"from", from, "The `next` of the previous page."}),
                maybe({"release", release, "The `frozen` of a page. Without it, it only lists."})};
    }
};

struct FrozenPage {
    std::vector<FrozenCounter> frozen;
    std::vector<FrozenCounter> released;
    std::optional<std::string> next;
    Fields fields() {
        return {{"frozen", frozen, "A counter with more units than `release` says stays frozen."},
                {"released", released},
                {"next", next, "Null on the last page. Other pages may be empty."}};
    }
};
inline constexpr Operation<ReleaseFrozen, FrozenPage> kReleaseFrozen{
    {"releaseFrozen", "POST", "/v1/regions/{region}/release", Permission::kKeyspaceAdmin,
     "Lists or releases the units of escrow counters that a dropped region may have sold.",
     R"({"keyspace":"carts"})", std::size_t{16} << 20}};

}  // namespace distkv::admin
