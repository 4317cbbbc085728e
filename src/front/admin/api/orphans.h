// The operations on orphans: writes that a failover has lost. See docs/operate/orphans.md.
#pragma once

#include "admin/api/operation.h"

namespace distkv::admin {

enum class OrphanFilter : std::uint8_t { kAll, kOpen };
inline Choices choices_of(OrphanFilter /*any*/) {
    static constexpr std::string_view kNames[] = {"all", "open"};
    return kNames;
}

struct ListOrphans {
    std::optional<std::string> keyspace = {};
    OrphanFilter state = {};
    std::uint64_t limit = 1000;
    std::optional<std::string> id = {};
    std::optional<std::string> transaction = {};
    Fields fields() {
        return {
            in_query({"keyspace", keyspace}, "default"), in_query({"state", state}, "open"),
            in_query({"limit", limit}, "100"),
            in_query({"id", id, "Only this one, with its whole value."}, "3f9a1c0b7d2e4a65c810"),
            in_query({"transaction", transaction, "Only its parts."}, "1-1-7365182054400000000")};
    }
};

struct OrphanInfo {
    std::string id;
    std::optional<std::string> keyspace;
    std::string write;
    std::optional<std::string> key = {};
    std::optional<std::string> key_base64 = {};
    std::optional<std::uint64_t> first_slot = {};
    std::optional<std::string> value = {};
    std::optional<std::string> value_base64 = {};
    std::optional<std::uint64_t> value_bytes = {};
    std::optional<std::optional<std::int64_t>> by = {};
    std::optional<std::uint64_t> expires_ms = {};
    std::string time;
    std::string cutoff;
    std::optional<std::string> client;
    std::optional<std::string> request;
    std::optional<std::string> transaction = {};
    std::optional<std::string> part = {};
    std::string acknowledged;
    std::string retried;
    std::string state;
    std::string note;
    Fields fields() {
        return {{"id", id},
                {"keyspace", keyspace},
                {"write", write},
                maybe({"key", key}),
                maybe({"key_base64", key_base64}),
                maybe({"first_slot", first_slot}),
                maybe({"value", value}),
                maybe({"value_base64", value_base64}),
                maybe({"value_bytes", value_bytes}),
                maybe({"by", by, "Only for an increment. Null if unknown."}),
                maybe({"expires_ms", expires_ms}),
                {"time", time},
                {"cutoff", cutoff},
                {"client", client},
                {"request", request},
                maybe({"transaction", transaction, "Its parts are listed together."}),
                maybe({"part", part, "decided, finished or prepared."}),
                {"acknowledged", acknowledged},
                {"retried", retried},
                {"state", state},
                {"note", note}};
    }
};

struct OrphanList {
    std::uint64_t open = 0;
    std::uint64_t resolved = 0;
    std::vector<OrphanInfo> orphans;
    std::vector<std::string> left_out = {};
    Fields fields() {
        return {{"open", open},
                {"resolved", resolved},
                {"orphans", orphans},
                maybe({"left_out", left_out,
                       "Keyspaces with orphans that only a node inside their pin lists."})};
    }
};
inline constexpr Operation<ListOrphans, OrphanList> kListOrphans{
    {"listOrphans", "GET", "/v1/orphans", Permission::kKeyspaceAdmin,
     "Lists the writes that failovers have lost, and how they were resolved."}};

struct ResolveOrphans {
    std::optional<std::string> keyspace = {};
    std::optional<std::string> id = {};
    std::optional<std::string> rule = {};
    std::uint64_t from = 0;
    Fields fields() {
        return {maybe({"keyspace", keyspace}), maybe({"id", id}),
                maybe({"rule", rule, "Default: the keyspace's rule."}),
                maybe({"from", from, "The `next` of the previous answer."})};
    }
};

struct ResolvedOrphans {
    std::uint64_t applied = 0;
    std::uint64_t discarded = 0;
    std::uint64_t open = 0;
    std::optional<std::uint64_t> next;
    Fields fields() {
        return {{"applied", applied},
                {"discarded", discarded},
                {"open", open},
                {"next", next, "Null unless the time ran out."}};
    }
};
inline constexpr Operation<ResolveOrphans, ResolvedOrphans> kResolveOrphans{
    {"resolveOrphans", "POST", "/v1/orphans/resolve", Permission::kKeyspaceAdmin,
     "Resolves one orphan, or all of a keyspace, by a rule.",
     R"({"keyspace":"default","rule":"sum"})"}};

}  // namespace distkv::admin
