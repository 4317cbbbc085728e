#include "model/entry_header.h"

namespace distkv::model {

void fields(auto& f, base::Like<EntryHeader> auto& header) {
    const auto wide_id = [](auto& f, auto& id) { f(id.bytes); };
    f.version(1);
    f(header.feature_level);
    f.sparse([&](auto part) {
        part(header.proposal,
             [](auto& f, auto& id) { f(id.coordinator, id.incarnation, id.sequence); });
        part(header.hlc);
        part(header.origin);
        part(header.epoch);
        part(header.policy_version);
        part(header.dependencies);
        part(header.trace, wide_id);
        part(header.transaction, wide_id);
        part(header.causes);
        part(header.begins_tenure);
    });
}

void EntryHeader::encode(base::Encoder& out) const {
    base::write_fields(out, *this);
}

Result<EntryHeader> EntryHeader::decode(base::Decoder& in) {
    return base::read_fields<EntryHeader>(in, "an entry header");
}

}  // namespace distkv::model
