#include "backup/upkeep.h"

#include <algorithm>
#include <set>

#include "base/format.h"

namespace distkv::backup {

using base::Errc;
using base::Result;

namespace {

Result<void> verify_backup(const Archive& archive, const Folder& folder, const Manifest& manifest,
                           const Teller& teller, Verified& verified) {
    for (const std::string& keyspace : manifest.keyspaces) {
        TRY(folders_of(archive, keyspace));
    }
    TRY(folder.check_has_files(manifest));
    const std::string what = folder.keyspace() + ": files checked";
    for (Reader reader(folder, manifest, time::kHlcMax); TRY(reader.next()); ++verified.changes) {
        teller.progress(what, reader.files_begun() - 1, manifest.files.size());
    }
    ++verified.backups;
    verified.files += manifest.files.size();
    return {};
}

// Manifests come first. If it is killed, files are left over, but no backup lacks one.
Result<std::vector<std::string>> needless_in(const Folder& folder, const std::string& oldest) {
    const std::vector<std::string> backups = folder.backups();
    std::set<std::string> kept;
    for (std::size_t i = 0; i < backups.size(); ++i) {
        if (i + 1 == backups.size() || until_in(backups[i]) >= oldest ||
            from_in(backups[i + 1]) >= oldest) {
            const Manifest manifest = TRY(folder.read(backups[i]));
            if (i + 1 == backups.size()) {
                TRY(folder.check_has_files(manifest));
            }
            kept.insert(backups[i]);
            for (const Manifest::File& file : manifest.files) {
                kept.insert(file.name);
            }
        }
    }
    // A run that began after the last one has ended may still be at work.
    const base::ByteView abandoned =
        backups.empty() ? "" : std::min<base::ByteView>(oldest, until_in(backups.back()));
    std::vector<std::string> needless;
    for (const std::string& name : folder.names()) {
        const bool is_file = name.ends_with(Folder::kDataEnd) || name.ends_with(".part");
        if (!kept.contains(name) &&
            (is_file ? from_in(name) < abandoned : name.ends_with(Folder::kManifestEnd))) {
            needless.push_back(name);
        }
    }
    std::ranges::stable_partition(
        needless, [](const std::string& name) { return name.ends_with(Folder::kManifestEnd); });
    return needless;
}

}  // namespace

Result<std::vector<Folder>> folders_of(const Archive& archive, const std::string& keyspace) {
    std::vector<std::string> names;
    if (keyspace.empty()) {
        names = TRY(archive.keyspaces());
    }
    names.insert(names.begin(), keyspace);
    std::vector<Folder> folders;
    for (std::string& name : names) {
        if (Folder folder = TRY(Folder::open(archive, std::move(name)));
            !folder.backups().empty()) {
            folders.push_back(std::move(folder));
        }
    }
    if (folders.empty()) {
        return base::fail(Errc::kNotFound,
                          fmt::format("the place has no finished backup{}; check its name",
                                      keyspace.empty() ? "" : " of keyspace '" + keyspace + "'"));
    }
    return folders;
}

Result<Verified> verify(const Archive& archive, const std::string& keyspace, const Teller& teller) {
    Verified verified;
    std::uint64_t failures = 0;
    for (const Folder& folder : TRY(folders_of(archive, keyspace))) {
        const std::vector<std::string> backups = folder.backups();
        const auto check = [&](const std::string& name) -> Result<void> {
            const Manifest manifest = TRY(folder.read(name));
            ++verified.files;
            return std::ranges::binary_search(backups, name)
                       ? verify_backup(archive, folder, manifest, teller, verified)
                       : Result<void>();
        };
        for (const std::string& name : folder.names()) {
            const Result<void> sound =
                name.ends_with(Folder::kManifestEnd) ? check(name) : Result<void>();
            if (!sound && sound.error().code == Errc::kInvalid) {
                return std::unexpected(sound.error());
            }
            if (!sound) {
                teller.note(sound.error().detail + ".");
                ++failures;
            }
        }
    }
    if (failures > 0) {
        return base::fail(Errc::kCorrupt,
                          fmt::format("{} of the backups cannot be restored; `distkv backup run "
                                      "--full` makes a new one",
                                      failures));
    }
    return verified;
}

Result<std::uint64_t> prune(const Archive& archive, const std::string& keyspace,
                            time::WallTime oldest, const Teller& teller) {
    std::uint64_t removed = 0;
    for (const Folder& folder : TRY(folders_of(archive, keyspace))) {
        const std::vector<std::string> needless = TRY(needless_in(folder, time_in_name(oldest)));
        for (std::size_t i = 0; i < needless.size(); ++i, ++removed) {
            teller.progress(folder.keyspace() + ": files removed", i, needless.size());
            TRY(folder.remove(needless[i]));
        }
    }
    return removed;
}

}  // namespace distkv::backup
