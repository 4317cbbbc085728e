// Cuts the bytes between peers into frames. Pure: the owner of a socket feeds in what it reads, and
// sends what this returns.
//
//     0        4        8
//     +--------+--------+-------- ... ----+
//     | length | crc32c | payload         |     integers little-endian
//     +--------+--------+-------- ... ----+
//     length   bytes of the payload
//     crc32c   over the four bytes of the length, then the payload
//
// The sum covers the length, so that a damaged one is not believed just because the bytes that
// follow happen to fit. There is no way to find the next frame behind a damaged one: after an error
// the connection is of no more use.
#pragma once

#include <cstring>

#include "wire/receive_buffer.h"

namespace distkv::wire {

inline constexpr std::size_t kFrameHeaderBytes = 8;

// Returns the header for a payload.
std::array<char, kFrameHeaderBytes> frame_header(ByteView payload);

// Writes header and payload to a place with room for both.
void write_frame(char* to, ByteView payload);

void append_frame(Bytes& out, ByteView payload);

// Returns the size of the frame at the start of `encoded`, header included. Only for bytes that we
// encoded ourselves.
std::size_t frame_size_at(ByteView encoded);

// Finds the frames in a stream that arrives in pieces of any size; bytes are moved at most a
// constant number of times however they are split.
class FrameDecoder {
public:
    explicit FrameDecoder(std::size_t payload_bytes_max) : payload_bytes_max_(payload_bytes_max) {}

    // Sets the limit for later frames. A connection starts with a small limit, so that an
    // unidentified peer cannot make us buffer much.
    void set_payload_bytes_max(std::size_t bytes) { payload_bytes_max_ = bytes; }

    // Room for the next read, at least `bytes_min`; filled() says how much of it was used.
    std::span<char> space(std::size_t bytes_min) { return buffer_.space(bytes_min); }
    void filled(std::size_t bytes) { buffer_.filled(bytes); }

    void feed(ByteView bytes) { buffer_.feed(bytes); }

    // Returns the next whole frame's payload, valid until the next call of any other member, or
    // nullopt if more bytes are needed. Fails with kCorrupt, for good, if the stream is damaged.
    Result<std::optional<ByteView>> next();

    // Like next(), for hot loops: it builds no Result for each frame. damage() returns the error.
    enum class Found : std::uint8_t { kFrame, kNothingYet, kDamage };
    Found find(ByteView& payload) {
        const std::size_t held = buffer_.size();
        if (held < kFrameHeaderBytes) {
            // Check the length as soon as it is here: do not wait for a frame that is too long.
            return held >= sizeof(std::uint32_t) && word_at(0) > payload_bytes_max_
                       ? Found::kDamage
                       : Found::kNothingYet;
        }
        const std::size_t length = word_at(0);
        if (length > held - kFrameHeaderBytes || length > payload_bytes_max_) {
            return length > payload_bytes_max_ ? Found::kDamage : Found::kNothingYet;
        }
        payload = {buffer_.data() + kFrameHeaderBytes, length};
        if (sum() != word_at(sizeof(std::uint32_t))) {
            return Found::kDamage;
        }
        buffer_.take(kFrameHeaderBytes + length);
        return Found::kFrame;
    }
    [[nodiscard]] Error damage() const;

    // Bytes held that belong to no frame handed out yet.
    [[nodiscard]] std::size_t pending() const { return buffer_.size(); }
    [[nodiscard]] std::size_t capacity() const { return buffer_.capacity(); }

private:
    [[nodiscard]] std::uint32_t word_at(std::size_t place) const {
        std::uint32_t word = 0;
        std::memcpy(&word, buffer_.data() + place, sizeof word);
        return word;
    }
    [[nodiscard]] std::uint32_t sum() const;

    std::size_t payload_bytes_max_;
    ReceiveBuffer buffer_;
};

// The first frame in both directions of a connection between peers: who calls, and whom it wants.
// The caller sends one and waits for the other's before it sends anything else, so that no frame
// reaches a node it was not meant for (an address may be reused, a configuration may be wrong).
//
//     0       4         5         13          21          29       37           45          53
//     +-------+---------+---------+-----------+-----------+--------+------------+-----------+
//     | magic | version | cluster | from node | from      | incar- | to node    | to        |
//     | DKVP  |         |         |           | reactor * | nation |            | reactor   |
//     +-------+---------+---------+-----------+-----------+--------+------------+-----------+
//     integers little-endian; this is the payload of an ordinary frame
//     * plus 2^32 on the connection for large frames

// Raise it when peers of two releases could no longer understand each other.
inline constexpr std::uint8_t kPeerProtocolVersion = 17;

inline constexpr std::size_t kHelloBytes = 53;

struct Party {
    NodeId node;
    base::ReactorId reactor;

    bool operator==(const Party&) const = default;
};

struct Hello {
    base::ClusterId cluster;
    Party from;
    std::uint64_t incarnation = 0;  // Changes with every start of the node.
    Party to;
    bool is_aside =
        false;  // The second connection, for large frames (world/network.h, send_aside).

    bool operator==(const Hello&) const = default;
};

Bytes encode_hello(const Hello& hello);

// kCorrupt when these are not the bytes of a hello, kInvalid when the peer speaks another version.
Result<Hello> decode_hello(ByteView payload);

// Fails with kInvalid if `theirs` comes from another cluster, or is not addressed to `me`.
Result<void> check_hello(const Hello& theirs, base::ClusterId cluster, Party me);

}  // namespace distkv::wire
