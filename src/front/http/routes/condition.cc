#include "http/routes/condition.h"

namespace distkv::http {

HttpCondition::Verdict HttpCondition::judge(const model::Version& now) const {
    const Bytes text = to_string(now);
    const wire::EntityTag tag{.opaque = text};
    const bool exists = now != model::Version();
    if (match && !(exists && match->match_strongly(tag))) {
        return Verdict::kNoMatch;
    }
    if (none_match && exists && none_match->match_weakly(tag)) {
        return Verdict::kMatches;
    }
    return Verdict::kHolds;
}

Result<HttpCondition> http_condition(wire::HttpFields fields) {
    HttpCondition condition;
    condition.match = TRY(wire::find_entity_tags(fields, "If-Match"));
    condition.none_match = TRY(wire::find_entity_tags(fields, "If-None-Match"));
    return condition;
}

}  // namespace distkv::http
