// Reads the journal of this very replica, for the audit. A feed would ask another replica where
// this one lacks changes. Here that is part of the answer.
#pragma once

#include "partition/partitions.h"

namespace distkv::partition {

struct OwnPage : model::JournalPage {
    bool is_gap = false;  // The changes up to `until` are trimmed, missing or unreadable.
};

Task<Result<OwnPage>> read_own_journal(Partitions& partitions, GroupId id,
                                       model::JournalQuery query);

}  // namespace distkv::partition
