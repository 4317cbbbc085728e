#include "clock/ceiling_file.h"

#include <algorithm>
#include <utility>

#include "base/codec.h"
#include "base/crc32c.h"

namespace distkv::clock {

namespace {

constexpr std::uint8_t kVersion = 1;
constexpr std::size_t kFileBytesMax = 64;

}  // namespace

Bytes encode_ceiling(time::Hlc ceiling) {
    base::Encoder out;
    out.fixed(kVersion);
    ceiling.encode(out);
    out.fixed(base::crc32c(out.view()));
    return std::move(out).take();
}

Result<time::Hlc> decode_ceiling(ByteView bytes) {
    base::Decoder in(bytes);
    static_cast<void>(TRY(in.version(kVersion)));  // There is only one so far.
    const time::Hlc ceiling = TRY(time::Hlc::decode(in));
    const std::uint32_t expected = base::crc32c(bytes.substr(0, bytes.size() - in.rest().size()));
    const std::uint32_t found = TRY(in.fixed<std::uint32_t>());
    TRY(in.finish());
    if (found != expected) {
        return base::fail(Errc::kCorrupt,
                          "the checksum of the clock's saved upper bound does not match");
    }
    return ceiling;
}

CeilingFile::CeilingFile(world::World& world, const std::string& name)
    : world_(world), copies_{name + ".a", name + ".b"} {}

Task<Result<time::Hlc>> CeilingFile::load() {
    const Result<time::Hlc> a = co_await load_copy(copies_[0]);
    const Result<time::Hlc> b = co_await load_copy(copies_[1]);
    if (a && b) {
        co_return std::max(*a, *b);
    }
    if (a || b) {
        co_return a ? *a : *b;
    }
    if (a.error().code == Errc::kNotFound && b.error().code == Errc::kNotFound) {
        co_return time::Hlc{};
    }
    co_return base::fail(Errc::kCorrupt,
                         "both copies of the clock's saved upper bound are unreadable (" +
                             a.error().detail + "; " + b.error().detail +
                             "): without it this node's clock could go back. "
                             "Restore the file, or join as a new node");
}

Task<Result<time::Hlc>> CeilingFile::load_copy(std::string path) {
    const Bytes bytes = CO_TRY(co_await world_.disk().read_all(std::move(path), kFileBytesMax));
    co_return decode_ceiling(bytes);
}

Task<Result<void>> CeilingFile::save(time::Hlc ceiling) {
    for (const std::string& copy : copies_) {
        CO_TRY(co_await world_.disk().replace(copy, encode_ceiling(ceiling)));
    }
    co_return Result<void>();
}

}  // namespace distkv::clock
