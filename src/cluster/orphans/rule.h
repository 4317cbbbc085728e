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

// ---- Lost requests
//
// What one lost request wrote stays together, because it may have been an MSET or a MULTI. Its
// orphans enter the list in one write, and one repair writes all their keys again. Otherwise a
// client could read half of it, and for good if a rule could decide only one of the keys.
//
// The commands of a pipeline also travel to a partition as one request. The log marks those, and
// they are resolved one by one, unless one of them is a script or may write a second key.

// Returns pointers to the orphans of a range, which may be of a derived type.
std::vector<Orphan*> pointers_to(auto&& orphans) {
    std::vector<Orphan*> all;
    for (Orphan& one : orphans) {
        all.push_back(&one);
    }
    return all;
}

// Joins keys into sets. The least key of a set stands for it.
class KeySets {
public:
    void join(const Bytes& one, const Bytes& other);
    Bytes least_with(const Bytes& key);

private:
    std::map<Bytes, Bytes> lesser_;
};

// Whether one request to one partition made both, and it was no pipeline. The parts of a
// transaction do not count either, since no rule applies to them.
bool are_of_one_request(const Orphan& one, const Orphan& other);

// Returns how many of the orphans, which come oldest first, one write of the list and one repair
// may take. That is at least one. It divides a request only if that is too large by itself.
std::size_t count_of_step(std::span<Orphan* const> orphans);

// Call it when a rule has decided each key of a step. It opens the whole step again if the rule
// would apply only a part of a request, or if an orphan of this step or an earlier one is open.
void keep_together(std::span<Orphan* const> earlier, std::span<Orphan* const> step);

// Undoes what a rule has decided, except to discard what was never acknowledged.
void reopen(std::span<Orphan* const> orphans, const std::string& why);

}  // namespace distkv::orphans
