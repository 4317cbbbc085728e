#include "backup/plan.h"

#include "backup/settings.h"
#include "backup/upkeep.h"
#include "base/log.h"
#include "model/hidden.h"

namespace distkv::backup {

namespace {

// Returns the cluster as the last run before the moment saw it, or else the first.
Result<Manifest> cluster_at(const Folder& folder, std::optional<Hlc> moment) {
    const std::string wanted = time_in_name(moment.value_or(time::kHlcMax).physical());
    std::vector<std::string> backups = folder.backups();
    while (backups.size() > 1 && from_in(backups.back()) > wanted) {
        backups.pop_back();
    }
    return folder.read(backups.back());
}

}  // namespace

Result<Manifest> what_to_restore(const Archive& archive, const RestoreOptions& options) {
    if (options.keyspace.empty() && options.as.empty()) {
        TRY(TRY(Folder::open(archive, {}))
                .check_has_newest(options.moment.value_or(time::kHlcMax)));
    }
    const std::vector<Folder> folders = TRY(folders_of(archive, options.keyspace));
    const bool has_cluster = folders.front().keyspace().empty();
    if (has_cluster && options.as.empty()) {
        return cluster_at(folders.front(), options.moment);
    }
    const auto keyspaces = std::span(folders).subspan(has_cluster ? 1 : 0);
    for (const Folder& folder : keyspaces) {
        if (TRY(folders_of(archive, folder.keyspace())).size() == keyspaces.size()) {
            return Manifest{.keyspaces = {folder.keyspace()}};  // All others are its children.
        }
    }
    return fail(Errc::kInvalid, "the place has several keyspaces; name one by --keyspace");
}

Result<void> Plan::examine(const Reporter& reporter, const model::Prefixes& prefixes) {
    flushed.assign(model::kSlots, 0);
    counters.clear();
    Hlc busy_from;  // Backlogs follow each other without a gap between these two.
    Hlc busy_until;
    std::map<std::uint64_t, Bytes>
        refused;  // A key of each slot that has one since its last flush.
    const std::string what = manifest.keyspace + ": files checked";
    Reader reader(folder, manifest, moment);
    for (std::uint64_t number = 1; const auto change = TRY(reader.next()); ++number) {
        for (std::uint64_t slot = change->slot.value; slot < change->flushed_until.value; ++slot) {
            flushed.at(slot) = number;
            refused.erase(slot);
        }
        if (applies(*change, number) && !prefixes.check(change->key)) {
            refused.try_emplace(change->slot.value, model::placing_name(change->key));
        }
        has_sequences |= model::hidden_kind(change->key) == model::Hidden::kSequence;
        if (model::hidden_kind(change->key) == model::Hidden::kCounter) {
            counters[change->key] = number;
        } else if (change->begins_backlog()) {
            busy_from = change->at > busy_until ? change->at : busy_from;
            busy_until = std::max(busy_until, change->cause);
        }
        reporter.progress(what, reader.files_begun() - 1, manifest.files.size());
    }
    if (moment >= busy_until && !refused.empty()) {
        return fail(Errc::kInvalid,
                    "the backup of {} has the key {}, which a prefix now puts into another "
                    "keyspace; nothing has changed. Drop that child, or restore with --as",
                    manifest.keyspace, base::quoted(refused.begin()->second));
    }
    if (moment >= busy_until) {
        return {};
    }
    moment = {busy_from.word - 1};
    reporter.note(fmt::format(
        "Keyspace {} was merging a large batch of writes at that moment, and served no client. It "
        "is restored to {}, just before.",
        manifest.keyspace, moment));
    return examine(reporter, prefixes);
}

bool Plan::overlaps(const Plan& other) const {
    const std::string ours = admin::value_in(manifest.settings, "prefix");
    const std::string theirs = admin::value_in(other.manifest.settings, "prefix");
    return !ours.empty() && (ours.starts_with(theirs) || theirs.starts_with(ours)) &&
           admin::value_in(manifest.settings, "parent") ==
               admin::value_in(other.manifest.settings, "parent");
}

std::uint64_t Plan::run() const {
    const std::string base = manifest.files.empty() ? "" : manifest.files.front().name;
    const Bytes digest = sha256_of(fmt::format("{} {}", base, moment));
    // The number is never 0, which means no fill, and is small enough to be exact in JSON.
    return (base::Decoder(digest).fixed<std::uint64_t>().value() >> 12U) | 1U;
}

// ---- Pins

Result<Pins> Pins::in(const Archive& archive, std::optional<Hlc> moment) {
    const std::string wanted = time_in_name(moment.value_or(time::kHlcMax).physical());
    Pins pins;
    for (const Folder& folder : TRY(folders_of(archive, {}))) {
        const std::vector<std::string> backups = folder.backups();
        for (const std::string& name : backups) {
            if (name != backups.back() && until_in(name) < wanted) {
                continue;
            }
            if (const Result<Manifest> manifest = folder.read(name)) {
                pins.note(*manifest);
            } else if (!is_unreadable(manifest.error())) {
                return std::unexpected(manifest.error());
            }
        }
    }
    return pins;
}

void Pins::note(const Manifest& manifest) {
    const Facts facts = Facts::of(manifest);
    std::vector<Reference> all = manifest.keyspace.empty() ? facts.keyspaces : facts.children;
    all.push_back({manifest.keyspace, facts.identity, manifest.settings});
    for (const Reference& one : all) {
        if (const std::string pin = admin::value_in(one.settings, "allow"); is_pin(pin)) {
            auto& last = by_identity_[one.identity];
            last = std::max(last, std::pair(manifest.until, pin));
        }
    }
}

std::optional<std::string> Pins::after(const std::string& identity, Hlc until) const {
    const auto found = by_identity_.find(identity);
    return found != by_identity_.end() && found->second.first > until
               ? std::optional(found->second.second)
               : std::nullopt;
}

// ---- Catalog

Result<Catalog> Catalog::open(const Archive& archive) {
    Catalog catalog;
    for (const std::string& keyspace : TRY(archive.keyspaces())) {
        Folder folder = TRY(Folder::open(archive, keyspace));
        for (const std::string& name : folder.backups()) {
            catalog.entries_.push_back({name, keyspace});
        }
        catalog.folders_.emplace(keyspace, std::move(folder));
    }
    std::ranges::sort(catalog.entries_, {}, &Entry::name);
    return catalog;
}

// A manifest under another name is read only to learn its identity. If it is damaged, or has
// another key, that must not keep this keyspace from being restored.
Result<std::optional<Manifest>> Catalog::read_if_of(
    Entry& entry, const std::string& name, const std::optional<std::string>& identity) const {
    const bool has_the_name = entry.keyspace == name;
    if (!has_the_name && (!identity || entry.identity.value_or(*identity) != *identity)) {
        return std::nullopt;
    }
    Result<Manifest> manifest = folders_.at(entry.keyspace).read(entry.name);
    if (!manifest && (has_the_name || !is_unreadable(manifest.error()))) {
        return std::unexpected(manifest.error());
    }
    entry.identity = manifest ? Facts::of(*manifest).identity : "";
    if (!manifest || (identity && identity != entry.identity)) {
        return std::nullopt;
    }
    return *std::move(manifest);
}

Result<Plan> Catalog::choose(const std::string& name, const std::optional<std::string>& identity,
                             std::optional<Hlc> moment) {
    const Hlc wanted = moment.value_or(time::kHlcMax);
    const std::string begun = time_in_name(wanted.physical());
    std::vector<Entry*> backups;
    for (Entry& entry : entries_) {
        if (from_in(entry.name) <= begun) {
            backups.push_back(&entry);
        }
    }
    if (!moment) {  // An older base may reach further, if two runs have overlapped.
        std::ranges::stable_sort(backups, {}, [](const Entry* one) { return until_in(one->name); });
    }
    for (bool is_latest = true; Entry* const entry : backups | std::views::reverse) {
        std::optional<Manifest> manifest = TRY(read_if_of(*entry, name, identity));
        if (!manifest || manifest->from > wanted) {
            continue;
        }
        const bool stands_in =
            std::exchange(is_latest, false) && (!moment || manifest->cursor.empty());
        if (wanted <= manifest->until || stands_in) {
            for (const std::string& keyspace : {name, entry->keyspace}) {
                if (wanted > manifest->until && folders_.contains(keyspace)) {
                    TRY(folders_.at(keyspace).check_has_newest(wanted));
                }
            }
            const Hlc found = std::min(wanted, manifest->until);
            return Plan{folders_.at(entry->keyspace), *std::move(manifest), found};
        }
    }
    return fail(Errc::kNotFound,
                moment ? fmt::format("no backup of keyspace {} has the moment {}; `distkv "
                                     "backup list` shows those that are kept",
                                     name, wanted)
                       : "no backup is known to be of the keyspace that had the name " + name);
}

// A cluster's manifest of release 1.0 lists only names. But that release wrote the list after it
// had saved each keyspace, so the last backup under each name by then is the one that is meant.
Result<std::vector<Reference>> Catalog::keyspaces_of(const Manifest& cluster) const {
    std::vector<Reference> all = Facts::of(cluster).keyspaces;
    if (!all.empty()) {
        return all;
    }
    const std::string ended = time_in_name(cluster.until.physical());
    for (const std::string& name : cluster.keyspaces) {
        const auto saved = std::ranges::find_last_if(entries_, [&](const Entry& entry) {
            return entry.keyspace == name && from_in(entry.name) <= ended;
        });
        Manifest its{.keyspace = name};  // No backup has the identity that this gives.
        if (!saved.empty()) {
            its = TRY(folders_.at(name).read(saved.front().name));
        }
        all.push_back({name, Facts::of(its).identity, its.settings});
    }
    return all;
}

void Catalog::tell_of_later(const Manifest& cluster, const std::set<std::string>& taken,
                            const Reporter& reporter) const {
    for (const auto& [name, folder] : folders_) {
        const std::vector<std::string> backups = folder.backups();
        if (!backups.empty() && until_in(backups.back()) > time_in_name(cluster.until.physical()) &&
            !taken.contains(Facts::last_in(folder).identity)) {
            reporter.note(fmt::format(
                "The last backup of {0} is not known to be of a keyspace that the cluster's backup "
                "has. It is left out; to have it too: distkv restore PLACE --keyspace {0} --as "
                "NAME",
                name));
        }
    }
}

}  // namespace distkv::backup
