#include "storage/part.h"

#include "storage/version_key.h"

namespace distkv::storage {

namespace {

bool has_element_at(ByteView row, std::size_t tag) {
    return tag < row.size() && crdt::has_element(static_cast<crdt::Tag>(row[tag]));
}

}  // namespace

ByteView part_of(ByteView row) {
    return part_of(row, key_extent(row).value_or(0));
}

ByteView part_of(ByteView row, std::size_t key) {
    if (key == 0 || !has_element_at(row, key)) {
        return row.substr(0, key);
    }
    // Within an element, ff follows each zero. An element with one zero tends to have many.
    for (std::size_t at = std::min(row.find('\0', key + 1), row.size()); at + 1 < row.size();
         ++at) {
        if ((row[at] | row[at + 1]) == 0) {
            return row.substr(0, at + 2);
        }
    }
    return {};
}

bool is_of_one_part(ByteView from, ByteView until) {
    const ByteView part = part_of(from);
    if (part.empty()) {
        return false;
    }
    if (key_extent(part) != part.size()) {
        return ends_with_prefix(part, until);
    }
    // The elements of a key have the same prefix as its core, and sort after it.
    constexpr char kBehindCore = static_cast<char>(crdt::Tag::kRegister) + 1;
    return until.starts_with(part) && until.substr(part.size()) <= ByteView(&kBehindCore, 1);
}

bool ends_with_prefix(ByteView prefix, ByteView until) {
    return until.starts_with(prefix) || (until.size() == prefix.size() && until.back() == '\1' &&
                                         until.starts_with(prefix.substr(0, prefix.size() - 1)));
}

}  // namespace distkv::storage
