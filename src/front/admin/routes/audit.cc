// Answers the operation of api/audit.h.
#include "admin/api/audit.h"

#include "admin/routes/handlers.h"
#include "base/log.h"
#include "wire/json.h"

namespace distkv::admin {

using service::AuditEntry;

namespace {

Task<Result<AuditList>> list_audit(const Parts& parts, NoFields /*request*/, Call& /*call*/) {
    std::vector<const AuditEntry*> all;
    for (const auto kind : {AuditEntry::kLogin, AuditEntry::kRefusal, AuditEntry::kAct}) {
        for (const AuditEntry& entry : parts.service.audit().latest(kind)) {
            all.push_back(&entry);
        }
    }
    std::ranges::sort(all, {},
                      [](const AuditEntry* each) { return std::pair(each->last, each->id); });
    AuditList list;
    for (const AuditEntry* entry : all) {
        list.entries.push_back(audit_info(*entry));
    }
    co_return list;
}

}  // namespace

AuditInfo audit_info(const AuditEntry& entry) {
    const auto text = [](const std::string& bytes) {
        return wire::is_text(bytes) ? bytes : base::quoted(bytes);
    };
    return {.time = time::to_string(entry.last),
            .kind = std::string(entry.kind_name()),
            .user = entry.user,
            .from = entry.peer,
            .what = text(entry.what),
            .object = text(entry.object),
            .count = entry.count};
}

Routes audit_routes(const Parts& parts) {
    return {route(kListAudit, parts, list_audit)};
}

}  // namespace distkv::admin
