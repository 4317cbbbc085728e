#include "multiraft/machine.h"

#include "base/fields.h"

namespace distkv::multiraft {

base::Bytes encode_members(const raft::Membership& membership) {
    return membership.voters.empty() ? base::Bytes() : membership.encode();
}

base::Result<raft::Membership> decode_members(base::ByteView bytes) {
    if (bytes.empty()) {
        return raft::Membership();
    }
    return raft::Membership::decode(bytes);
}

constexpr auto kMarkFields = [](auto& f, auto& mark) {
    constexpr std::size_t kMembershipBytesMax = std::size_t{64} << 10;
    f.version(1);
    f(mark.at.index, mark.at.term);
    f.nested(mark.membership, kMembershipBytesMax, decode_members, encode_members);
};

base::Bytes encode_mark(const Mark& mark) {
    return base::to_bytes(mark, kMarkFields);
}

base::Result<Mark> decode_mark(base::ByteView bytes) {
    return base::from_bytes<Mark>(bytes, {}, kMarkFields);
}

}  // namespace distkv::multiraft
