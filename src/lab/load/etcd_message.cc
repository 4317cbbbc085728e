#include "load/etcd_message.h"

namespace distkv::load {

namespace {

// A field begins with its number and, in the lowest bits, its wire type.
enum class Wire : std::uint8_t { kVarint = 0, kFixed64 = 1, kBytes = 2, kFixed32 = 5 };
constexpr std::uint64_t kWireBits = 3;
constexpr std::size_t kBytesMax = std::size_t{16} << 20;

void add_field(base::Encoder& out, std::uint64_t number, ByteView bytes) {
    out.varint((number << kWireBits) | std::to_underlying(Wire::kBytes));
    out.bytes(bytes);
}

Bytes prefix_for(std::size_t message_bytes) {
    Bytes prefix(1, '\0');
    for (const unsigned shift : {24U, 16U, 8U, 0U}) {
        prefix += static_cast<char>(message_bytes >> shift);
    }
    return prefix;
}

Bytes with_prefix(ByteView message) {
    return prefix_for(message.size()).append(message);
}

struct Field {
    std::uint64_t number;
    std::uint64_t value = 0;  // Of a varint.
    ByteView bytes{};
};

Result<Field> take_field(base::Decoder& in) {
    const std::uint64_t head = TRY(in.varint());
    Field field{.number = head >> kWireBits};
    switch (static_cast<Wire>(head & ((1U << kWireBits) - 1))) {
        case Wire::kVarint:
            field.value = TRY(in.varint());
            return field;
        case Wire::kFixed64:
            static_cast<void>(TRY(in.fixed<std::uint64_t>()));
            return field;
        case Wire::kFixed32:
            static_cast<void>(TRY(in.fixed<std::uint32_t>()));
            return field;
        case Wire::kBytes:
            field.bytes = TRY(in.bytes(kBytesMax));
            return field;
    }
    return fail(Errc::kCorrupt, "a protobuf field has an unknown type");
}

// Returns the last field with this number. A missing field is all zeros, as protocol buffers say.
Result<Field> find_field(ByteView message, std::uint64_t number) {
    base::Decoder in(message);
    Field found{};
    while (!in.rest().empty()) {
        const Field field = TRY(take_field(in));
        if (field.number == number) {
            found = field;
        }
    }
    return found;
}

Result<ByteView> without_prefix(ByteView message) {
    if (message.size() < kGrpcPrefixBytes ||
        !message.starts_with(prefix_for(message.size() - kGrpcPrefixBytes))) {
        return fail(Errc::kCorrupt, "the reply is not one complete message");
    }
    return message.substr(kGrpcPrefixBytes);
}

}  // namespace

Bytes encode_put(ByteView key, ByteView value) {
    base::Encoder out;
    add_field(out, 1, key);
    add_field(out, 2, value);
    return with_prefix(out.view());
}

Bytes encode_range(ByteView key) {
    base::Encoder out;
    add_field(out, 1, key);
    return with_prefix(out.view());
}

Bytes encode_status() {
    return with_prefix({});
}

Result<bool> has_found(ByteView message) {
    constexpr std::uint64_t kFound = 2;
    return TRY(find_field(TRY(without_prefix(message)), kFound)).number == kFound;
}

Result<bool> is_leader(ByteView message) {
    constexpr std::uint64_t kHeader = 1;
    constexpr std::uint64_t kMember = 2;
    constexpr std::uint64_t kLeader = 4;
    const ByteView status = TRY(without_prefix(message));
    const Field header = TRY(find_field(status, kHeader));
    const Field member = TRY(find_field(header.bytes, kMember));
    const Field leader = TRY(find_field(status, kLeader));
    return leader.value != 0 && leader.value == member.value;
}

}  // namespace distkv::load
