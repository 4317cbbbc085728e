// One list of fields for encoding and decoding: `fields(f, value)` names them in wire order, and
// `f` writes or reads each. So all that is written can be read, and equal values have equal bytes.
//
// The first byte is the feature level of the format (model/feature_level.h). A field added later is
// wrapped in `f.since(level, ...)`. Below that level it is not written, and decodes as the value
// that was implied before the field existed.
#pragma once

#include <algorithm>
#include <array>
#include <concepts>
#include <map>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "base/codec.h"
#include "base/id.h"
#include "directory/contents.h"
#include "model/feature_level.h"
#include "time/hlc.h"

namespace distkv::directory {

// Writes or reads one id of a list.
inline constexpr auto kEachId = [](auto& f, auto& id) { f.id(id); };

class ToBytes {
public:
    explicit ToBytes(std::uint64_t level) : level_(level) {
        out_.fixed(static_cast<std::uint8_t>(level));
    }

    template <class T, class Each>
    void since(std::uint64_t level, const T& value, const std::type_identity_t<T>& before,
               Each each) {
        needed_ = value == before ? needed_ : std::max(needed_, level);
        if (level <= level_) {
            each(*this, value);
        }
    }
    // The lowest level that leaves nothing out.
    [[nodiscard]] std::uint64_t level_needed() const { return needed_; }

    void number(std::uint64_t value) { out_.varint(value); }
    void flag(bool value) { out_.fixed(static_cast<std::uint8_t>(value)); }
    void text(const std::string& value, std::size_t) { out_.bytes(value); }
    void stamp(time::Hlc value) { value.encode(out_); }
    template <class Tag>
    void id(base::Id<Tag> value) {
        out_.varint(value.value);
    }
    template <class Enum>
    void choice(Enum value, Enum, Enum) {
        out_.fixed(static_cast<std::uint8_t>(value));
    }
    template <std::size_t Bytes>
    void raw(const std::array<std::uint8_t, Bytes>& value) {
        out_.raw({reinterpret_cast<const char*>(value.data()), Bytes});
    }
    template <class T, class Each>
    void list(const std::vector<T>& values, std::size_t, Each each) {
        number(values.size());
        for (const T& value : values) {
            each(*this, value);
        }
    }
    template <class T, class Each>
    void maybe(const std::optional<T>& value, Each each) {
        flag(value.has_value());
        if (value) {
            each(*this, *value);
        }
    }
    template <class Map, class Each, class Key = decltype(kEachId)>
    void table(const Map& values, std::size_t, Each each, Key each_key = {}) {
        number(values.size());
        for (const auto& [key, value] : values) {
            each_key(*this, key);
            each(*this, value);
        }
    }
    [[nodiscard]] base::Encoder& out() { return out_; }

private:
    std::uint64_t level_;
    std::uint64_t needed_ = 1;
    base::Encoder out_;
};

// After the first error nothing more is read, and every list ends.
class FromBytes {
public:
    explicit FromBytes(base::ByteView bytes) : in_(bytes) {}

    // Reads the level of the format; call it first. `known` is the highest readable level.
    base::Result<std::uint64_t> begin(std::uint64_t known) {
        level_ = TRY(in_.fixed<std::uint8_t>());
        if (level_ == 0) {
            return base::fail(base::Errc::kCorrupt, "no format is of feature level 0");
        }
        if (level_ > known) {
            return base::fail(base::Errc::kInvalid,
                              "it needs feature level " + std::to_string(level_) +
                                  ", and this program knows " + std::to_string(known) +
                                  ": it is too old for this cluster");
        }
        return level_;
    }

    template <class T, class Each>
    void since(std::uint64_t level, T& value, const std::type_identity_t<T>& before, Each each) {
        if (level <= level_) {
            each(*this, value);
        } else {
            value = before;
        }
    }

    void number(std::uint64_t& value) { take(in_.varint(), value); }
    void flag(bool& value) {
        std::uint8_t byte = 0;
        take(in_.fixed<std::uint8_t>(), byte);
        if (byte > 1) {
            refuse("a flag is 0 or 1, not " + std::to_string(byte));
        }
        value = byte == 1;
    }
    void text(std::string& value, std::size_t bytes_max) {
        base::ByteView bytes;
        take(in_.bytes(bytes_max), bytes);
        value = bytes;
    }
    void stamp(time::Hlc& value) { take(in_.fixed<std::uint64_t>(), value.word); }
    template <class Tag>
    void id(base::Id<Tag>& value) {
        take(in_.varint(), value.value);
    }
    template <class Enum>
    void choice(Enum& value, Enum first, Enum last) {
        auto byte = static_cast<std::uint8_t>(first);
        take(in_.fixed<std::uint8_t>(), byte);
        if (byte < static_cast<std::uint8_t>(first) || byte > static_cast<std::uint8_t>(last)) {
            refuse("a choice of number " + std::to_string(byte) + " is not known");
            return;
        }
        value = static_cast<Enum>(byte);
    }
    template <std::size_t Bytes>
    void raw(std::array<std::uint8_t, Bytes>& value) {
        for (std::uint8_t& byte : value) {
            take(in_.fixed<std::uint8_t>(), byte);
        }
    }
    template <class T, class Each>
    void list(std::vector<T>& values, std::size_t count_max, Each each) {
        for (std::uint64_t left = count(count_max); left > 0 && !error_; --left) {
            each(*this, values.emplace_back());
        }
    }
    template <class T, class Each>
    void maybe(std::optional<T>& value, Each each) {
        bool is_there = false;
        flag(is_there);
        if (is_there) {
            each(*this, value.emplace());
        }
    }
    template <class Map, class Each, class Key = decltype(kEachId)>
    void table(Map& values, std::size_t count_max, Each each, Key each_key = {}) {
        for (std::uint64_t left = count(count_max); left > 0 && !error_; --left) {
            typename Map::key_type key;
            each_key(*this, key);
            if (!values.empty() && key <= values.rbegin()->first) {
                refuse("the keys of a table must ascend");
                return;
            }
            each(*this, values[key]);
        }
    }

    [[nodiscard]] base::Decoder& in() { return in_; }
    [[nodiscard]] base::Result<void> finish() const {
        if (error_) {
            return std::unexpected(*error_);
        }
        return in_.finish();
    }

private:
    template <class T>
    void take(base::Result<T> read, T& value) {
        if (error_) {
            return;
        }
        if (!read) {
            error_ = std::move(read).error();
            return;
        }
        value = *read;
    }
    void refuse(std::string why) {
        if (!error_) {
            error_ = base::Error{base::Errc::kCorrupt, std::move(why)};
        }
    }
    std::uint64_t count(std::size_t count_max) {
        std::uint64_t count = 0;
        number(count);
        if (count > count_max) {
            refuse("a list of " + std::to_string(count) + "; at most " + std::to_string(count_max) +
                   " are allowed here");
        }
        return count;
    }

    base::Decoder in_;
    std::uint64_t level_ = 0;
    std::optional<base::Error> error_;
};

template <class T, class Plain>
concept Like = std::same_as<std::remove_const_t<T>, Plain>;

inline constexpr auto kSharedText = [](auto& f, auto& text) {
    f.text(text, model::kSharedBytesMax);
};
inline constexpr auto kNumber = [](auto& f, auto& number) { f.number(number); };
inline constexpr auto kLevel = [](auto& f, auto& level) {
    f.choice(level, model::Level::kStrong, model::Level::kSession);
};
inline constexpr auto kLimit = [](auto& f, auto& limit) {
    f.number(limit.bytes);
    f.choice(limit.eviction, model::Eviction::kVolatileLru, model::Eviction::kNone);
};
inline constexpr auto kProtection = [](auto& f, auto& protection) {
    f.choice(protection.acknowledge, Acknowledge::kAsync, Acknowledge::kSync);
    f.id(protection.standby);
    f.choice(protection.failover, FailoverRule::kLossless, FailoverRule::kManual);
    f.flag(protection.fails_back);
    f.choice(protection.orphans, OrphanRule::kReview, OrphanRule::kUnion);
    f.flag(protection.strong_only);
};

// Shared by several commands and by the contents.
template <class Fields, Like<MemberInfo> T>
void fields(Fields& f, T& info) {
    f.text(info.endpoints.peer, kEndpointBytesMax);
    f.text(info.endpoints.resp, kEndpointBytesMax);
    f.text(info.endpoints.http, kEndpointBytesMax);
    f.text(info.endpoints.cluster, kEndpointBytesMax);
    f.text(info.rack, kNameBytesMax);
    f.number(info.weight);
    f.text(info.software, kNameBytesMax);
    f.number(info.feature_level);
}

}  // namespace distkv::directory
