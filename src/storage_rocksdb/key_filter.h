// Filters that know the parts of keys (storage/part.h), not only rows. A lookup of a new key or
// element ends at the filters, and searches no memtable and no file.
#pragma once

#include <rocksdb/slice_transform.h>

#include "base/bytes.h"

namespace distkv::storage_rocksdb {

// Rows of no part are in no such filter.
class PartOfRow : public rocksdb::SliceTransform {
public:
    // Files remember it: what stands here must never mean something else. Files that remember
    // another name are searched without their filters.
    [[nodiscard]] const char* Name() const override { return "distkv.PartOfRow"; }
    [[nodiscard]] bool InDomain(const rocksdb::Slice& row) const override;
    [[nodiscard]] rocksdb::Slice Transform(const rocksdb::Slice& row) const override;
};

// Whether a walk from `from` to before `until` may ask the filters.
bool may_be_filtered(base::ByteView from, base::ByteView until);

}  // namespace distkv::storage_rocksdb
