// One list of fields both writes and reads a format. So all that is written can be read, and the
// list is the description of the format:
//
//     void fields(auto& f, Like<Page> auto& page) {
//         f.version(1);
//         f(page.group, page.epoch, page.is_last);
//         f.list(page.keys, kKeysMax, "key", BytesUpTo{kKeyBytesMax});
//         f.check(page.epoch > 0, "a page has no epoch");
//     }
//     Bytes encode(const Page& page) { return to_bytes(page); }
//     Result<Page> decode_page(ByteView bytes) { return from_bytes<Page>(bytes); }
//
// `f` is a ToBytes or a FromBytes. Only the reader applies bounds and checks; its input is
// untrusted. It keeps the first error, which names the field if the list does. After an error it
// reads nothing more: the remaining fields keep their defaults, and every list ends.
//
// A list stands in a .cc file, in the namespace of its type and outside the unnamed one, where
// argument-dependent lookup finds it. A parameter `each` says how a value is written and read: it
// is called as each(f, value).
#pragma once

#include <array>
#include <optional>
#include <variant>

#include "base/codec.h"
#include "base/id.h"
#include "base/limits.h"

namespace distkv::base {

// The two ends of a list of fields (base/fields.h): the same few operations, once on an Encoder and
// once on a Decoder.

class FieldWriter {
public:
    explicit FieldWriter(Encoder& out) : out_(out) {}

    // See FieldReader. The writer never fails.
    [[nodiscard]] static bool ok() { return true; }
    void refuse(std::string_view /*why*/) {}
    void name_error(std::string_view /*name*/) {}
    [[nodiscard]] static bool goes_on(bool has_more) { return has_more; }
    bool marker(std::uint8_t code, bool is_there) {
        if (is_there) {
            out_.fixed(code);
        }
        return is_there;
    }

protected:
    void varint(std::uint64_t value, std::uint64_t, std::string_view) { out_.varint(value); }
    void signed_varint(std::int64_t value) { out_.signed_varint(value); }
    void byte(std::uint8_t code, std::uint8_t, std::uint8_t, std::string_view) { out_.fixed(code); }
    void version_byte(std::uint8_t version, std::uint8_t) { out_.fixed(version); }
    void word(std::unsigned_integral auto value) { out_.fixed(value); }
    void sized(ByteView value, std::uint64_t, std::string_view) { out_.bytes(value); }
    void unsized(ByteView value) { out_.raw(value); }
    std::uint64_t count(std::uint64_t size, std::uint64_t, std::string_view) {
        out_.varint(size);
        return size;
    }
    void by_members(const auto& value) { value.encode(out_); }
    void fail(const Error&) {}
    Encoder& out() { return out_; }

private:
    Encoder& out_;
};

// An operation that fails leaves its argument as it was. It also empties the input, so that every
// later one fails too, and none has to ask first.
//
// The usual case, a valid value of one byte, is inline and makes no Result. All else is a call,
// which keeps each list small and quick to compile.
class FieldReader {
public:
    explicit FieldReader(Decoder& in) : in_(in) {}

    [[nodiscard]] bool ok() const { return !error_; }
    // Fails with kCorrupt, unless there is an error already.
    void refuse(std::string_view why);
    // Puts "name: " in front of the error. There must be one.
    void name_error(std::string_view name);
    [[nodiscard]] std::unexpected<Error> error(std::string_view name = {}) &&;

    // Returns whether optional fields follow at the end. The argument is the writer's answer.
    [[nodiscard]] bool goes_on(bool /*has_more*/) const { return !in_.rest().empty(); }
    // A byte that announces optional fields. Returns whether it is there.
    bool marker(std::uint8_t code, bool is_there);
    // Refuses trailing bytes.
    void end() {
        if (!in_.rest().empty()) {
            fail(in_.finish().error());
        }
    }

protected:
    void varint(std::uint64_t& value, std::uint64_t max, std::string_view name) {
        next_is(0, std::min(max, kOneByteMax)) ? void(value = pop()) : any_varint(value, max, name);
    }
    void signed_varint(std::int64_t& value) {
        std::uint64_t word = 0;
        varint(word, UINT64_MAX, {});
        value = ok() ? Decoder::from_zigzag(word) : value;
    }
    void byte(std::uint8_t& code, std::uint8_t first, std::uint8_t last, std::string_view name) {
        next_is(first, last) ? void(code = pop()) : refuse_byte(first, last, name);
    }
    void version_byte(std::uint8_t& version, std::uint8_t known_max) {
        next_is(1, known_max) ? void(version = pop()) : refuse_version(known_max);
    }
    template <std::unsigned_integral T>
    void word(T& value) {
        take(in_.fixed<T>(), value);
    }
    void sized(ByteView& value, std::uint64_t bytes_max, std::string_view name) {
        if (next_is(0, std::min({bytes_max, kOneByteMax, in_.rest().size() - 1}))) {
            const std::size_t size = pop();
            value = {in_.rest().data(), size};
            skip(size);
        } else {
            any_sized(value, bytes_max, name);
        }
    }
    void unsized(ByteView& value) { value = std::exchange(in_, Decoder({})).rest(); }
    std::uint64_t count(std::uint64_t /*size*/, std::uint64_t count_max, std::string_view name) {
        return next_is(0, std::min(count_max, kOneByteMax)) ? pop() : any_count(count_max, name);
    }
    template <class T>
    void by_members(T& value) {
        take(T::decode(in_), value);
    }

    template <class T>
    void take(Result<T>&& read, T& value, std::string_view name = {}) {
        if (read) {
            value = *std::move(read);
        } else {
            fail(std::move(read).error(), name);
        }
    }
    void fail(Error&& error, std::string_view name = {});
    void name_item(std::string_view name, std::uint64_t index);
    Decoder& in() { return in_; }

private:
    static constexpr std::uint64_t kOneByteMax = kVarintHasMore - 1;

    [[nodiscard]] std::uint8_t next() const { return static_cast<std::uint8_t>(in_.rest()[0]); }
    [[nodiscard]] bool next_is(std::uint64_t first, std::uint64_t last) const {
        return !in_.rest().empty() && first <= next() && next() <= last;
    }
    void skip(std::size_t size) {
        in_ = Decoder({in_.rest().data() + size, in_.rest().size() - size});
    }
    std::uint8_t pop() {
        const std::uint8_t first = next();
        skip(1);
        return first;
    }

    void any_varint(std::uint64_t& value, std::uint64_t max, std::string_view name);
    void any_sized(ByteView& value, std::uint64_t bytes_max, std::string_view name);
    std::uint64_t any_count(std::uint64_t count_max, std::string_view name);
    void refuse_byte(std::uint8_t first, std::uint8_t last, std::string_view name);
    void refuse_version(std::uint8_t known_max);
    void out_of_range(std::uint64_t found, std::uint64_t first, std::uint64_t last,
                      std::string_view name);

    Decoder& in_;
    std::optional<Error> error_;
};

// The writer gets a const value, the reader a mutable one.
template <class T, class Plain>
concept Like = std::same_as<std::remove_const_t<T>, Plain>;

template <class T>
inline constexpr bool kIsId = false;
template <class Tag>
inline constexpr bool kIsId<Id<Tag>> = true;

// For a count or a length that only the size of the input limits.
inline constexpr std::uint64_t kUnbounded = UINT64_MAX;

// The usual choices for `each`.
struct ByType {
    void operator()(auto& f, auto& value) const { f(value); }
};
struct ByFields {
    void operator()(auto& f, auto& value) const { fields(f, value); }
};
struct BytesUpTo {
    std::uint64_t bytes_max = 0;
    void operator()(auto& f, auto& value) const { f.bytes(value, bytes_max); }
};
// For a list of fields that takes more arguments.
auto fields_with(auto... more) {
    return [=](auto& f, auto& value) { fields(f, value, more...); };
}

// The usual choice for `write`.
struct ByEncode {
    Bytes operator()(const auto& value) const { return encode(value); }
};

template <class Io>
class Fields : public Io {
    static constexpr bool kReads = std::same_as<Io, FieldReader>;
    using Name = std::string_view;

public:
    using Io::Io;

    // ---- Single values

    // Each value in the form that its type implies:
    //     uint64_t, Id   varint                  bool, uint8_t   one byte
    //     int64_t        signed varint           std::array      its elements
    //     a class with encode() and decode()     by those
    //     any other class                        by its list of fields, unless it is empty
    void operator()(auto&... values) { (by_type(values), ...); }

    // The same for one value, which an error names.
    void field(auto& value, Name name) {
        const bool was_ok = this->ok();
        by_type(value);
        if (was_ok && !this->ok()) {
            this->name_error(name);
        }
    }

    // The 64 bits of a number, an id or a duration, as a varint.
    template <class T>
    void number(T& value, std::uint64_t max = kUnbounded, Name name = {}) {
        auto word = std::bit_cast<std::uint64_t>(value);
        this->varint(word, max, name);
        derive(value, std::bit_cast<std::remove_const_t<T>>(word));
    }

    // Each value at its full width of 1, 4 or 8 bytes.
    void fixed(auto&... values) { (full_width(values), ...); }

    // One byte from `first` to `last`; without `first`, from 0.
    template <class T>
    void choice(T& value, std::remove_const_t<T> first, std::remove_const_t<T> last,
                Name name = "a choice") {
        auto code = static_cast<std::uint8_t>(value);
        this->byte(code, static_cast<std::uint8_t>(first), static_cast<std::uint8_t>(last), name);
        derive(value, static_cast<std::remove_const_t<T>>(code));
    }
    template <class T>
    void choice(T& value, std::remove_const_t<T> last, Name name) {
        choice(value, {}, last, name);
    }
    void flag(Like<bool> auto& value, Name name = "a flag") { choice(value, true, name); }

    // One byte with a bit for each flag, the lowest bit first.
    void bits(Like<bool> auto&... flags) {
        unsigned code = 0;
        unsigned at = 0;
        ((code |= (flags ? 1U : 0U) << at++), ...);
        choice(code, (1U << at) - 1, "flags");
        at = 0;
        (derive(flags, (code >> at++ & 1U) != 0), ...);
    }

    // A length and the bytes. If `value` is a ByteView, the reader points it into the input.
    void bytes(auto& value, std::uint64_t bytes_max, Name name = {}) {
        ByteView view = value;
        this->sized(view, bytes_max, name);
        derive(value, view);
    }
    // The same for a text that the writer cuts at the bound.
    void clipped(auto& value, std::uint64_t bytes_max, Name name = {}) {
        ByteView view = ByteView(value).substr(0, bytes_max);
        this->sized(view, bytes_max, name);
        derive(value, view);
    }
    // All remaining bytes, without a length.
    void rest(auto& value) {
        ByteView view = value;
        this->unsized(view);
        derive(value, view);
    }

    // ---- Values that may be absent

    // A flag, and the value if there is one.
    template <class Each = ByType>
    void maybe(auto& optional, Name name, Each each = {}) {
        bool is_there = optional.has_value();
        flag(is_there, name);
        if (is_there) {
            each(*this, present(optional));
        }
    }

    // Returns the value of an optional that earlier fields have announced.
    auto& present(auto& optional) {
        if constexpr (kReads) {
            optional.emplace();
        }
        return *optional;
    }

    // A varint with a bit for each part that is not at its default, then those parts. A bool has
    // only its bit. `parts` gets a function, and calls it as part(value) or part(value, each).
    void sparse(auto parts) {
        std::uint64_t mask = 0;
        if constexpr (!kReads) {
            unsigned at = 0;
            parts([&]<class T>(const T& value, auto...) {
                mask |= std::uint64_t{value != T{}} << at++;
            });
        }
        number(mask);
        parts([&]<class T, class Each = ByType>(T& value, Each each = {}) {
            if ((mask & 1U) != 0) {
                if constexpr (Like<T, bool>) {
                    derive(value, true);
                } else {
                    each(*this, value);
                    check(!kReads || value != T{}, "it has a part that is at its default");
                }
            }
            mask >>= 1U;
        });
        check(mask == 0, "it has unknown parts");
    }

    // ---- Variants

    // A byte for the alternative, counted from `first_tag`, then its value.
    template <class T, class Each = ByType>
    void variant(T& value, std::size_t first_tag, Name name, Each each = {}) {
        std::size_t tag = first_tag + value.index();
        choice(tag, first_tag, first_tag + std::variant_size_v<T> - 1, name);
        alternative(value, tag - first_tag, each);
    }

    // The value of the alternative that earlier fields have announced.
    template <class... Ts>
    void alternative(std::variant<Ts...>& value, std::size_t index, auto each) {
        std::size_t at = 0;
        ((index == at++ && this->ok() ? each(*this, value.template emplace<Ts>()) : void()), ...);
    }
    template <class... Ts>
    void alternative(const std::variant<Ts...>& value, std::size_t index, auto each) {
        std::size_t at = 0;
        ((index == at++ ? each(*this, std::get<Ts>(value)) : void()), ...);
    }

    // ---- Collections. `name` is that of one item: "operation 3: ...".

    // A count, then the items of a vector.
    template <class Each = ByType>
    void list(auto& values, std::uint64_t count_max, Name name, Each each = {}) {
        items(values, this->count(values.size(), count_max, name), name, each);
    }

    // The items alone, where the format fixes their count.
    void items(auto& values, std::uint64_t count, Name name, auto each) {
        if constexpr (kReads) {
            constexpr std::uint64_t kReservedMax = 16;  // The items may not be there.
            values.clear();
            values.reserve(std::min(count, kReservedMax));
            repeat(count, name, [&] { each(*this, values.emplace_back()); });
        } else {
            repeat(values, each);
        }
    }

    // The items alone, up to the end of the input.
    template <class Each = ByType>
    void until_end(auto& values, Each each = {}) {
        if constexpr (kReads) {
            while (this->goes_on(false)) {
                each(*this, values.emplace_back());
            }
        } else {
            repeat(values, each);
        }
    }

    // A count, then each key and value of a map. The keys must ascend.
    template <class Map, class Each = ByType, class EachKey = ByType>
    void table(Map& values, std::uint64_t count_max, Name name, Each each = {},
               EachKey each_key = {}) {
        const std::uint64_t count = this->count(values.size(), count_max, name);
        if constexpr (kReads) {
            repeat(count, name, [&] {
                typename Map::key_type key{};
                each_key(*this, key);
                check(values.empty() || values.rbegin()->first < key, "it is out of order");
                each(*this, values.try_emplace(values.end(), std::move(key))->second);
            });
        } else {
            for (const auto& [key, value] : values) {
                each_key(*this, key);
                each(*this, value);
            }
        }
    }

    // A count, then the keys of a set. They must ascend.
    template <class Set>
    void set(Set& keys, std::uint64_t count_max, Name name) {
        const std::uint64_t count = this->count(keys.size(), count_max, name);
        if constexpr (kReads) {
            repeat(count, name, [&] {
                typename Set::key_type key{};
                by_type(key);
                check(keys.empty() || *keys.rbegin() < key, "it is out of order");
                keys.insert(keys.end(), std::move(key));
            });
        } else {
            repeat(keys, ByType());
        }
    }

    // ---- Formats of other files. `read` takes their bytes and returns a Result. `write` takes the
    // value, and either returns the bytes or adds them to an Encoder, its second argument.

    // With a length in front.
    template <class Write = ByEncode>
    void nested(auto& value, std::uint64_t bytes_max, auto read, Write write = {}) {
        if constexpr (kReads) {
            ByteView view;
            this->sized(view, bytes_max, {});
            this->take(read(view), value);
        } else if constexpr (requires { write(value, this->out()); }) {
            this->out().nested([&] { write(value, this->out()); });
        } else {
            this->out().bytes(write(value));
        }
    }

    // Up to the end of the input.
    template <class Write = ByEncode>
    void tail(auto& value, auto read, Write write = {}) {
        if constexpr (kReads) {
            ByteView view;
            this->unsized(view);
            this->take(read(view), value);
        } else if constexpr (requires { write(value, this->out()); }) {
            write(value, this->out());
        } else {
            this->out().raw(write(value));
        }
    }

    // A format that knows its own end. `read` takes the Decoder; encode(value, out) writes.
    void embedded(auto& value, auto read) {
        if constexpr (kReads) {
            this->take(read(this->in()), value);
        } else {
            encode(value, this->out());
        }
    }

    // ---- Versions

    // The version byte. The writer writes `written`; the reader accepts 1 to `known_max`. Returns
    // the version in the bytes.
    std::uint8_t version(std::uint8_t written, std::uint8_t known_max) {
        this->version_byte(written, known_max);
        return version_ = written;
    }
    void version(std::uint8_t latest) { version(latest, latest); }

    // A field that came with `first_version`. Earlier versions leave it out, and imply `before`.
    template <class T, class Each = ByType>
    void since(std::uint8_t first_version, T& value, const std::remove_const_t<T>& before,
               Each each = {}) {
        if (!kReads && value != before) {
            version_needed_ = std::max(version_needed_, first_version);
        }
        if (first_version <= version_) {
            each(*this, value);
        } else {
            derive(value, before);
        }
    }
    // Returns the lowest version in which since() would have left nothing out.
    [[nodiscard]] std::uint8_t version_needed() const { return version_needed_; }

    // ---- What only the reader does

    // Guards a check that the writer should not pay for, or that needs valid fields.
    [[nodiscard]] bool is_reading() const { return kReads && this->ok(); }

    void check(bool holds, std::string_view why_not) {
        if (!holds) {
            this->refuse(why_not);
        }
    }
    template <class T>
    void check(Result<T> checked) {
        if (!checked) {
            this->fail(std::move(checked).error());
        }
    }

    // Sets a member that is not in the bytes as such, but follows from them.
    void derive(auto& member, const auto& value) {
        if constexpr (kReads) {
            member = value;
        }
    }

private:
    template <class T>
    void by_type(T& value) {
        using Plain = std::remove_const_t<T>;
        if constexpr (Like<T, bool>) {
            flag(value);
        } else if constexpr (Like<T, std::uint8_t>) {
            fixed(value);
        } else if constexpr (Like<T, std::uint64_t> || kIsId<Plain>) {
            number(value);
        } else if constexpr (Like<T, std::int64_t>) {
            this->signed_varint(value);
        } else if constexpr (requires { std::tuple_size<Plain>::value; }) {
            repeat(value, ByType());
        } else if constexpr (requires(Decoder& in) { Plain::decode(in); }) {
            this->by_members(value);
        } else if constexpr (!std::is_empty_v<T>) {
            fields(*this, value);
        }
    }

    template <class T>
    void full_width(T& value) {
        using Wide = std::conditional_t<sizeof(T) == 4, std::uint32_t, std::uint64_t>;
        auto word = std::bit_cast<std::conditional_t<sizeof(T) == 1, std::uint8_t, Wide>>(value);
        this->word(word);
        derive(value, std::bit_cast<std::remove_const_t<T>>(word));
    }

    void repeat(auto& values, auto each) {
        for (auto& value : values) {
            each(*this, value);
        }
    }
    void repeat(std::uint64_t count, Name name, auto read_one) {
        for (std::uint64_t i = 0; i < count && this->ok(); ++i) {
            read_one();
            if (!this->ok()) {
                this->name_item(name, i);
            }
        }
    }

    std::uint8_t version_ = 0;
    std::uint8_t version_needed_ = 1;
};

using ToBytes = Fields<FieldWriter>;
using FromBytes = Fields<FieldReader>;

template <class Each = ByFields>
void write_fields(Encoder& out, const auto& value, Each each = {}) {
    ToBytes f(out);
    each(f, value);
}

template <class Each = ByFields>
Bytes to_bytes(const auto& value, Each each = {}) {
    Encoder out;
    write_fields(out, value, each);
    return std::move(out).take();
}

// Reads a value from the front of `in`. An error begins with `name`, if there is one.
template <class T, class Each = ByFields>
Result<T> read_fields(Decoder& in, std::string_view name = {}, Each each = {}) {
    FromBytes f(in);
    Result<T> result;  // Filled in place: to move a value may cost as much as to read it.
    each(f, *result);
    if (!f.ok()) {
        result = std::move(f).error(name);
    }
    return result;
}

// The same for a value that takes up all of `bytes`.
template <class T, class Each = ByFields>
Result<T> from_bytes(ByteView bytes, std::string_view name = {}, Each each = {}) {
    Decoder in(bytes);
    return read_fields<T>(in, name, [&each](FromBytes& f, T& value) {
        each(f, value);
        f.end();
    });
}

}  // namespace distkv::base
