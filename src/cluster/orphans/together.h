// What one lost request wrote stays together, because it may have been an MSET or a MULTI. Its
// orphans enter the list in one write, and one repair writes all their keys again. Otherwise a
// client could read half of it, and for good if a rule could decide only one of the keys.
//
// The log does not tell such a request from a pipeline, whose writes to one partition also travel
// as one request. So those stay together too.
#pragma once

#include <span>
#include <string>
#include <vector>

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

// Whether one request to one partition made both. No rule applies to the parts of a transaction.
bool are_of_one_request(const Orphan& one, const Orphan& other);

// Returns how many of the orphans, which come oldest first, one write of the list and one repair
// may take. That is at least one. It divides a request only if that is too large by itself.
std::size_t count_of_step(std::span<Orphan* const> orphans);

// If any of the orphans is open, opens those again that a rule has chosen for a repair.
void open_all_or_none(std::span<Orphan* const> orphans);

// Withdraws the repairs that a rule has chosen for these orphans.
void withdraw_repairs(std::span<Orphan* const> orphans, const std::string& why);

}  // namespace distkv::orphans
