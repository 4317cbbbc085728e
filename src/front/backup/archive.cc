#include "backup/archive.h"

#include "commands/streams/archive.h"
#include "service/feed.h"

namespace distkv::backup {

namespace {

constexpr std::size_t kUsualFileBytes = std::size_t{4} << 20;
constexpr const char* kPackFolder = "events/";
constexpr ByteView kPackEnd = ".pack";

std::string path_of_pack(const std::string& name) {
    return fmt::format("{}{}{}", kPackFolder, name, kPackEnd);
}

// Returns the first moment whose restore needs the change. The keys of the scan were read at
// different moments, but every restore needs all of them.
Hlc counts_from(const model::Change& change) {
    return change.event == service::kSnapshotEvent ? Hlc{} : change.at;
}

std::string moments_in_name(const Manifest& manifest) {
    return fmt::format("{}_{}_", time_in_name(manifest.from.physical()),
                       time_in_name(manifest.until.physical()));
}

// A reader refuses a file above kFileBytesMax, before or after unpacking. So such a file is refused
// now, and not when it is needed for a restore.
Result<Bytes> sealed_to_fit(ByteView plain, const std::optional<Key>& key) {
    Bytes sealed = seal(plain, key);
    if (std::max(plain.size(), sealed.size()) > kFileBytesMax) {
        return fail(Errc::kFull, "the keyspace is too large for a backup; see the limits");
    }
    return sealed;
}

}  // namespace

ByteView from_in(ByteView name) {
    return name.substr(0, name.find('_'));
}

ByteView until_in(ByteView name) {
    return from_in(name.substr(name.find('_') + 1));
}

std::string receipt_of(ByteView manifest) {
    return std::string(manifest.substr(0, manifest.rfind('.'))).append(Folder::kReceiptEnd);
}

Result<void> Archive::check_pin(const std::string& allow) const {
    if (allow == "any" ||
        (!region.contains(',') && ("," + allow + ",").contains("," + region + ","))) {
        return {};
    }
    return fail(Errc::kInvalid, "it is pinned to {}{}", allow,
                region.empty() ? "; say with --region in which of these the place is"
                               : ", and the place is in " + region);
}

Result<std::vector<std::string>> Archive::keyspaces() const {
    std::vector<std::string> found;
    for (const std::string& name : TRY(place->list("keyspaces/"))) {
        if (name.ends_with('/') && is_plain_name(name.substr(0, name.size() - 1))) {
            found.push_back(name.substr(0, name.size() - 1));
        }
    }
    return found;
}

Result<std::vector<std::string>> Archive::packs() const {
    std::vector<std::string> found;
    for (const std::string& name : TRY(place->list(kPackFolder))) {
        if (name.size() == (2 * kDigestBytes) + kPackEnd.size() && name.ends_with(kPackEnd)) {
            found.push_back(name.substr(0, 2 * kDigestBytes));
        }
    }
    return found;
}

Result<Bytes> Archive::read_pack(const std::string& name) const {
    if (!is_plain_name(name)) {
        return fail(Errc::kCorrupt, "the name of a pack is damaged");
    }
    Result<Bytes> pack = unseal(TRY(place->get(path_of_pack(name))), key);
    if (pack && commands::name_of_pack(*pack) != name) {
        pack = fail(Errc::kCorrupt, "was written under another name");
    }
    if (!pack) {
        pack.error().detail.insert(0, path_of_pack(name) + " ");
    }
    return pack;
}

Result<std::string> Archive::write_pack(ByteView pack) const {
    std::string name = commands::name_of_pack(pack);
    TRY(place->put(path_of_pack(name), seal(pack, key)));
    static_cast<void>(TRY(read_pack(name)));
    return name;
}

// ---- Folder

Folder::Folder(const Archive& archive, std::string keyspace)
    : archive_(&archive),
      keyspace_(std::move(keyspace)),
      path_(keyspace_.empty() ? "cluster/" : "keyspaces/" + keyspace_ + "/") {}

Result<Folder> Folder::open(const Archive& archive, std::string keyspace) {
    if (!keyspace.empty() && !is_plain_name(keyspace)) {
        return fail(Errc::kCorrupt, "a manifest has a damaged name of a keyspace");
    }
    Folder folder(archive, std::move(keyspace));
    folder.names_ = TRY(archive.place->list(folder.path_));
    // Other programs leave files too, such as "._NAME".
    const std::size_t time_bytes = time_in_name({}).size();
    std::erase_if(folder.names_, [time_bytes](const std::string& name) {
        return !is_plain_name(name) || from_in(name).size() != time_bytes;
    });
    return folder;
}

std::vector<std::string> Folder::backups() const {
    std::vector<std::string> last;
    for (const std::string& name : names_) {
        if (name.ends_with(kManifestEnd)) {
            if (!last.empty() && from_in(last.back()) == from_in(name)) {
                last.pop_back();
            }
            last.push_back(name);
        }
    }
    return last;
}

Result<Bytes> Folder::unsealed(const std::string& name, ByteView digest) const {
    const Bytes sealed = TRY(archive_->place->get(path_ + name));
    Result<Bytes> plain = unseal(sealed, archive_->key);
    if (plain && !sealed.ends_with(digest)) {
        plain = fail(Errc::kCorrupt, "is not the file that its manifest names");
    }
    if (!plain) {
        plain.error().detail.insert(0, path_ + name + " ");
    }
    return plain;
}

Result<Manifest> Folder::read(const std::string& name) const {
    Result<Manifest> manifest = decode_manifest(TRY(unsealed(name, {})));
    if (!manifest) {
        return fail(Errc::kCorrupt, "{}{} is damaged: {}", path_, name, manifest.error().detail);
    }
    if (manifest->keyspace != keyspace_ || !name.starts_with(moments_in_name(*manifest))) {
        return fail(Errc::kCorrupt, path_ + name + " was written under another name");
    }
    return manifest;
}

Result<Bytes> Folder::read(const Manifest::File& file) const {
    return unsealed(file.name, file.digest);
}

Result<void> Folder::check_has_newest(Hlc moment) const {
    ByteView reached;
    for (const std::string& name : names_) {
        reached = name.ends_with(kManifestEnd) ? std::max(reached, until_in(name)) : reached;
    }
    for (const std::string& name : names_) {
        if (name.ends_with(kReceiptEnd) && until_in(name) > reached &&
            from_in(name) <= time_in_name(moment.physical())) {
            return fail(Errc::kCorrupt,
                        "the newest manifest is gone; put it back, or accept the "
                        "older backup by deleting its receipt {}{}",
                        path_, name);
        }
    }
    return {};
}

Result<void> Folder::check_has_files(const Manifest& manifest) const {
    for (const Manifest::File& file : manifest.files) {
        if (!std::ranges::binary_search(names_, file.name)) {
            return fail(Errc::kCorrupt, path_ + file.name + " is missing");
        }
    }
    return {};
}

Result<void> Folder::remove(const std::string& name) const {
    return archive_->place->remove(path_ + name);
}

// ---- Writer

Writer::Writer(const Archive& archive, Manifest manifest, WallTime now, std::uint64_t run)
    : folder_(archive, manifest.keyspace),
      manifest_(std::move(manifest)),
      began_(time_in_name(now)),
      run_(fmt::format("{:016x}", run)) {}

Result<void> Writer::add(const model::Change& change) {
    const std::size_t before = changes_.view().size();
    first_ = before == 0 ? counts_from(change) : first_;
    change.encode(changes_);
    (counts_from(change) == Hlc{} ? manifest_.base_bytes : manifest_.journal_bytes) +=
        changes_.view().size() - before;
    return changes_.view().size() < kUsualFileBytes ? Result<void>() : end_file();
}

Result<void> Writer::end_file() {
    if (changes_.view().empty()) {
        return {};
    }
    Bytes sealed = TRY(sealed_to_fit(changes_.view(), folder_.archive_->key));
    changes_.clear();
    manifest_.stored_bytes += sealed.size();
    manifest_.files.push_back(
        {fmt::format("{}_{}_{:06}{}", began_, run_, manifest_.files.size(), Folder::kDataEnd),
         sealed.substr(sealed.size() - kDigestBytes), first_});
    return put(manifest_.files.back().name, std::move(sealed));
}

// Runs take no lock, so another one may prune files that this manifest names. They are looked for
// both before and after the manifest is written, and a manifest that lacks one is taken back.
Result<void> Writer::finish() {
    TRY(end_file());
    const auto check_has_files = [this]() -> Result<void> {
        return TRY(Folder::open(*folder_.archive_, manifest_.keyspace)).check_has_files(manifest_);
    };
    TRY(check_has_files());
    const std::string name = moments_in_name(manifest_) + run_ + std::string(Folder::kManifestEnd);
    TRY(put(name, TRY(sealed_to_fit(encode(manifest_), folder_.archive_->key))));
    // Another run may have pruned the base while the manifest was on its way.
    Result<void> whole = check_has_files();
    if (!whole && whole.error().code == Errc::kCorrupt) {
        TRY(folder_.remove(name));
    }
    return whole ? put(receipt_of(name), {}) : whole;
}

Result<void> Writer::put(const std::string& name, Bytes sealed) const {
    return folder_.archive_->place->put(folder_.path_ + name, std::move(sealed));
}

// ---- Reader

Result<std::optional<model::Change>> Reader::next() {
    while (offset_ == file_.size()) {
        if (files_begun_ == manifest_.files.size() ||
            manifest_.files[files_begun_].first > moment_) {
            return std::nullopt;
        }
        file_ = TRY(folder_.read(manifest_.files[files_begun_++]));
        offset_ = 0;
    }
    base::Decoder in(ByteView(file_).substr(offset_));
    Result<model::Change> change = model::Change::decode(in);
    if (!change) {
        return fail(Errc::kCorrupt, "{} is damaged: {}", manifest_.files[files_begun_ - 1].name,
                    change.error().detail);
    }
    if (counts_from(*change) > moment_) {
        return std::nullopt;
    }
    offset_ = file_.size() - in.rest().size();
    return *std::move(change);
}

}  // namespace distkv::backup
