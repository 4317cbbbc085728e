// JSON for machines: a value type, a one-line serialiser and a parser. Members keep the order in
// which they were added.
#pragma once

#include "base/prelude.h"

namespace distkv::wire {

class Json {
public:
    using Array = std::vector<Json>;
    using Object = std::vector<std::pair<std::string, Json>>;

    Json() = default;  // null
    // NOLINTBEGIN(google-explicit-constructor): members are written as plain values.
    Json(bool yes) : value_(yes) {}
    Json(std::int64_t number) : value_(number) {}
    Json(std::uint64_t number) : value_(number) {}
    Json(double number) : value_(number) {}
    Json(std::string text) : value_(std::move(text)) {}
    Json(std::string_view text) : value_(std::string(text)) {}
    Json(const char* text) : value_(std::string(text)) {}
    Json(Array items) : value_(std::move(items)) {}
    Json(Object members) : value_(std::move(members)) {}
    // NOLINTEND(google-explicit-constructor)

    [[nodiscard]] std::string line() const;

    // Each is empty unless the value has that type. number() needs a whole, non-negative one.
    [[nodiscard]] const std::string* text() const { return std::get_if<std::string>(&value_); }
    [[nodiscard]] std::optional<std::uint64_t> number() const;
    [[nodiscard]] std::optional<bool> yes() const;
    [[nodiscard]] const Array* items() const { return std::get_if<Array>(&value_); }
    [[nodiscard]] const Object* members() const { return std::get_if<Object>(&value_); }
    // Returns the last member of that name, or null if there is none or this is no object.
    [[nodiscard]] const Json* find(std::string_view name) const;

private:
    void append_to(std::string& text) const;

    std::variant<std::monostate, bool, std::int64_t, std::uint64_t, double, std::string, Array,
                 Object>
        value_;
};

// Fails with kInvalid, saying where the text stops being JSON. Very deep nesting is refused too.
Result<Json> parse_json(std::string_view text);

// Encodes any bytes as a JSON string. This is the only place that escapes.

// Appends `text` in double quotes. Invalid UTF-8 becomes U+FFFD, one for each longest piece that
// could have started a character, as in browsers. Keys and values that may hold any bytes are
// better sent as base64.
void append_json_string(Bytes& out, ByteView text);

// Whether all of it is UTF-8, and so comes back from a JSON string as it was.
bool is_text(ByteView text);

}  // namespace distkv::wire
