// The operations of the trace and of the signed audit. See docs/guide/audit.md.
#pragma once

#include "admin/api/operation.h"
#include "audit/chain.h"

namespace distkv::audit {

using admin::Fields;

// ---- The trace

inline constexpr std::size_t kTracedKeysMax = 16;
inline constexpr std::uint64_t kTracedWritesMax = 1000;

struct TraceKeys {
    std::string keyspace = "default";
    std::vector<std::string> keys = {};
    std::string since = "-1h";
    std::uint64_t limit = 50;
    std::vector<std::uint64_t> cone = {};
    Fields fields() {
        return {{"keyspace", keyspace},
                {"keys", keys, "1 to 16."},
                admin::maybe({"since", since, "A moment; by default -1h."}),
                admin::maybe({"limit", limit, "The latest writes are shown; by default 50."}),
                admin::maybe({"cone", cone, "The numbers of two writes."})};
    }
};

struct TracedChange {
    std::string key;
    std::string event;
    std::string value;
    Fields fields() {
        return {
            {"key", key}, {"event", event}, {"value", value, "For people; it may be cut short."}};
    }
};

struct TracedWrite {
    std::uint64_t number = 0;
    std::string time;
    std::string home;
    std::string client;
    std::string client_region;
    std::vector<TracedChange> changes;
    std::vector<std::uint64_t> causes = {};
    std::optional<std::string> other_cause = {};
    bool is_concurrent = false;
    bool is_before_its_cause = false;
    Fields fields() {
        return {{"number", number},
                {"time", time},
                {"home", home, "The region that gave it its timestamp. These three may be empty."},
                {"client", client},
                {"client_region", client_region},
                {"changes", changes},
                {"causes", causes, "Numbers of writes."},
                {"other_cause", other_cause, "Its session's timestamp, if no write here has that."},
                {"concurrent", is_concurrent, "No known cause links it to the write before."},
                {"before_its_cause", is_before_its_cause}};
    }
};

struct Cone {
    std::string verdict;
    std::string why;
    Fields fields() {
        return {{"verdict", verdict, "timelike, spacelike or unknown."}, {"why", why}};
    }
};

struct Trace {
    std::vector<TracedWrite> writes;
    std::vector<std::string> notes;
    std::optional<Cone> cone;
    Fields fields() {
        return {{"writes", writes, "Causes first."},
                {"notes", notes, "What the trace does not know."},
                {"cone", cone}};
    }
};
inline constexpr admin::Operation<TraceKeys, Trace> kTraceKeys{
    {"traceKeys", "POST", "/v1/traces/{keyspace}", admin::Permission::kUser,
     "Tells who wrote some keys, where, and in which causal order.",
     R"({"keys":["order:1","stock:tea"]})"}};

// ---- The signed audit

struct ListStatements {
    std::string keyspace;
    std::uint64_t slot = 0;
    Fields fields() {
        return {{"keyspace", keyspace},
                admin::in_query({"slot", slot, "The `next` of the previous answer."}, "0")};
    }
};

struct Copy {
    SlotId slot;
    NodeId node;
    Fields fields() { return {{"slot", slot, "The first of its partition."}, {"node", node}}; }
};

struct StatementPage {
    std::string identity;
    bool is_audited = false;
    bool is_current = true;
    std::vector<Statement> statements = {};
    std::vector<Copy> copies = {};
    std::optional<SlotId> next = {};
    Fields fields() {
        return {{"identity", identity, "The ids of the cluster and of the keyspace."},
                {"audited", is_audited},
                {"current", is_current, "Some node has signed each partition up to now."},
                {"statements", statements},
                {"copies", copies, "The replicas of these partitions."},
                {"next", next, "Null after the last partition."}};
    }
};
inline constexpr admin::Operation<ListStatements, StatementPage> kListStatements{
    {"listStatements", "GET", "/v1/chains/{keyspace}", admin::Permission::kKeyspaceAdmin,
     "Has the nodes sign the journals of up to 32 partitions, for an anchor."}};

struct ReadCopy {
    std::string keyspace;
    Copy copy;
    std::uint64_t after = 0;
    Fields fields() {
        return {{"keyspace", keyspace},
                admin::in_query({"slot", copy.slot}, "0"),
                admin::in_query({"node", copy.node}, "1"),
                admin::in_query({"after", after, "A timestamp, as a number."}, "0")};
    }
};

struct Loss {
    std::uint64_t revision = 0;
    std::uint64_t kept_until = 0;
    Fields fields() { return {{"revision", revision}, {"kept_until", kept_until}}; }
};

struct JournalCopy {
    std::string page;
    std::vector<Loss> losses = {};
    Fields fields() {
        return {{"page", page, "In base64."}, {"losses", losses, "Of the keyspace's failovers."}};
    }
};
inline constexpr admin::Operation<ReadCopy, JournalCopy> kReadJournalCopy{
    {"readJournalCopy", "GET", "/v1/chains/{keyspace}/journal", admin::Permission::kKeyspaceAdmin,
     "Returns a page of the journal as one replica has it, for `distkv audit verify`."}};

}  // namespace distkv::audit
