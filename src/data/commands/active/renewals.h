// Undoes an expiry that a region has applied because it had not heard of a renewal.
//
// Say a hash expires at noon. While the regions are cut off from each other, us-east renews it in
// time. After noon, a client in eu-west sets a field. That region must answer, so it deletes the
// expired hash and begins a new one. When the cut ends, the deletion hides the fields in us-east
// too. A deletion cannot be taken back: indexes, amounts and collecting all rely on that.
//
// So a region that has the renewal when such a deletion arrives does three things:
//   1. The merge logs all that the deletion hides, by the rule `expired`. It leaves a *note* on the
//      key, a derived cell which keeps the hidden cells from being collected.
//   2. The region waits until it has all that its peers had written by then. A client may have
//      deleted the key, or written an element, and that must stand.
//   3. Its collector writes the hidden elements again, as new writes with the renewed deadline. It
//      sends the rows of the log along, and then drops the note.
//
// Counts and strings are only logged. Two regions may restore the same key, which would add a count
// twice, and a string has been replaced by the write that found it expired.
#pragma once

#include "commands/workspace.h"

namespace distkv::commands {

// Step 1. Call it before another region's header cell is merged. It returns false if the collection
// is too large to be logged in one entry; the next call goes on.
Result<bool> note_renewal(Workspace& keys, OpenKey& key, const crdt::Cell& header);

// Step 3, for the element that `what` names, or else for the rest of the key. The time of the
// workspace must be one that all peers have closed. It fails with kRetry until step 2 is over.
Result<void> restore_renewed(Workspace& keys, OpenKey& key, const model::Reap& what);

}  // namespace distkv::commands
