#include "backup/manifest.h"

#include <cctype>

#include "backup/object_store.h"
#include "backup/seal.h"

namespace distkv::backup {

void fields(auto& f, base::Like<Manifest> auto& manifest) {
    constexpr base::BytesUpTo kText{kFileBytesMax};
    constexpr std::uint64_t kItemsMax = std::uint64_t{1} << 20;
    const auto plain_name = [kText](auto& io, auto& name) {
        kText(io, name);
        io.check(is_plain_name(name), "it is no plain name");
    };
    f.version(1);
    kText(f, manifest.keyspace);
    f(manifest.from, manifest.until, manifest.is_blurred);
    f.check(manifest.from <= manifest.until, "it ends before it begins");
    kText(f, manifest.cursor);
    f.list(manifest.settings, kItemsMax, "setting", kText);
    f.list(manifest.files, kItemsMax, "file", [&](auto& io, auto& file) {
        plain_name(io, file.name);
        io.bytes(file.digest, kDigestBytes);
        io.check(file.digest.size() == kDigestBytes, "its digest is too short");
        io(file.first);
    });
    f(manifest.base_bytes, manifest.journal_bytes, manifest.stored_bytes);
    f.list(manifest.keyspaces, kItemsMax, "keyspace", plain_name);
    kText(f, manifest.shared);
}

Bytes encode(const Manifest& manifest) {
    return base::to_bytes(manifest);
}

Result<Manifest> decode_manifest(ByteView bytes) {
    return base::from_bytes<Manifest>(bytes);
}

bool is_plain_name(ByteView name) {
    return !name.empty() && name != "." && name != ".." && std::ranges::all_of(name, [](char each) {
        return std::isalnum(static_cast<unsigned char>(each)) != 0 ||
               ByteView("-._").contains(each);
    });
}

std::string time_in_name(WallTime time) {
    std::string text = time::to_string(time);
    std::erase_if(text, [](char each) { return each == '-' || each == ':'; });
    return text;
}

}  // namespace distkv::backup
