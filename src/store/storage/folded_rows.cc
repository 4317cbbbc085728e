#include "storage/folded_rows.h"

#include <xxhash.h>

#include <boost/sort/pdqsort/pdqsort.hpp>

#include "storage/part.h"
#include "storage/version_key.h"

namespace distkv::storage {

FoldedRows::FoldedRows(model::SpaceId space, std::span<const EncodedChange> changes, Bytes bytes,
                       Unfold unfold)
    : bytes_(std::move(bytes)), unfold_(std::move(unfold)) {
    keys_.reserve(changes.size());
    Bytes last;
    for (const EncodedChange& change : changes) {
        const Bytes prefix = key_prefix({space, change.slot, Bytes(change.key)});
        span_.from = keys_.empty() ? prefix : std::min(span_.from, prefix);
        last = std::max(last, prefix);
        keys_.push_back(XXH3_64bits(prefix.data(), prefix.size()));
    }
    span_.until = behind(std::move(last));
    boost::sort::pdqsort_branchless(keys_.begin(), keys_.end());
}

bool FoldedRows::touches(ByteView from, ByteView until) const {
    const ByteView key = from.substr(0, key_extent(from).value_or(0));
    if (!key.empty() && ends_with_prefix(key, until)) {
        return !MUTANT(engine_reads_past_folded_rows) &&
               std::ranges::binary_search(keys_, XXH3_64bits(key.data(), key.size()));
    }
    return from < span_.until && (until.empty() || span_.from < until);
}

}  // namespace distkv::storage
