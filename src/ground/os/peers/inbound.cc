#include "os/peers/inbound.h"

namespace distkv::os {
namespace {

// One read. Larger gains nothing on loopback, and a thousand peers have a buffer each.
constexpr std::size_t kReadBytes = std::size_t{64} << 10;

// What one connection may read before the others have had their turn.
constexpr std::size_t kTurnBytesMax = 4 * kReadBytes;

// Decoded frames that may wait in the inbox. Further decoding waits until they are taken: with a
// few at a time the allocator reuses the same warm memory. (16 gains nothing; 900, a whole read,
// costs 60 % more CPU a frame.)
constexpr std::size_t kReadyFramesMax = 8;

}  // namespace

Inbound::Inbound(Peering& peering, Owner& owner, std::unique_ptr<Transport> transport)
    : peering_(peering),
      owner_(owner),
      transport_(std::move(transport)),
      alarm_(peering.alarms, [this] {
          ++peering_.counters.hellos_late;
          fail({Errc::kRetry, "the hello timed out"});
      }) {
    alarm_.set(peering_.world.mono_now() + peering_.options.hello_limit);
}

Inbound::~Inbound() {
    if (watched_) {
        peering_.poller.remove(transport_->socket().get(), *this);
    }
}

bool Inbound::watch() {
    watched_ = peering_.poller.add(transport_->socket().get(), *this).has_value();
    return watched_;
}

void Inbound::on_ready(Ready ready) {
    readable_ = readable_ || ready.readable;
    hung_up_ = hung_up_ || ready.hung_up;
    // A TLS handshake may wait for the socket to drain before it can read on.
    readable_ = readable_ || !hello_;
    if (!hello_left_.empty()) {
        if (auto written = write_hello(); !written) {
            fail(written.error());
            return;
        }
    }
    if (!waits_for_turn_) {
        take_turn();
    }
}

void Inbound::take_turn() {
    std::size_t budget = kTurnBytesMax;
    waits_for_turn_ = false;
    while (transport_) {
        const auto delivered = deliver();
        if (!delivered) {
            fail(delivered.error());
            return;
        }
        if (!*delivered || (readable_ && budget == 0)) {
            wait_for_turn();
            return;
        }
        if (!readable_) {
            return;
        }
        if (auto read = read_some(budget); !read) {
            fail(read.error());
            return;
        }
    }
}

void Inbound::deliver_on() {
    waits_for_turn_ = false;
    const auto delivered = deliver();
    if (!delivered) {
        fail(delivered.error());
    } else if (!*delivered || readable_) {
        wait_for_turn();
    }
}

void Inbound::wait_for_turn() {
    waits_for_turn_ = true;
    owner_.wants_turn(*this);
}

// Returns false if the inbox holds enough frames.
Result<bool> Inbound::deliver() {
    world::Inbox& inbox = owner_.inbox();
    ByteView payload;
    while (!hello_ || (inbox.size() < kReadyFramesMax && inbox.has_room())) {
        switch (decoder_.find(payload)) {
            case wire::FrameDecoder::Found::kNothingYet:
                return true;
            case wire::FrameDecoder::Found::kDamage:
                return std::unexpected(decoder_.damage());
            case wire::FrameDecoder::Found::kFrame:
                break;
        }
        if (hello_) [[likely]] {
            ++peering_.counters.frames_received;
            inbox.push(from_, payload);
        } else {
            TRY(greet(payload));
            if (!transport_) {
                return true;
            }
        }
    }
    return false;
}

Result<bool> Inbound::read_some(std::size_t& budget) {
    const auto moved = TRY(transport_->read(decoder_.space(hello_ ? kReadBytes : 256)));
    decoder_.filled(moved.bytes);
    budget -= std::min(budget, moved.bytes);
    // After a hang-up, keep reading: epoll gives no new edge for the end of the stream.
    readable_ = moved.bytes > 0 && (hung_up_ || !moved.blocked);
    return readable_;
}

Result<void> Inbound::greet(ByteView payload) {
    const wire::Hello theirs = TRY(wire::decode_hello(payload));
    if (theirs.cluster != peering_.cluster && peering_.options.on_foreign_hello) {
        peering_.options.on_foreign_hello(theirs);
    }
    const bool is_here = theirs.to.reactor.value < peering_.world.reactor_count();
    TRY(wire::check_hello(theirs, peering_.cluster,
                          {peering_.me.node, is_here ? theirs.to.reactor : peering_.me.reactor}));
    TRY(transport_->check_peer_is(theirs.from.node));
    if (theirs.to.reactor == peering_.me.reactor) {
        return answer(theirs);
    }
    owner_.pass_on(theirs, release());  // The caller sends nothing more until it has an answer.
    return {};
}

void Inbound::take_over(const wire::Hello& theirs) {
    if (const auto answered = answer(theirs); !answered) {
        fail(answered.error());
    }
}

Result<void> Inbound::answer(const wire::Hello& theirs) {
    hello_ = theirs;
    from_ = {.node = theirs.from.node, .reactor = theirs.from.reactor};
    decoder_.set_payload_bytes_max(base::limits::kFrameBytesMax);
    alarm_.clear();
    wire::append_frame(hello_left_, wire::encode_hello(peering_.hello_to(from_)));
    TRY(write_hello());
    owner_.became_peer(*this);
    return {};
}

Result<void> Inbound::write_hello() {
    const ByteView piece = hello_left_;
    hello_left_.erase(0, TRY(transport_->write({&piece, 1})).bytes);
    return {};
}

void Inbound::fail(const Error& why) {
    const bool damaged = why.code == Errc::kCorrupt;
    if (damaged) {
        peering_.world.mark(world::Mark::kFrameMalformed);
        ++peering_.counters.malformed;
    }
    if (why.code == Errc::kInvalid) {
        ++peering_.counters.hellos_refused;
    }
    if (hello_) {
        const auto& log = peering_.world.log();
        if (damaged) {
            log.warn("peer_sent_garbage", {{"peer", from_}, {"why", why}});
        } else {
            log.info("peer_left", {{"peer", from_}, {"why", why}});
        }
    } else if (const auto left_out = peering_.strangers.admit(peering_.world.mono_now())) {
        peering_.world.log().warn(
            "stranger_refused",
            {{"why", why}, {"from", peer_of(transport_->socket())}, {"left_out", *left_out}});
    }
    close();
}

void Inbound::close() {
    if (transport_) {
        release();
    }
}

std::unique_ptr<Transport> Inbound::release() {
    alarm_.clear();
    readable_ = false;
    if (std::exchange(watched_, false)) {
        peering_.poller.remove(transport_->socket().get(), *this);
    }
    owner_.closed(*this);
    return std::move(transport_);
}

}  // namespace distkv::os
