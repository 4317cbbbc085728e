// Creates the keyspace that a restore fills. The cluster may be smaller or older than the one that
// was backed up. The keys matter more than their placement, so it then does without some settings.
#pragma once

#include "admin/calls.h"
#include "backup/archive.h"

namespace distkv::backup {

struct LeftOut {
    std::string word;  // Such as "regions=us-east,tokyo".
    std::string why;   // The cluster's refusal.
};

class Creation {
public:
    Creation(admin::Calls& calls, std::string name, std::string mode)
        : calls_(calls), name_(std::move(name)), mode_(std::move(mode)) {}

    // Fails with kInvalid if the cluster refuses these settings.
    Task<Result<void>> create_with(admin::Settings settings) const;

    // Creates the keyspace with fewer settings, after `wanted` has met `refusal`. It tries each
    // combination of the settings that can be given up, the least important first, so that none is
    // given up without need. Returns those that it has left out.
    Task<Result<std::vector<LeftOut>>> create_with_less(admin::Settings wanted,
                                                        Error refusal) const;

private:
    admin::Calls& calls_;
    const std::string name_;
    const std::string mode_;  // That of the backup.
};

// Refuses to create a child whose parent is not restored with it. A backup knows the parent only by
// name. After a rename that name may belong to a keyspace of other users, who could then read the
// child's keys.
Task<Result<void>> check_lone_child(admin::Calls& calls, std::string name,
                                    admin::Settings settings);

// Returns the setting `allow` that the keyspace with that identity has now. It is nullopt if this
// cluster lacks that keyspace, or the user may not list the keyspaces.
Task<Result<std::optional<std::string>>> present_pin(admin::Calls& calls, std::string identity);

// Refuses to restore into an existing keyspace that allows regions outside the pin of the backup.
Task<Result<void>> check_pin_holds(admin::Calls& calls, std::string name, admin::Settings present,
                                   admin::Settings saved);

// Creates a view from its definition. If the cluster refuses it, that is only noted, so that the
// restore of the keys does not fail for it.
Task<Result<void>> add_view(admin::Calls& calls, std::string definition, const Reporter& reporter);

// Turns kNotFound into kInvalid. The cluster answers "not found" to a setting that names an unknown
// region, and a restore treats that like any other refused setting.
std::unexpected<Error> as_refusal(Error error);

// Adds the users, libraries and settings of a backup that this cluster lacks.
Task<Result<void>> add_shared(admin::Calls& calls, Bytes shared, const Reporter& reporter);

}  // namespace distkv::backup
