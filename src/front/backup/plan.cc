#include "backup/plan.h"

#include <algorithm>
#include <ranges>
#include <span>

#include "backup/upkeep.h"
#include "base/format.h"
#include "model/hidden.h"

namespace distkv::backup {

namespace {

// Returns the cluster as the last run before the moment saw it, or else the first.
Result<Manifest> cluster_at(const Folder& folder, std::optional<time::Hlc> moment) {
    const std::string wanted = time_in_name(moment.value_or(time::kHlcMax).physical());
    std::vector<std::string> backups = folder.backups();
    while (backups.size() > 1 && from_in(backups.back()) > wanted) {
        backups.pop_back();
    }
    return folder.read(backups.back());
}

// Returns Facts::named_us of the keyspace that had the folder's name at that moment.
std::uint64_t naming_at(const Folder& folder, time::Hlc moment) {
    for (const std::string& name : folder.backups() | std::views::reverse) {
        const Result<Manifest> manifest = folder.read(name);
        if (manifest && Facts::of(*manifest).named_us <= moment.micros()) {
            return Facts::of(*manifest).named_us;
        }
    }
    return 0;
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
    return base::fail(Errc::kInvalid, "the place has several keyspaces; name one by --keyspace");
}

Result<Plan> Plan::choose(Folder folder, std::optional<time::Hlc> moment,
                          std::optional<time::Hlc> named_at) {
    const std::uint64_t naming = named_at ? naming_at(folder, *named_at) : 0;
    const time::Hlc wanted = moment.value_or(time::kHlcMax);
    std::vector<std::string> backups = folder.backups();
    std::erase_if(backups, [begun = time_in_name(wanted.physical())](const std::string& name) {
        return from_in(name) > begun;
    });
    if (!moment) {  // An older base may reach further, if two runs have overlapped.
        std::ranges::stable_sort(backups, {}, until_in);
    }
    for (bool is_latest = true; !backups.empty(); backups.pop_back()) {
        Manifest manifest = TRY(folder.read(backups.back()));
        if (manifest.from > wanted || (named_at && Facts::of(manifest).named_us != naming)) {
            continue;
        }
        const bool stands_in =
            std::exchange(is_latest, false) && (!moment || manifest.cursor.empty());
        if (wanted <= manifest.until || stands_in) {
            TRY(wanted <= manifest.until ? Result<void>() : folder.check_has_newest(wanted));
            const time::Hlc found = std::min(wanted, manifest.until);
            return Plan{std::move(folder), std::move(manifest), found};
        }
    }
    return base::fail(Errc::kNotFound,
                      fmt::format("no backup of keyspace {} has the moment {}; `distkv backup "
                                  "list` shows those that are kept",
                                  folder.keyspace(), wanted));
}

Result<void> Plan::examine(const Teller& teller) {
    flushed.assign(model::kSlots, 0);
    const std::string what = manifest.keyspace + ": files checked";
    Reader reader(folder, manifest, moment);
    for (std::uint64_t number = 1; const auto change = TRY(reader.next()); ++number) {
        for (std::uint64_t slot = change->slot.value; slot < change->flushed_until.value; ++slot) {
            flushed.at(slot) = number;
        }
        has_counters = has_counters || model::hidden_kind(change->key) == model::Hidden::kCounter;
        teller.progress(what, reader.files_begun() - 1, manifest.files.size());
    }
    return {};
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
    // It is not 0, and JSON has it exactly.
    return (base::Decoder(digest).fixed<std::uint64_t>().value() >> 12U) | 1U;
}

bool is_backup_of(const Archive& archive, const Manifest& manifest, const Facts::Child& child,
                  const Plan& parent) {
    const auto is_same = [&](std::string_view setting) {
        return admin::value_in(manifest.settings, setting) ==
               admin::value_in(child.settings, setting);
    };
    if (!is_same("prefix") || is_same("parent")) {
        return is_same("prefix");
    }
    const auto folders = folders_of(archive, admin::value_in(manifest.settings, "parent"));
    const Result<Plan> renamed =
        folders ? Plan::choose(folders->front(), {}) : std::unexpected(folders.error());
    const Facts ours = Facts::of(parent.manifest);
    const Facts theirs = renamed ? Facts::of(renamed->manifest) : Facts{};
    return ours.id != 0 && ours.id == theirs.id && ours.cluster == theirs.cluster;
}

bool has_only_later(const Archive& archive, const std::string& keyspace, time::Hlc named_at) {
    const Result<Folder> folder = Folder::open(archive, keyspace);
    if (!folder || folder->backups().empty()) {
        return false;
    }
    const Result<Manifest> first = folder->read(folder->backups().front());
    return first && Facts::of(*first).named_us > named_at.micros();
}

Result<void> tell_of_later(const Archive& archive, const Manifest& cluster,
                           const std::set<std::string>& taken, const Teller& teller) {
    for (const Folder& folder : TRY(folders_of(archive, {}))) {
        const Result<Manifest> last = folder.read(folder.backups().back());
        if (last && !folder.keyspace().empty() && last->until > cluster.until &&
            (!taken.contains(folder.keyspace()) ||
             Facts::of(*last).named_us > cluster.until.micros())) {
            teller.note(fmt::format(
                "A keyspace may have got the name {0} after the last backup of the whole cluster. "
                "It is left out; to have it too: distkv restore PLACE --keyspace {0} --as NAME",
                folder.keyspace()));
        }
    }
    return {};
}

}  // namespace distkv::backup
