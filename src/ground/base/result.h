// The one way an operation fails because of the world: a peer gone, a disk full, a bad request.
// (Our own mistakes stop the process, see check.h.)
#pragma once

#include <algorithm>
#include <concepts>
#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include <fmt/core.h>

namespace distkv::base {

// Messages are written with fmt::format. This header lets it print each of our types that has a
// to_string: fmt::format("node {} does not lead partition {}", node, group).

template <class T>
concept HasText = (std::is_class_v<T> || std::is_enum_v<T>) && requires(const T& value) {
    { to_string(value) } -> std::same_as<std::string>;
};

// A code exists only when some caller does something different because of it.
// Everything else is detail text, which no caller searches. The numbers are on disk and wire.
enum class Errc : std::uint8_t {
    kInvalid,      // The request is wrong; repeating it will not help.
    kNotFound,     // There is no such thing.
    kRedirect,     // Another replica owns this; the detail names it.
    kRetry,        // Nothing happened; safe to repeat, later.
    kUnknown,      // It may or may not have happened; repeat only if idempotent.
    kCorrupt,      // Bytes on disk or wire fail their checksum.
    kFull,         // No room; reads go on, writes have to wait for space.
    kOrphaned,     // A failover lost this write and listed it as an orphan; it will not run again.
    kSessionLost,  // Nothing happened; a failover may have lost what the session wrote or read.
};

std::string_view name_of(Errc code);

struct Error {
    Errc code;
    std::string detail;

    bool operator==(const Error&) const = default;
};

// "invalid: slot 16384 is above 16383"
std::string to_string(const Error& error);

// std::expected is not [[nodiscard]], and an alias cannot add it; a subclass can.
template <class T>
struct [[nodiscard]] Result : std::expected<T, Error> {
    using std::expected<T, Error>::expected;
};

inline std::unexpected<Error> fail(Errc code, std::string detail) {
    return std::unexpected(Error{code, std::move(detail)});
}

// fail(Errc::kInvalid, "slot {} is above {}", slot, kSlots - 1)
template <class First, class... Rest>
std::unexpected<Error> fail(Errc code, fmt::format_string<First, Rest...> text, First&& first,
                            Rest&&... rest) {
    return fail(code, fmt::vformat(text, fmt::make_format_args(first, rest...)));
}

}  // namespace distkv::base

template <distkv::base::HasText T>
struct fmt::formatter<T> {
    constexpr auto parse(format_parse_context& context) { return context.begin(); }
    auto format(const T& value, format_context& context) const {
        const std::string text = to_string(value);
        return std::copy(text.begin(), text.end(), context.out());
    }
};

#define DISTKV_JOIN_INNER(a, b) a##b
#define DISTKV_JOIN(a, b) DISTKV_JOIN_INNER(a, b)

#define DISTKV_TRY(unwrapped, expr)                               \
    __extension__({                                               \
        auto&& unwrapped = (expr);                                \
        if (!unwrapped) [[unlikely]] {                            \
            return std::unexpected(std::move(unwrapped).error()); \
        }                                                         \
        *std::move(unwrapped);                                    \
    })

// Unwraps a Result, or returns its error to our caller. A coroutine uses CO_TRY (world/task.h).
// The counter keeps the name of a nested TRY from shadowing the outer one.
#define TRY(expr) DISTKV_TRY(DISTKV_JOIN(try_result_, __COUNTER__), expr)
