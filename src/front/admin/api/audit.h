// The audit log of one node (service/audit_log.h).
#pragma once

#include "admin/api/operation.h"
#include "service/audit_log.h"

namespace distkv::admin {

struct AuditInfo {
    std::string time;
    std::string kind;
    std::string user;
    std::string from;
    std::string what;
    std::string object;
    std::uint64_t count = 1;
    Fields fields() {
        return {{"time", time, "When it last happened."},
                {"kind", kind, "login, refusal or act."},
                {"user", user, "Empty if it is not known."},
                {"from", from},
                {"what", what, "How it logged in, why it was refused, or what it asked for."},
                {"object", object},
                {"count", count, "Logins and refusals that repeat within a minute are counted."}};
    }
};
AuditInfo audit_info(const service::AuditEntry& entry);

struct AuditList {
    std::vector<AuditInfo> entries;
    Fields fields() { return {{"entries", entries, "Oldest first."}}; }
};
inline constexpr Operation<NoFields, AuditList> kListAudit{
    {"listAudit", "GET", "/v1/audit", Permission::kClusterAdmin,
     "Lists the latest logins, refusals and administrative acts at this node."}};

}  // namespace distkv::admin
