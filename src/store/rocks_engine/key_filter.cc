#include "rocks_engine/key_filter.h"

#include "storage/part.h"

namespace distkv::rocks_engine {

bool PartOfRow::InDomain(const rocksdb::Slice& row) const {
    return !storage::part_of({row.data(), row.size()}).empty();
}

rocksdb::Slice PartOfRow::Transform(const rocksdb::Slice& row) const {
    const ByteView part = storage::part_of({row.data(), row.size()});
    return {row.data(), part.empty() ? row.size() : part.size()};
}

bool may_be_filtered(ByteView from, ByteView until) {
    return storage::is_of_one_part(from, until) ||
           (MUTANT(engine_filters_too_much) && !storage::part_of(from).empty());
}

}  // namespace distkv::rocks_engine
