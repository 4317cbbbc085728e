#include "multiraft/machine.h"

namespace distkv::multiraft {

Bytes encode_members(const raft::Membership& membership) {
    return membership.voters.empty() ? Bytes() : membership.encode();
}

Result<raft::Membership> decode_members(ByteView bytes) {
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

Bytes encode_mark(const Mark& mark) {
    return base::to_bytes(mark, kMarkFields);
}

Result<Mark> decode_mark(ByteView bytes) {
    return base::from_bytes<Mark>(bytes, {}, kMarkFields);
}

}  // namespace distkv::multiraft
