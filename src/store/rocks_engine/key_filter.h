// Filters that know the parts of keys (storage/part.h), not only rows. A lookup of a new key or
// element ends at the filters, and searches no memtable and no file.
#pragma once

#include <rocksdb/slice_transform.h>

#include "base/prelude.h"

namespace distkv::rocks_engine {

// Rows that belong to no part are in no such filter.
class PartOfRow : public rocksdb::SliceTransform {
public:
    // Files store this name, so its meaning must never change. Files with another name are searched
    // without their filters.
    [[nodiscard]] const char* Name() const override { return "distkv.PartOfRow"; }
    [[nodiscard]] bool InDomain(const rocksdb::Slice& row) const override;
    [[nodiscard]] rocksdb::Slice Transform(const rocksdb::Slice& row) const override;
};

// Whether an iterator over [from, until) may use the filters.
bool may_be_filtered(ByteView from, ByteView until);

}  // namespace distkv::rocks_engine
