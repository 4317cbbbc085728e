// Writes replies with many items. A few words can ask for one large value a million times, so the
// length of a reply is checked while it grows.
#pragma once

#include <concepts>
#include <iterator>

#include "model/op.h"
#include "wire/resp/resp_writer.h"

namespace distkv::commands {

// These return kInvalid when the reply has become too long.
Result<void> say_bulk(wire::RespWriter& out, ByteView bytes);
Result<void> say_bulk_or_null(wire::RespWriter& out, const model::MaybeBytes& bytes);
Result<void> say_bulks(wire::RespWriter& out, std::span<const Bytes> items);

// For a node that has sent a model::Call itself: what the command has written, or its error. The
// second takes the frame off a bulk string. Both point into the reply.
Result<ByteView> bytes_in(const model::OpReply& reply);
Result<ByteView> bulk_in(const model::OpReply& reply);

// Writes replies whose shape is known. The type of a value says how it is written:
//
//     a whole number, a bool    integer              an optional    its value, or null
//     a text                    bulk string          another range  array of its items

template <class T>
void say_value(wire::RespWriter& out, const T& value) {
    if constexpr (std::integral<T>) {
        out.integer(static_cast<std::int64_t>(value));
    } else if constexpr (std::convertible_to<const T&, ByteView>) {
        out.bulk(value);
    } else if constexpr (requires { value.has_value(); }) {
        value ? say_value(out, *value) : out.null();
    } else {
        out.array(std::size(value));
        for (const auto& item : value) {
            say_value(out, item);
        }
    }
}

// For the items of an array or map whose head the caller has written.
void say_values(wire::RespWriter& out, const auto&... values) {
    (say_value(out, values), ...);
}

void say_array(wire::RespWriter& out, const auto&... items) {
    out.array(sizeof...(items));
    say_values(out, items...);
}

void say_map(wire::RespWriter& out, const auto&... names_and_values) {
    static_assert(sizeof...(names_and_values) % 2 == 0);
    out.map(sizeof...(names_and_values) / 2);
    say_values(out, names_and_values...);
}

}  // namespace distkv::commands
