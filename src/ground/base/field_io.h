// The two ends of a list of fields (base/fields.h): the same few operations, once on an Encoder and
// once on a Decoder.
#pragma once

#include <concepts>

#include "base/codec.h"

namespace distkv::base {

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

}  // namespace distkv::base
