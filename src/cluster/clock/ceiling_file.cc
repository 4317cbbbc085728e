#include "clock/ceiling_file.h"

#include "base/crc32c.h"

namespace distkv::clock {

namespace {

constexpr std::uint8_t kVersion = 1;
constexpr std::size_t kFileBytesMax = 64;

}  // namespace

Bytes encode_ceiling(Hlc ceiling) {
    base::Encoder out;
    out.fixed(kVersion);
    ceiling.encode(out);
    out.fixed(base::crc32c(out.view()));
    return std::move(out).take();
}

Result<Hlc> decode_ceiling(ByteView bytes) {
    base::Decoder in(bytes);
    static_cast<void>(TRY(in.version(kVersion)));  // There is only one so far.
    const Hlc ceiling = TRY(Hlc::decode(in));
    const std::uint32_t expected = base::crc32c(bytes.substr(0, bytes.size() - in.rest().size()));
    const std::uint32_t found = TRY(in.fixed<std::uint32_t>());
    TRY(in.finish());
    if (found != expected) {
        return fail(Errc::kCorrupt, "the checksum of the clock's saved upper bound does not match");
    }
    return ceiling;
}

CeilingFile::CeilingFile(World& world, const std::string& name)
    : world_(world), copies_{name + ".a", name + ".b", name + ".c"} {}

Task<Result<Hlc>> CeilingFile::load() {
    std::optional<Hlc> highest;
    std::string damage;
    for (const std::string& copy : copies_) {
        const Result<Hlc> found = co_await load_copy(copy);
        if (found) {
            highest = std::max(highest.value_or(*found), *found);
        } else if (found.error().code != Errc::kNotFound) {
            damage += (damage.empty() ? "" : "; ") + copy + ": " + found.error().detail;
        }
    }
    if (highest || damage.empty()) {
        co_return highest.value_or(Hlc{});
    }
    co_return fail(Errc::kCorrupt, "no copy of the clock's saved upper bound can be read (" +
                                       damage +
                                       "): without it this node's clock could go back. "
                                       "Restore the file, or join as a new node");
}

Task<Result<Hlc>> CeilingFile::load_copy(std::string path) {
    const Bytes bytes = CO_TRY(co_await world_.disk().read_all(std::move(path), kFileBytesMax));
    co_return decode_ceiling(bytes);
}

Task<Result<void>> CeilingFile::save(Hlc ceiling) {
    const bool is_in_place = std::exchange(are_whole_, false);
    const Bytes bytes = encode_ceiling(ceiling);
    for (const std::string& copy : copies_) {
        auto writing = is_in_place ? overwrite(copy, bytes) : world_.disk().replace(copy, bytes);
        CO_TRY(co_await std::move(writing));
    }
    are_whole_ = true;
    co_return Result<void>();
}

Task<Result<void>> CeilingFile::overwrite(std::string path, Bytes bytes) {
    const auto file =
        CO_TRY(co_await world_.disk().open(std::move(path), world::OpenMode::kExisting));
    co_return co_await file->write_synced(0, std::move(bytes), 0);
}

}  // namespace distkv::clock
