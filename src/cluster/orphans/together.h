// What one lost request wrote stays together, because it may have been an MSET or a MULTI. Its
// orphans enter the list in one write, and one repair writes all their keys again. Otherwise a
// client could read half of it, and for good if a rule could decide only one of the keys.
//
// The commands of a pipeline also travel to a partition as one request. The log marks those, and
// they are resolved one by one, unless one of them is a script or may write a second key.
#pragma once

#include "orphans/orphan.h"

namespace distkv::orphans {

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
