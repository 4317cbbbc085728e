// The order of a hash's fields. A sort key is four bytes and the field.
//
// In a small hash (collection.h) the four bytes count up, so fields come in the order of their
// creation, as in Redis. Only the index has these numbers: to remove a field takes a walk over it.
//
// A hash that outgrows the bounds is sorted anew, once, by the hash of each field. From then on a
// field's sort key follows from its name, and a number can be the cursor of a scan. No number
// equals the hash of its field, so any sort key tells which of the two orders a hash has.
//
// Active regions create fields in different orders, so there a new hash is sorted by hash at once.
#pragma once

#include "commands/collections/index.h"

namespace distkv::commands {

class FieldOrder {
public:
    struct Size {
        std::uint64_t fields = 0;
        bool is_small = true;
    };

    FieldOrder(Index& index, bool numbers_new) : index_(index), numbers_new_(numbers_new) {}

    // Makes the index follow a write to that field. The sizes tell whether it came or went.
    Result<void> change(ByteView field, Size before, Size after);
    // Sorts so many fields by hash, unless they are.
    Result<void> drop_numbers(std::uint64_t fields);

private:
    Result<std::optional<std::uint32_t>> last_number(Size size);
    Result<void> erase_numbered(ByteView field, Size size);
    Result<void> sort_by_hash(Size size);

    Index& index_;
    bool numbers_new_;  // The fields of a new hash get numbers.
};

}  // namespace distkv::commands
