// The values that a stream stores. Each is a version byte, then its fields.
#pragma once

#include <bit>

#include "base/fields.h"
#include "commands/streams/stream.h"

namespace distkv::commands {

// Big-endian, so that ids sort as their bytes do.
void fields(auto& f, base::Like<EntryId> auto& id) {
    for (auto* const number : {&id.ms, &id.sequence}) {
        std::uint64_t word = std::byteswap(*number);
        f.fixed(word);
        f.derive(*number, std::byteswap(word));
    }
}

auto versioned(auto each) {
    return [each](auto& f, auto& value) {
        f.version(1);
        each(f, value);
    };
}

template <class Each = base::ByType>
base::Bytes to_stream_value(const auto& value, Each each = {}) {
    return base::to_bytes(value, versioned(each));
}

template <class T, class Each = base::ByType>
base::Result<T> from_stream_value(base::ByteView stored, Each each = {}) {
    base::Result<T> value = base::from_bytes<T>(stored, {}, versioned(each));
    return value ? std::move(value) : damaged_stream();
}

}  // namespace distkv::commands
