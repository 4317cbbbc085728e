// Decodes untrusted input field by field. An error names the field.
#pragma once

#include <concepts>
#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "base/codec.h"
#include "model/origin.h"

namespace distkv::model {

class Fields {
public:
    explicit Fields(base::Decoder& in) : in_(in) {}

    base::Result<std::uint64_t> varint(std::string_view what) { return said(what, in_.varint()); }
    base::Result<std::int64_t> signed_varint(std::string_view what) {
        return said(what, in_.signed_varint());
    }
    base::Result<time::Hlc> stamp(std::string_view what) {
        return said(what, time::Hlc::decode(in_));
    }
    base::Result<Dot> dot(std::string_view what) { return said(what, Dot::decode(in_)); }
    base::Result<base::Bytes> bytes(std::string_view what, std::size_t bytes_max) {
        return base::Bytes(TRY(said(what, in_.bytes(bytes_max))));
    }
    // Reads a count of the items that follow.
    base::Result<std::uint64_t> count(std::string_view what, std::uint64_t count_max) {
        const std::uint64_t count = TRY(varint(what));
        if (count > count_max) {
            return bad(what, count, count_max);
        }
        return count;
    }
    base::Result<bool> flag(std::string_view what) { return TRY(byte(what, 1)) == 1; }
    // Reads an enum whose values go from 0 up to `last`.
    template <class Choice>
        requires std::is_enum_v<Choice>
    base::Result<Choice> choice(std::string_view what, Choice last) {
        return static_cast<Choice>(TRY(byte(what, static_cast<std::uint8_t>(last))));
    }
    base::Result<std::uint8_t> byte(std::string_view what, std::uint8_t last) {
        const std::uint8_t found = TRY(said(what, in_.fixed<std::uint8_t>()));
        if (found > last) {
            return bad(what, found, last);
        }
        return found;
    }

private:
    static std::unexpected<base::Error> bad(std::string_view what, std::uint64_t found,
                                            std::uint64_t last) {
        return base::fail(base::Errc::kCorrupt, std::string(what) + ": " + std::to_string(found) +
                                                    " is above " + std::to_string(last));
    }
    template <class T>
    static base::Result<T> said(std::string_view what, base::Result<T> found) {
        if (!found) {
            found.error().detail.insert(0, std::string(what) + ": ");
        }
        return found;
    }

    base::Decoder& in_;
};

// Prefixes an error with the part that caused it: "operation 3: ...".
inline std::unexpected<base::Error> error_in(std::string_view what, std::uint64_t number,
                                             base::Error error) {
    error.detail.insert(0, std::string(what) + " " + std::to_string(number) + ": ");
    return std::unexpected(std::move(error));
}

}  // namespace distkv::model
