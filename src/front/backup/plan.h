// Chooses the backup that has a moment, and finds which of its changes make that moment.
#pragma once

#include "backup/archive.h"
#include "backup/facts.h"
#include "backup/restore.h"
#include "model/prefixes.h"

namespace distkv::backup {

// Returns a manifest that names the keyspaces. Only that of a cluster has shared settings.
Result<Manifest> what_to_restore(const Archive& archive, const RestoreOptions& options);

struct Plan {
    Folder folder;
    Manifest manifest;
    Hlc moment;
    // For each slot, the number of its last flush. Changes are numbered from 1.
    std::vector<std::uint64_t> flushed = {};
    // For each escrow counter, the number of its last change. Units can be granted only once.
    std::map<Bytes, std::uint64_t> counters = {};
    bool has_sequences = false;

    // Reads all files that are needed, which shows that they are sound, and fills the last three.
    // It takes an earlier moment if an active region was in the middle of a backlog at this one.
    // It fails if a keyspace with those prefixes would refuse one of the keys.
    Result<void> examine(const Reporter& reporter, const model::Prefixes& prefixes = {});
    // Whether a restore applies the change. A flush is no step; it hides the changes before it.
    [[nodiscard]] bool applies(const model::Change& change, std::uint64_t number) const {
        const auto counter = counters.find(change.key);
        return !change.is_flush() && !change.begins_backlog() &&
               number > flushed.at(change.slot.value) &&
               (counter == counters.end() || counter->second == number);
    }

    [[nodiscard]] std::string mode() const { return admin::value_in(manifest.settings, "mode"); }
    // An active keyspace cannot be given a child. So one that has children is created as primary,
    // and becomes active once they exist.
    [[nodiscard]] bool begins_as_primary() const {
        return mode() == "active" && !Facts::of(manifest).children.empty();
    }
    // Whether both are children of one parent, with prefixes that some key has in common.
    [[nodiscard]] bool overlaps(const Plan& other) const;

    // Returns the number that names the fill (commands/copies/fill.h). Plans with the same steps
    // have the same number, so a restore that is run again goes on where it was killed.
    [[nodiscard]] std::uint64_t run() const;
};

// Whether a file is damaged or has another key, so that another try would not read it either.
inline bool is_unreadable(const Error& error) {
    return error.code == Errc::kCorrupt || error.code == Errc::kInvalid;
}

// The last pin that a place knows of each keyspace. A backup may be from before a pin, and the pin
// may have kept the keyspace out of this place since. Its parent and its cluster still name it.
class Pins {
public:
    // Reads the last manifest of each folder, and those that reach the moment.
    static Result<Pins> in(const Archive& archive, std::optional<Hlc> moment);

    void note(const Manifest& manifest);
    // Returns the setting `allow`, if a manifest that is later than `until` has a pin.
    [[nodiscard]] std::optional<std::string> after(const std::string& identity, Hlc until) const;

private:
    std::map<std::string, std::pair<Hlc, std::string>> by_identity_;
};

// The backups of all keyspaces in a place. It reads a manifest only when it must.
class Catalog {
public:
    static Result<Catalog> open(const Archive& archive);  // The archive must outlive it.

    // Chooses the backup that has the moment, or without one the newest. With an identity it
    // considers the backups of that keyspace under any name, and otherwise those under `name`.
    //
    // A copy that was made without a journal also stands for the time until the next backup. So the
    // plan's moment may be earlier than the one that was asked for.
    Result<Plan> choose(const std::string& name, const std::optional<std::string>& identity,
                        std::optional<Hlc> moment);

    // Returns the keyspaces that the manifest of a cluster refers to.
    [[nodiscard]] Result<std::vector<Reference>> keyspaces_of(const Manifest& cluster) const;

    // Tells the operator of keyspaces that have a backup newer than the cluster's, but are not
    // among the identities in `taken`, and so are not restored.
    void tell_of_later(const Manifest& cluster, const std::set<std::string>& taken,
                       const Reporter& reporter) const;

private:
    struct Entry {
        std::string name;  // Of the manifest.
        std::string keyspace;
        std::optional<std::string> identity = {};  // Once it is read. Empty: it cannot be read.
    };

    // Returns nullopt if the backup is of another keyspace.
    Result<std::optional<Manifest>> read_if_of(Entry& entry, const std::string& name,
                                               const std::optional<std::string>& identity) const;

    std::map<std::string, Folder> folders_;
    std::vector<Entry> entries_;  // The oldest base first.
};

}  // namespace distkv::backup
