// The operation that tells who holds locks, and who waits. See docs/operate/locks.md.
// Another lists the sagas that cannot go on. See docs/guide/sagas.md.
#pragma once

#include "admin/api/operation.h"

namespace distkv::admin {

struct ListTransactions {
    std::optional<std::string> keyspace = {};
    std::optional<std::string> attempt = {};
    std::uint64_t limit = 100;
    Fields fields() {
        return {in_query({"keyspace", keyspace}, "default"),
                in_query({"attempt", attempt, "Only this one, with more of its keys."},
                         "1-1-7365182054400000000"),
                in_query({"limit", limit}, "10")};
    }
};

enum class TransactionState : std::uint8_t { kLocking, kPrepared, kDecided };
inline Choices choices_of(TransactionState /*any*/) {
    static constexpr std::string_view kNames[] = {"locking", "prepared", "decided"};
    return kNames;
}

struct HeldKey {
    std::optional<std::string> key = {};
    std::optional<std::string> key_base64 = {};
    std::uint64_t waiters = 0;
    Fields fields() {
        return {maybe({"key", key}), maybe({"key_base64", key_base64}), {"waiters", waiters}};
    }
};

struct TransactionPart {
    GroupId partition;
    NodeId leader;
    TransactionState state = {};
    std::uint64_t key_count = 0;
    std::vector<HeldKey> keys = {};
    std::optional<std::string> waits_for = {};
    Fields fields() {
        return {{"partition", partition},
                {"leader", leader},
                {"state", state},
                {"key_count", key_count},
                {"keys", keys, "Some of them, those with most waiters first."},
                {"waits_for", waits_for, "The attempt that holds a key which this one needs."}};
    }
};

struct TransactionInfo {
    std::string attempt;
    NodeId driver;
    std::string keyspace;
    std::uint64_t age_ms = 0;
    TransactionState state = {};
    std::uint64_t waiters = 0;
    std::vector<TransactionPart> partitions = {};
    Fields fields() {
        return {{"attempt", attempt},
                {"driver", driver, "The node that began it."},
                {"keyspace", keyspace},
                {"age_ms", age_ms},
                {"state", state, "The furthest of its partitions."},
                {"waiters", waiters, "Requests and attempts that wait for its keys."},
                {"partitions", partitions}};
    }
};

struct TransactionList {
    std::vector<TransactionInfo> transactions = {};
    bool truncated = false;
    std::vector<NodeId> unanswered = {};
    Fields fields() {
        return {{"transactions", transactions},
                {"truncated", truncated, "Attempts, or partitions of them, are left out."},
                {"unanswered", unanswered, "The partitions that these nodes lead are missing."}};
    }
};
inline constexpr Operation<ListTransactions, TransactionList> kListTransactions{
    {"listTransactions", "GET", "/v1/transactions", Permission::kKeyspaceAdmin,
     "Lists the transactions under way, the keys that they hold, and who waits for those."}};

struct ParkedSaga {
    std::string keyspace;
    std::string why;
    std::optional<std::string> id = {};
    std::optional<std::string> id_base64 = {};
    Fields fields() {
        return {{"keyspace", keyspace},
                maybe({"id", id, "Only for an administrator of that key, and inside its pin."}),
                maybe({"id_base64", id_base64}),
                {"why", why}};
    }
};
struct ParkedSagas {
    std::vector<ParkedSaga> sagas = {};
    std::vector<NodeId> unanswered = {};
    Fields fields() {
        return {{"sagas", sagas, "At most 100 of each reactor."},
                {"unanswered", unanswered, "The partitions that these nodes lead are missing."}};
    }
};
inline constexpr Operation<NoFields, ParkedSagas> kListParkedSagas{
    {"listParkedSagas", "GET", "/v1/parked-sagas", Permission::kMonitor,
     "Lists the sagas that cannot go on, and says why."}};

}  // namespace distkv::admin
