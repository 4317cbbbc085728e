#include "backup/upkeep.h"

#include "admin/calls.h"
#include "backup/facts.h"
#include "backup/plan.h"
#include "base/log.h"
#include "commands/copies/pieces.h"
#include "commands/streams/archive.h"

namespace distkv::backup {

namespace {

struct Verifier {
    const Archive& archive;
    const Reporter& reporter;
    bool is_deep = false;
    std::vector<std::string> packs;
    Verified verified = {};
    std::uint64_t bad_backups = 0;
    std::set<std::string> bad_packs = {};

    void need(const commands::Archived& archived, const std::string& whose) {
        constexpr std::size_t kNotedMax = 1000;
        if (archived.version > 0 && !std::ranges::binary_search(packs, archived.pack) &&
            bad_packs.size() < kNotedMax && bad_packs.insert(archived.pack).second) {
            reporter.note(fmt::format("events/{}.pack is missing. It ends with version {} of {}.",
                                      archived.pack, archived.version, whose));
        }
    }

    Result<void> check_backup(const Folder& folder, const Manifest& manifest) {
        for (const std::string& keyspace : manifest.keyspaces) {
            TRY(folders_of(archive, keyspace));
        }
        TRY(folder.check_has_files(manifest));
        for (const std::string& omitted : Facts::of(manifest).omitted) {
            reporter.note(fmt::format("The backup of {} from {} was saved without {}.",
                                      folder.keyspace(), manifest.from, omitted));
        }
        const std::string what = folder.keyspace() + ": files checked";
        const model::Mode mode = model::mode_named(admin::value_in(manifest.settings, "mode"))
                                     .value_or(model::Mode::kPrimary);
        Reader reader(folder, manifest, time::kHlcMax);
        for (; const auto change = TRY(reader.next()); ++verified.changes) {
            const auto whose = [&] {
                return fmt::format("key {} of {}", base::quoted(change->key), folder.keyspace());
            };
            if (const auto archived = commands::archived_in(*change); archived.version > 0) {
                need(archived, whose());
            }
            if (is_deep && !change->is_flush() && !change->begins_backlog()) {
                if (const Result<void> ran = commands::rehearse(*change, mode); !ran) {
                    return fail(Errc::kCorrupt, "{} cannot be restored: {}", whose(),
                                ran.error().detail);
                }
            }
            reporter.progress(what, reader.files_begun() - 1, manifest.files.size());
        }
        ++verified.backups;
        verified.files += manifest.files.size();
        return {};
    }

    // Damaged backups are noted and counted, so that all of them are found in one pass. Only a
    // wrong key ends the check with an error.
    Result<void> check_folder(const Folder& folder) {
        const std::vector<std::string> backups = folder.backups();
        const auto check = [&](const std::string& name) -> Result<void> {
            const Manifest manifest = TRY(folder.read(name));
            ++verified.files;
            return std::ranges::binary_search(backups, name) ? check_backup(folder, manifest)
                                                             : Result<void>();
        };
        for (const std::string& name : folder.names()) {
            const Result<void> sound =
                name.ends_with(Folder::kManifestEnd) ? check(name) : Result<void>();
            if (!sound && sound.error().code == Errc::kInvalid) {
                return sound;
            }
            if (!sound) {
                reporter.note(sound.error().detail + ".");
                ++bad_backups;
            }
        }
        return {};
    }

    Result<void> check_pack(const std::string& name) {
        const auto pack = TRY(commands::decode_pack(TRY(archive.read_pack(name))));
        need(pack.before, "the stream of " + name);
        ++verified.files;
        verified.events += pack.events.size();
        return {};
    }
};

// Returns the bases, as KEYSPACE/FROM, that a restore of the cluster or of a parent would take.
// They need not be the last of their folders, because a name may have passed to another keyspace.
Result<std::set<std::string>> bases_in_use(const Archive& archive) {
    Catalog catalog = TRY(Catalog::open(archive));
    std::vector<Reference> wanted;
    for (const Folder& folder : TRY(folders_of(archive, {}))) {
        const Result<Manifest> last = folder.read(folder.backups().back());
        if (!last && !is_unreadable(last.error())) {
            return std::unexpected(last.error());
        }
        if (last && folder.keyspace().empty()) {
            wanted.append_range(TRY(catalog.keyspaces_of(*last)));
        } else if (last) {
            wanted.append_range(Facts::of(*last).children);
        }
    }
    std::set<std::string> bases;
    for (std::size_t i = 0; i < wanted.size(); ++i) {
        const Result<Plan> plan = catalog.choose(wanted[i].name, wanted[i].identity, {});
        if (!plan && plan.error().code != Errc::kNotFound && !is_unreadable(plan.error())) {
            return std::unexpected(plan.error());
        }
        if (!plan) {
            continue;
        }
        const std::string from = time_in_name(plan->manifest.from.physical());
        if (bases.insert(plan->folder.keyspace() + '/' + from).second) {
            wanted.append_range(Facts::of(plan->manifest).children);
        }
    }
    return bases;
}

// Returns the files to remove, in a safe order: receipts, then manifests, then data. If pruning is
// killed, some files are left over, but no manifest lacks its data, and no receipt its manifest.
Result<std::vector<std::string>> needless_in(const Folder& folder, const std::string& oldest,
                                             const std::set<std::string>& in_use) {
    const std::vector<std::string> backups = folder.backups();
    // The files of a lost manifest must stay, in case it is put back.
    TRY(folder.check_has_newest());
    std::set<std::string> kept;
    for (std::size_t i = 0; i < backups.size(); ++i) {
        if (i + 1 == backups.size() || until_in(backups[i]) >= oldest ||
            from_in(backups[i + 1]) >= oldest ||
            in_use.contains(fmt::format("{}/{}", folder.keyspace(), from_in(backups[i])))) {
            const Manifest manifest = TRY(folder.read(backups[i]));
            if (i + 1 == backups.size()) {
                TRY(folder.check_has_files(manifest));
            }
            kept.insert({backups[i], receipt_of(backups[i])});
            for (const Manifest::File& file : manifest.files) {
                kept.insert(file.name);
            }
        }
    }
    // A run that began after the last one has ended may still be at work.
    const ByteView abandoned =
        backups.empty() ? "" : std::min<ByteView>(oldest, until_in(backups.back()));
    std::vector<std::string> needless;
    for (const std::string& name : folder.names()) {
        const bool is_file = name.ends_with(Folder::kDataEnd) || name.ends_with(".part") ||
                             name.ends_with(".anchor");
        if (!kept.contains(name) && (is_file ? from_in(name) < abandoned
                                             : name.ends_with(Folder::kManifestEnd) ||
                                                   name.ends_with(Folder::kReceiptEnd))) {
            needless.push_back(name);
        }
    }
    for (const ByteView end : {Folder::kManifestEnd, Folder::kReceiptEnd}) {
        std::ranges::stable_partition(
            needless, [end](const std::string& name) { return name.ends_with(end); });
    }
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
        return fail(Errc::kNotFound, "the place has no finished backup{}; check its name",
                    keyspace.empty() ? "" : " of keyspace '" + keyspace + "'");
    }
    if (!keyspace.empty()) {
        // The caller finds out by itself if this manifest is damaged.
        const Result<Manifest> last = folders.front().read(folders.front().backups().back());
        for (const Reference& child : Facts::of(last.value_or(Manifest())).children) {
            if (Folder folder = TRY(Folder::open(archive, child.name)); !folder.backups().empty()) {
                folders.push_back(std::move(folder));
            }
        }
    }
    return folders;
}

Result<Verified> verify(const Archive& archive, const std::string& keyspace,
                        const Reporter& reporter, bool is_deep) {
    // A pack is written before any backup that names it. So packs are listed after the backups, or
    // one that a concurrent run has just added would seem to be missing.
    const std::vector<Folder> folders = TRY(folders_of(archive, keyspace));
    Verifier all{archive, reporter, is_deep, TRY(archive.packs())};
    for (const Folder& folder : folders) {
        TRY(all.check_folder(folder));
    }
    // A folder that has lost its only manifest is not among `folders`.
    std::set<std::string> names{keyspace};
    for (const std::string& name : TRY(archive.keyspaces())) {
        if (keyspace.empty() || std::ranges::count(folders, name, &Folder::keyspace) > 0) {
            names.insert(name);
        }
    }
    for (const std::string& name : names) {
        if (const Result<void> has = TRY(Folder::open(archive, name)).check_has_newest(); !has) {
            reporter.note("A backup is damaged: " + has.error().detail + ".");
            ++all.bad_backups;
        }
    }
    for (std::size_t i = 0; i < all.packs.size(); ++i) {
        reporter.progress("packs of events checked", i, all.packs.size());
        if (const Result<void> sound = all.check_pack(all.packs[i]); !sound) {
            reporter.note(sound.error().detail + ".");
            all.bad_packs.insert(all.packs[i]);
        }
    }
    if (all.bad_backups > 0) {
        return fail(Errc::kCorrupt,
                    "{} of the backups cannot be restored; `distkv backup run "
                    "--full` makes a new one",
                    all.bad_backups);
    }
    if (!all.bad_packs.empty()) {
        return fail(Errc::kCorrupt,
                    "archived events cannot be recalled from this place; copy the files "
                    "named above from one that has them");
    }
    return all.verified;
}

Result<std::uint64_t> prune(const Archive& archive, const std::string& keyspace, WallTime oldest,
                            const Reporter& reporter) {
    std::uint64_t removed = 0;
    const std::vector<Folder> folders = TRY(folders_of(archive, keyspace));
    const std::set<std::string> in_use = TRY(bases_in_use(archive));
    for (const Folder& folder : folders) {
        const auto needless = TRY(needless_in(folder, time_in_name(oldest), in_use));
        for (std::size_t i = 0; i < needless.size(); ++i, ++removed) {
            reporter.progress(folder.keyspace() + ": files removed", i, needless.size());
            TRY(folder.remove(needless[i]));
        }
    }
    return removed;
}

}  // namespace distkv::backup
