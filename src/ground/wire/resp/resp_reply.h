// Decodes RESP replies of either version into trees of values, from a stream that arrives in pieces
// of any size. For a client's side: the cli, benchmarks, simulated clients, tests.
#pragma once

#include "wire/receive_buffer.h"

namespace distkv::wire {

struct RespValue {
    enum class Kind : std::uint8_t {
        kNull,
        kSimple,
        kError,
        kInteger,
        kBulk,
        kArray,
        kReal,
        kBoolean,
        kBigNumber,
        kVerbatim,  // `text` begins with its format and a colon.
        kMap,       // `items` are key, value, key, value.
        kSet,
        kPush,  // Unsolicited: not the answer to any request.
    };

    Kind kind = Kind::kNull;
    std::int64_t integer = 0;  // For kBoolean: 0 or 1.
    double real = 0;
    Bytes text;
    std::vector<RespValue> items;
    std::vector<RespValue> attributes;  // RESP3 attributes, laid out as `items` of a map.

    bool operator==(const RespValue&) const = default;
};

// On one line, for people and for tests: ["a", 1, (nil)].
std::string to_string(const RespValue& value);

class RespReplyDecoder {
public:
    struct Limits {
        std::size_t reply_bytes_max = base::limits::kRespReplyBytesMax;
        std::size_t items_max = base::limits::kRespReplyItemsMax;  // Values of one reply, all told.
        std::size_t depth_max = base::limits::kRespReplyDepthMax;
    };

    RespReplyDecoder() = default;
    explicit RespReplyDecoder(Limits limits) : limits_(limits) {}

    std::span<char> space(std::size_t bytes_min) { return buffer_.space(bytes_min); }
    void filled(std::size_t bytes) { buffer_.filled(bytes); }
    void feed(ByteView bytes) { buffer_.feed(bytes); }

    // Returns the next whole reply, or nullopt if more bytes are needed. Fails with kCorrupt, for
    // good, if this is not RESP or exceeds the limits.
    Result<std::optional<RespValue>> next();

    // Whether no bytes are buffered and no reply is partly read.
    [[nodiscard]] bool idle() const { return buffer_.size() == 0 && open_.empty(); }

private:
    // An array, map, set, push or attribute whose items are not all there.
    struct Open {
        RespValue value;
        std::size_t missing;
        bool is_attribute;
    };

    enum class Step : std::uint8_t { kValue, kOpened, kNothingYet };
    Result<Step> read_value();
    // `line` is the value's first line, without its type byte. The rest begins at `next`.
    Result<Step> read_scalar(char type, ByteView line);
    Result<Step> read_bytes(char type, ByteView line, std::size_t next);
    Result<Step> read_items(char type, ByteView line, std::size_t next);
    Result<void> begin(RespValue::Kind kind, std::size_t bytes);
    bool close_what_is_whole();

    Limits limits_;
    ReceiveBuffer buffer_;
    std::vector<Open> open_;             // Outermost first.
    RespValue value_;                    // The one just read.
    std::vector<RespValue> attributes_;  // For the next value.
    std::size_t taken_ = 0;              // Bytes of the reply that is being read.
    std::size_t items_ = 0;
    std::size_t searched_ = 0;  // Bytes at the front that hold no CR.
    std::optional<Error> error_;
};

}  // namespace distkv::wire
