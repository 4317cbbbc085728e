#include "multiraft/notes.h"

namespace distkv::multiraft {

using base::Like;

void fields(auto& f, Like<Identity> auto& identity) {
    std::uint8_t flags = 0;  // None are defined.
    f.version(1);
    f(identity.replica, flags);
    f.check(identity.replica != raft::kNobody && flags == 0,
            "the identity of a replica is malformed");
}

void fields(auto& f, Like<Promises> auto& promises) {
    f.version(1);
    f(promises.ceiling, promises.repair.index, promises.repair.term);
}

void fields(auto& f, Like<Intent> auto& intent) {
    constexpr std::size_t kPathBytesMax = 4096;
    constexpr std::size_t kMarkBytesMax = std::size_t{64} << 10;
    enum class Kind : std::uint8_t { kInstall = 1, kDestroy = 2 };
    Kind kind = intent.install ? Kind::kInstall : Kind::kDestroy;
    f.version(1);
    f.choice(kind, Kind::kInstall, Kind::kDestroy, "kind of intent");
    if (kind == Kind::kInstall) {
        auto& staged = f.present(intent.install);
        f.bytes(staged.path, kPathBytesMax);
        f(staged.size);
        f.fixed(staged.crc);
        f.nested(staged.mark, kMarkBytesMax, decode_mark, encode_mark);
    }
}

Bytes encode_identity(const Identity& identity) {
    return base::to_bytes(identity);
}

Result<Identity> decode_identity(ByteView bytes) {
    return base::from_bytes<Identity>(bytes);
}

Bytes encode_promises(const Promises& promises) {
    return base::to_bytes(promises);
}

Result<Promises> decode_promises(ByteView bytes) {
    return base::from_bytes<Promises>(bytes);
}

Bytes encode_intent(const Intent& intent) {
    return base::to_bytes(intent);
}

Result<Intent> decode_intent(ByteView bytes) {
    return base::from_bytes<Intent>(bytes);
}

}  // namespace distkv::multiraft
