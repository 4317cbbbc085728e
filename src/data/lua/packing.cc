// The libraries that pack values into binary strings, and unpack them: cmsgpack and struct.

#include <climits>

#include "lua/state.h"

namespace distkv::lua {

// Integers of any width and byte order, for cmsgpack and struct. Private to the module.

namespace {

// Bytes beyond the eighth are written as zero, and ignored when they are read.
struct Width {
    std::size_t bytes = 0;
    std::endian order = std::endian::big;

    void append(std::uint64_t value, Bytes& out) const {
        for (std::size_t i = 0; i < bytes; ++i) {
            out += static_cast<char>(shift(i) < 64 ? value >> shift(i) : 0);
        }
    }
    [[nodiscard]] std::uint64_t read(ByteView in) const {
        std::uint64_t value = 0;
        for (std::size_t i = 0; i < bytes; ++i) {
            const std::uint64_t byte = static_cast<unsigned char>(in[i]);
            value |= shift(i) < 64 ? byte << shift(i) : 0;
        }
        return value;
    }
    [[nodiscard]] std::int64_t read_signed(ByteView in) const {
        const std::size_t unused = bytes > 0 && bytes < 8 ? 64 - (8 * bytes) : 0;
        return static_cast<std::int64_t>(read(in) << unused) >> unused;
    }

    // The width must be 4 or 8 bytes.
    void append_real(double value, Bytes& out) const {
        append(bytes == 4 ? std::bit_cast<std::uint32_t>(static_cast<float>(value))
                          : std::bit_cast<std::uint64_t>(value),
               out);
    }
    [[nodiscard]] double read_real(ByteView in) const {
        const std::uint64_t bits = read(in);
        return bytes == 4
                   ? static_cast<double>(std::bit_cast<float>(static_cast<std::uint32_t>(bits)))
                   : std::bit_cast<double>(bits);
    }

    [[nodiscard]] std::size_t shift(std::size_t place) const {
        return 8 * (order == std::endian::little ? place : bytes - 1 - place);
    }
};

// cmsgpack: MessagePack without the types bin and ext, which Redis does not read either.

constexpr std::uint64_t kWorkOfItem = 6;

// First bytes. The wider forms of a type follow the one that is named here.
enum Marker : std::uint8_t {
    kShortMap = 0x80,
    kShortArray = 0x90,
    kShortText = 0xa0,
    kNil = 0xc0,
    kFalse = 0xc2,
    kTrue = 0xc3,
    kFloat = 0xca,
    kDouble = 0xcb,
    kUnsigned8 = 0xcc,
    kSigned8 = 0xd0,
    kText8 = 0xd9,
    kArray16 = 0xdc,
    kMap16 = 0xde,
    kShortNegative = 0xe0,
};

// ---- Packing

// Chooses the narrowest form that has so many bits. `first` is the marker of that with `bytes`.
void append_marked(Bytes& out, int first, std::size_t bytes, int bits, std::uint64_t value) {
    for (; std::cmp_greater(bits, 8 * bytes); bytes *= 2) {
        ++first;
    }
    out += static_cast<char>(first);
    Width{bytes}.append(value, out);
}

void append_number(Bytes& out, double number) {
    const std::int64_t integer = whole(number);
    const auto bits = static_cast<std::uint64_t>(integer);
    if (static_cast<double>(integer) != number) {
        const bool is_float = static_cast<double>(static_cast<float>(number)) == number;
        out += static_cast<char>(is_float ? kFloat : kDouble);
        Width{is_float ? 4U : 8U}.append_real(number, out);
    } else if (integer >= -32 && integer < 128) {
        out += static_cast<char>(integer);
    } else if (integer > 0) {
        append_marked(out, kUnsigned8, 1, 64 - std::countl_zero(bits), bits);
    } else {
        append_marked(out, kSigned8, 1, 65 - std::countl_one(bits), bits);
    }
}

void append_size(Bytes& out, Marker short_form, Marker long_form, std::uint64_t size) {
    const bool is_text = short_form == kShortText;
    if (size < (is_text ? 32 : 16)) {
        out += static_cast<char>(short_form + size);
    } else {
        append_marked(out, long_form, is_text ? 1 : 2, 64 - std::countl_zero(size), size);
    }
}

void append_value(lua_State* lua, Run& run, int depth);

// A table whose keys are 1 to n is an array.
void append_table(lua_State* lua, Run& run, int depth) {
    luaL_checkstack(lua, 3, "nested too deeply");
    int count = 0;
    std::int64_t last = 0;
    for (lua_pushnil(lua); lua_next(lua, -2) != 0; lua_pop(lua, 1)) {
        const double key = lua_type(lua, -2) == LUA_TNUMBER ? lua_tonumber(lua, -2) : 0;
        const bool is_index = key >= 1 && static_cast<double>(whole(key)) == key;
        last = std::max(last, is_index ? whole(key) : INT64_MAX);
        ++count;
    }
    if (last == count) {
        append_size(run.scratch, kShortArray, kArray16, count);
        for (int i = 1; i <= count; ++i) {
            lua_rawgeti(lua, -1, i);
            append_value(lua, run, depth + 1);
        }
        return;
    }
    append_size(run.scratch, kShortMap, kMap16, count);
    for (lua_pushnil(lua); lua_next(lua, -2) != 0;) {
        lua_pushvalue(lua, -2);
        append_value(lua, run, depth + 1);
        append_value(lua, run, depth + 1);
    }
}

// Pops the value. As in Redis, functions and tables below the sixteenth level become nil.
void append_value(lua_State* lua, Run& run, int depth) {
    constexpr int kLevels = 16;
    spend(lua, run, kWorkOfItem);
    const int type = lua_type(lua, -1);
    if (type == LUA_TSTRING) {
        const ByteView text = text_at(lua, -1);
        spend(lua, run, text.size() / 4);
        append_size(run.scratch, kShortText, kText8, text.size());
        run.scratch += text;
    } else if (type == LUA_TNUMBER) {
        append_number(run.scratch, lua_tonumber(lua, -1));
    } else if (type == LUA_TBOOLEAN) {
        run.scratch += static_cast<char>(lua_toboolean(lua, -1) != 0 ? kTrue : kFalse);
    } else if (type == LUA_TTABLE && depth < kLevels) {
        append_table(lua, run, depth);
    } else {
        run.scratch += static_cast<char>(kNil);
    }
    lua_pop(lua, 1);
}

int pack_values(lua_State* lua) {
    luaL_argcheck(lua, lua_gettop(lua) > 0, 0, "MessagePack pack needs input.");
    Run& run = state_of(lua).run;
    run.scratch.clear();
    for (int i = 1; i <= lua_gettop(lua); ++i) {
        lua_pushvalue(lua, i);
        append_value(lua, run, 0);
    }
    push(lua, run.scratch);
    return 1;
}

// ---- Unpacking

struct Unpacker {
    lua_State* lua;
    ByteView left;
    int depth = 0;

    ByteView take(std::size_t bytes) {
        if (bytes > left.size()) {
            luaL_error(lua, "Missing bytes in input.");
        }
        spend(lua, 1 + (bytes / 32));
        const ByteView taken = left.substr(0, bytes);
        left.remove_prefix(bytes);
        return taken;
    }
    std::uint64_t take_unsigned(std::size_t bytes) { return Width{bytes}.read(take(bytes)); }

    // The count is untrusted, so the table grows only as items come.
    void push_table(std::uint64_t count, bool is_map) {
        if (++depth > kDepthMax) {
            luaL_error(lua, "The input is nested too deeply.");
        }
        lua_newtable(lua);
        for (std::uint64_t i = 1; i <= count; ++i) {
            is_map ? push_value() : lua_pushnumber(lua, static_cast<double>(i));
            push_value();
            lua_rawset(lua, -3);
        }
        --depth;
    }

    void push_value() {
        spend(lua, kWorkOfItem);
        luaL_checkstack(lua, 2, "too many values at once; use unpack_one or unpack_limit");
        const auto marker = static_cast<unsigned char>(take(1)[0]);
        const auto is_of = [marker](int first, int forms) {
            return marker >= first && marker < first + forms;
        };
        if (marker < kShortMap || marker >= kShortNegative) {
            lua_pushinteger(lua, static_cast<std::int8_t>(marker));
        } else if (marker < kShortText) {
            push_table(marker % 16, marker < kShortArray);
        } else if (marker < kNil) {
            push(lua, take(marker % 32));
        } else if (marker == kNil) {
            lua_pushnil(lua);
        } else if (is_of(kFalse, 2)) {
            lua_pushboolean(lua, marker - kFalse);
        } else if (is_of(kFloat, 2)) {
            const Width width{4U << (marker - kFloat)};
            lua_pushnumber(lua, width.read_real(take(width.bytes)));
        } else if (is_of(kUnsigned8, 4)) {  // As in Redis, 2^63 and more comes out negative.
            lua_pushinteger(lua, static_cast<lua_Integer>(take_unsigned(1U << (marker % 4))));
        } else if (is_of(kSigned8, 4)) {
            const Width width{1U << (marker - kSigned8)};
            lua_pushinteger(lua, width.read_signed(take(width.bytes)));
        } else if (is_of(kText8, 3)) {
            push(lua, take(take_unsigned(1U << (marker - kText8))));
        } else if (is_of(kArray16, 4)) {
            push_table(take_unsigned(2U << (marker % 2)), marker >= kMap16);
        } else {
            luaL_error(lua, "Bad data format in input.");
        }
    }
};

// Returns all values if both numbers are 0. Otherwise it returns the next offset, or -1 at the end,
// and then the values.
int unpack_from(lua_State* lua, int offset, int limit) {
    const ByteView all = text_argument(lua, 1);
    const auto size = static_cast<int>(all.size());
    if (offset < 0 || limit < 0) {
        return luaL_error(lua, "Invalid request to unpack with offset of %d and limit of %d.",
                          offset, size);
    }
    if (offset > size) {
        return luaL_error(lua, "Start offset %d greater than input length %d.", offset, size);
    }
    const bool wants_all = offset == 0 && limit == 0;
    Unpacker unpacker{lua, all.substr(offset)};
    int count = 0;
    for (; !unpacker.left.empty() && (wants_all || count < limit); ++count) {
        unpacker.push_value();
    }
    if (wants_all) {
        return count;
    }
    lua_pushinteger(lua, unpacker.left.empty() ? -1 : unpacker.left.data() - all.data());
    lua_insert(lua, -count - 1);
    return count + 1;
}

int unpack_all(lua_State* lua) {
    return unpack_from(lua, 0, 0);
}

int unpack_one(lua_State* lua) {
    return unpack_from(lua, luaL_optint(lua, 2, 0), 1);
}

int unpack_limit(lua_State* lua) {
    const int limit = luaL_checkint(lua, 2);
    return unpack_from(lua, luaL_optint(lua, 3, 0), limit);
}

}  // namespace

int push_msgpack(lua_State* lua) {
    constexpr luaL_Reg kFunctions[] = {{"pack", pack_values},
                                       {"unpack", unpack_all},
                                       {"unpack_one", unpack_one},
                                       {"unpack_limit", unpack_limit},
                                       {}};
    lua_newtable(lua);
    luaL_register(lua, nullptr, kFunctions);
    return 1;
}

// struct: values to bytes and back, by a format.
//
//     > <   byte order          b h l i[n]     signed integers      f d    reals
//     ![n]  alignment           B H L T I[n]   unsigned integers    x      a zero byte
//     s     text up to a zero   c[n]           n bytes; c0: all, or as many as the value before

namespace {

// Walks over the fields of the format in the first argument.
class Format {
public:
    explicit Format(lua_State* lua) : lua_(lua), left_(luaL_checkstring(lua, 1)) {}

    // Returns false at the end.
    bool next() {
        while (*left_ != 0) {
            spend(lua_, 6);
            letter = *left_++;
            if (letter == '<' || letter == '>') {
                width.order = letter == '<' ? std::endian::little : std::endian::big;
            } else if (letter == '!') {
                alignment_ = take_number(8);
                if (!std::has_single_bit(alignment_)) {
                    luaL_error(lua_, "alignment %d is not a power of 2",
                               static_cast<int>(alignment_));
                }
            } else if (letter != ' ') {
                width.bytes = take_size();
                return true;
            }
        }
        return false;
    }

    // The bytes to skip before the field.
    [[nodiscard]] std::size_t padding(std::size_t offset) const {
        if (letter == 'c' || width.bytes == 0) {
            return 0;
        }
        const std::size_t unit = std::min(width.bytes, alignment_);
        return (unit - (offset & (unit - 1))) & (unit - 1);
    }
    [[nodiscard]] bool is_real() const { return letter == 'f' || letter == 'd'; }

    char letter = 0;
    Width width{.order = std::endian::little};

private:
    std::size_t take_number(std::size_t otherwise) {
        const char* const first = left_;
        std::size_t number = 0;
        for (; *left_ >= '0' && *left_ <= '9'; ++left_) {
            spend(lua_, 1);
            number = (10 * number) + (*left_ - '0');
            if (number > INT_MAX) {
                luaL_error(lua_, "integral size overflow");
            }
        }
        return left_ == first ? otherwise : number;
    }

    std::size_t take_size() {
        constexpr ByteView kLetters = "sbBxhHflLTd";
        constexpr std::size_t kSizes[] = {0, 1, 1, 1, 2, 2, 4, 8, 8, 8, 8};
        if (kLetters.contains(letter)) {
            return kSizes[kLetters.find(letter)];
        }
        if (letter == 'c') {
            return take_number(1);
        }
        if (letter != 'i' && letter != 'I') {
            luaL_argerror(lua_, 1, lua_pushfstring(lua_, "invalid format option '%c'", letter));
        }
        const std::size_t size = take_number(4);
        if (size > 32) {
            luaL_error(lua_, "integral size %d is larger than limit of 32", static_cast<int>(size));
        }
        return size;
    }

    lua_State* lua_;
    const char* left_;
    std::size_t alignment_ = 1;
};

void append_field(lua_State* lua, const Format& field, int argument, Bytes& out) {
    if (field.letter == 'c' || field.letter == 's') {
        const ByteView text = text_argument(lua, argument);
        luaL_argcheck(lua, text.size() >= field.width.bytes, argument + 1, "string too short");
        spend(lua, text.size() / 4);
        out += field.width.bytes == 0 ? text : text.substr(0, field.width.bytes);
        out.append(field.letter == 's' ? 1 : 0, '\0');
        return;
    }
    const double number = luaL_checknumber(lua, argument);
    if (field.is_real()) {
        field.width.append_real(number, out);
    } else if (number >= 0 && number < 0x1p64) {
        field.width.append(static_cast<std::uint64_t>(number), out);
    } else {
        field.width.append(whole(number), out);
    }
}

int pack_fields(lua_State* lua) {
    Format format(lua);
    lua_pushnil(lua);  // A missing argument is reported as nil.
    Bytes& out = state_of(lua).run.scratch;
    out.clear();
    for (int argument = 2; format.next();) {
        out.append(format.padding(out.size()), '\0');
        if (format.letter == 'x') {
            out += '\0';
        } else {
            append_field(lua, format, argument++, out);
        }
    }
    push(lua, out);
    return 1;
}

// Returns how many bytes it takes. `before` values were pushed so far.
std::size_t push_unpacked(lua_State* lua, const Format& field, ByteView data, int before) {
    std::size_t size = field.width.bytes;
    if (field.letter == 's') {
        size = data.find('\0');
        if (size == ByteView::npos) {
            luaL_error(lua, "unfinished string in data");
        }
    } else if (field.letter == 'c' && size == 0) {
        if (before == 0 || lua_isnumber(lua, -1) == 0) {
            luaL_error(lua, "format 'c0' needs a previous size");
        }
        size = whole(lua_tonumber(lua, -1));
        lua_pop(lua, 1);
        luaL_argcheck(lua, size <= data.size(), 2, "data string too short");
    }
    spend(lua, size / 32);
    if (field.letter == 's' || field.letter == 'c') {
        push(lua, data.substr(0, size));
    } else if (field.is_real()) {
        lua_pushnumber(lua, field.width.read_real(data));
    } else if (field.letter < 'a') {
        lua_pushnumber(lua, static_cast<double>(field.width.read(data)));
    } else if (field.letter != 'x') {
        lua_pushnumber(lua, static_cast<double>(field.width.read_signed(data)));
    }
    return size + (field.letter == 's' ? 1 : 0);
}

// Returns the values, and then the position after them.
int unpack_fields(lua_State* lua) {
    Format format(lua);
    const ByteView data = text_argument(lua, 2);
    const lua_Integer position = luaL_optinteger(lua, 3, 1);
    luaL_argcheck(lua, position != 0, 3, "offset must be 1 or greater");
    const int arguments = lua_gettop(lua);
    std::size_t at = static_cast<std::size_t>(position) - 1;
    luaL_argcheck(lua, at <= data.size(), 2, "data string too short");
    while (format.next()) {
        at += format.padding(at);
        luaL_argcheck(lua, at <= data.size() && format.width.bytes <= data.size() - at, 2,
                      "data string too short");
        luaL_checkstack(lua, 2, "too many results");
        at += push_unpacked(lua, format, data.substr(at), lua_gettop(lua) - arguments);
    }
    lua_pushinteger(lua, static_cast<lua_Integer>(at + 1));
    return lua_gettop(lua) - arguments;
}

int size_of_fields(lua_State* lua) {
    std::size_t size = 0;
    for (Format format(lua); format.next();) {
        luaL_argcheck(lua, format.letter != 's', 1, "option 's' has no fixed size");
        luaL_argcheck(lua, format.letter != 'c' || format.width.bytes > 0, 1,
                      "option 'c0' has no fixed size");
        size += format.padding(size) + format.width.bytes;
    }
    lua_pushinteger(lua, static_cast<lua_Integer>(size));
    return 1;
}

}  // namespace

int push_struct(lua_State* lua) {
    constexpr luaL_Reg kFunctions[] = {
        {"pack", pack_fields}, {"unpack", unpack_fields}, {"size", size_of_fields}, {}};
    lua_newtable(lua);
    luaL_register(lua, nullptr, kFunctions);
    return 1;
}

}  // namespace distkv::lua
