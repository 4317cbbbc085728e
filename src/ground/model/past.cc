#include "model/past.h"

namespace distkv::model {

using base::Like;

void fields(auto& f, Like<PastQuery> auto& query) {
    f.version(1);
    f.field(query.keyspace, "keyspace");
    f.field(query.policy_version, "policy version");
    f.bytes(query.key, base::limits::kKeyBytesMax, "key");
    f.field(query.until, "until");
    f.number(query.versions_max, kPastVersionsMax, "versions");
}

void fields(auto& f, Like<PastVersion> auto& version) {
    f.field(version.at, "stamp");
    f.field(version.info.type, "type");
    f.maybe(version.info.expires_ms, "expires");
    f.maybe(version.value, "value", base::BytesUpTo{base::limits::kValueBytesMax});
}

void fields(auto& f, Like<PastPage> auto& page) {
    f.version(1);
    f.field(page.kept_from, "kept from");
    f.flag(page.goes_on, "goes on");
    f.list(page.versions, kPastVersionsMax, "version");
}

Bytes encode(const PastQuery& query) {
    return base::to_bytes(query);
}

Result<PastQuery> decode_past_query(ByteView bytes) {
    return base::from_bytes<PastQuery>(bytes);
}

Bytes encode(const PastPage& page) {
    return base::to_bytes(page);
}

Result<PastPage> decode_past_page(ByteView bytes) {
    return base::from_bytes<PastPage>(bytes);
}

}  // namespace distkv::model
