// Parses the words of a command: numbers, options, patterns. As strict as Redis.
#pragma once

#include "base/glob.h"

namespace distkv::commands {

// The version of Redis whose commands are served. Clients decide by it what they may send.
inline constexpr ByteView kRedisVersion = "7.2.0";
// Begins the line of keys in a script's INFO, where Redis has "db3:".
inline constexpr ByteView kSelectedDatabase = "selected:";

inline constexpr ByteView kSyntaxError = "ERR syntax error";
inline constexpr ByteView kNotAnInteger = "ERR value is not an integer or out of range";

// The error for a client's mistake. The text begins with a code in capitals, as in Redis.
inline std::unexpected<Error> refuse(ByteView text) {
    return fail(Errc::kInvalid, std::string(text));
}
// refuse("ERR no group {} in {}", group, key)
template <class First, class... Rest>
std::unexpected<Error> refuse(fmt::format_string<First, Rest...> text, First&& first,
                              Rest&&... rest) {
    return fail(Errc::kInvalid, fmt::vformat(text, fmt::make_format_args(first, rest...)));
}

// Compares, ignoring case. `word` is as the client wrote it; `name` must be in capitals.
bool says(ByteView word, ByteView name);
// Whether one of the words says that name.
bool has_word(std::span<const ByteView> words, ByteView name);
// `names` has blanks between them. Case counts.
bool is_among(ByteView name, ByteView names);
std::string lower_case(ByteView word);
std::string upper_case(ByteView word);

// Returns the member of the enum that the word names. `names` are in the order of the enum.
template <class Enum>
Result<Enum> choice_in(ByteView word, std::initializer_list<ByteView> names,
                       ByteView error = kSyntaxError) {
    const auto found = std::ranges::find_if(names, std::bind_front(says, word));
    const auto place = static_cast<Enum>(found - names.begin());
    return found == names.end() ? refuse(error) : Result<Enum>(place);
}

// Accepts only the canonical form: no plus, no blanks, no leading zeros.
Result<std::int64_t> integer_in(ByteView word);

// Quotes a client's word for an error message, cut short if it is long.
// It must not be called `quoted`: for a std::string, newer standard libraries would find their own.
std::string in_quotes(ByteView word);

using base::matches;

// Numbers as INCRBYFLOAT reads and writes them.
//
// They are long doubles, as in Redis: clients compare replies digit by digit, and decimal
// arithmetic would differ where Redis is inexact. The result may differ between machines: only the
// leader adds, and it replicates the text of the sum. Nothing depends on a locale.

// Parses what strtold does, without surrounding blanks: "1", "+.5e3", "0x1p-2", "inf". Returns
// nullopt if the text is no number, or is out of range. (Redis takes numbers between 1e-4950 and
// 3e-4932, which it then prints as 0.)
std::optional<long double> parse_real(ByteView text);

// Prints at most 17 decimals, with no exponent and no trailing zeros. The number must be finite.
Bytes print_real(long double number);

}  // namespace distkv::commands
