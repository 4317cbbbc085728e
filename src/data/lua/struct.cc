// struct: values to bytes and back, by a format.
//
//     > <   byte order          b h l i[n]     signed integers      f d    reals
//     ![n]  alignment           B H L T I[n]   unsigned integers    x      a zero byte
//     s     text up to a zero   c[n]           n bytes; c0: all, or as many as the value before
#include <climits>

#include "lua/integers.h"
#include "lua/state.h"

namespace distkv::lua {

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
