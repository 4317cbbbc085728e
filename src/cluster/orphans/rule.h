// What a rule makes of the orphans of one key. Pure. docs/operate/orphans.md has the table.
#pragma once

#include "directory/policy.h"
#include "orphans/orphan.h"

namespace distkv::orphans {

// The key as its home has it now.
struct Present {
    model::MaybeBytes value;
    model::Version version;
    // If a repair has written this version: the stamp of the orphan that it restored.
    std::optional<Hlc> restored = {};
    bool is_as_at_old_home = false;  // Only repairs of earlier orphans have changed it.
    bool has_other_type = false;     // It exists, and is neither a string nor a counter.
    // An open orphan of the key is part of a transaction. The later ones may rest on it.
    bool has_lost_transaction = false;
};

// Knows which versions of keys repairs have written. Many orphans of a key take several repairs,
// and a rule must not mistake an earlier one for a write of the new home.
class Repaired {
public:
    // Takes orphans in any state, oldest first.
    void add(const Orphan& orphan);
    // Sets `restored` and `is_as_at_old_home`, for a key whose oldest open orphan is `first`.
    void explain(const Orphan& first, Present& present) const;

private:
    struct Written {
        Hlc source;  // The stamp of the last orphan whose value it has written.
        bool is_as_at_old_home = false;
        // Only for increments: the count at the old home. Their repair does not watch the key.
        model::MaybeBytes count = {};
    };
    std::map<std::pair<Bytes, Hlc>, Written> versions_;
};

// Sets state, note and repair (without its id) of open orphans, which come oldest first. All that
// become kResolving share one repair. `insists`: an operator has chosen the rule for this very
// orphan, so it is applied even if the write was not acknowledged or may have been retried,
// or is part of a transaction. Under kSaga they get no repair; the caller begins their sagas.
void decide(directory::OrphanRule rule, bool insists, const Present& present,
            std::vector<Orphan*> orphans);

}  // namespace distkv::orphans
