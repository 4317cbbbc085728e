#include "os/peers/outbound.h"

#include <cstring>

namespace distkv::os {
namespace {

// Chunks of this size saturate loopback; larger ones leave the cache before they are sent.
constexpr std::size_t kChunkBytesMax = std::size_t{64} << 10;

// From here on, copying a payload costs more than a piece of its own.
constexpr std::size_t kOwnChunkBytesMin = std::size_t{16} << 10;

// The frames of a chunk expire together, so a chunk is closed when its first frame is this old.
constexpr Duration kChunkSpanMax = 100ms;

}  // namespace

std::size_t Outbox::Chunk::frames() const {
    if (!body.empty()) {
        return 1;
    }
    std::size_t count = 0;
    for (std::size_t at = 0; at < used; ++count) {
        at += wire::frame_size_at(head().substr(at));
    }
    return count;
}

bool Outbox::push(Bytes&& payload, MonoTime now) {
    const std::size_t size = wire::kFrameHeaderBytes + payload.size();
    if (bytes_ + size > base::limits::kPeerOutboxBytesMax) {
        return false;
    }
    bytes_ += size;
    if (payload.size() >= kOwnChunkBytesMin) {
        push_large(std::move(payload), now);
        return true;
    }
    if (open_ == nullptr || open_->used + size > kChunkBytesMax ||
        now - open_->queued >= kChunkSpanMax) {
        open_chunk(now);
    }
    wire::write_frame(open_->memory.get() + open_->used, payload);
    open_->used += size;
    return true;
}

void Outbox::push_large(Bytes payload, MonoTime now) {
    auto header = std::make_unique<char[]>(wire::kFrameHeaderBytes);
    std::ranges::copy(wire::frame_header(payload), header.get());
    chunks_.push_back({.memory = std::move(header),
                       .used = wire::kFrameHeaderBytes,
                       .body = std::move(payload),
                       .queued = now});
    open_ = nullptr;
}

void Outbox::open_chunk(MonoTime now) {
    auto memory =
        spare_ ? std::move(spare_) : std::make_unique_for_overwrite<char[]>(kChunkBytesMax);
    chunks_.push_back({.memory = std::move(memory), .used = 0, .body = {}, .queued = now});
    open_ = &chunks_.back();
}

std::size_t Outbox::gather(std::span<ByteView> pieces) const {
    std::size_t count = 0;
    std::size_t skip = sent_;
    for (const Chunk& chunk : chunks_) {
        for (const ByteView part : {chunk.head(), ByteView(chunk.body)}) {
            if (skip >= part.size()) {
                skip -= part.size();
                continue;
            }
            if (count == pieces.size()) {
                return count;
            }
            pieces[count++] = part.substr(std::exchange(skip, 0));
        }
    }
    return count;
}

void Outbox::sent(std::size_t bytes) {
    CHECK(bytes <= bytes_);
    bytes_ -= bytes;
    sent_ += bytes;
    while (!chunks_.empty() && sent_ >= chunks_.front().size()) {
        sent_ -= chunks_.front().size();
        if (chunks_.front().body.empty()) {
            spare_ = std::move(chunks_.front().memory);
        }
        pop_chunk();
    }
    CHECK(bytes_ > 0 || (chunks_.empty() && sent_ == 0));
}

void Outbox::rewind() {
    if (sent_ == 0) {
        return;
    }
    Chunk& first = chunks_.front();
    if (!first.body.empty()) {
        bytes_ += std::exchange(sent_, 0);
        return;
    }
    std::size_t whole = 0;
    for (std::size_t next = 0; next <= sent_;
         next += wire::frame_size_at(first.head().substr(next))) {
        whole = next;
    }
    bytes_ += std::exchange(sent_, 0) - whole;
    first.used -= whole;
    std::memmove(first.memory.get(), first.memory.get() + whole, first.used);
}

void Outbox::pop_chunk() {
    if (&chunks_.front() == open_) {
        open_ = nullptr;
    }
    chunks_.pop_front();
}

std::size_t Outbox::drop_older_than(MonoTime oldest) {
    std::size_t frames = 0;
    while (!chunks_.empty() && sent_ == 0 && chunks_.front().queued < oldest) {
        frames += chunks_.front().frames();
        bytes_ -= chunks_.front().size();
        pop_chunk();
    }
    return frames;
}

Outbound::Outbound(Peering& peering, const world::Address& peer, Endpoint endpoint, bool is_aside)
    : peering_(peering),
      peer_(peer),
      is_aside_(is_aside),
      endpoint_(std::move(endpoint)),
      far_alarm_(peering.alarms, [this] { pass_on_far(); }),
      backoff_(peering.options.backoff_min),
      alarm_(peering.alarms,
             [this] {
                 if (state_ == State::kBackingOff) {
                     state_ = State::kIdle;
                     drop_stale(peering_.world.mono_now());
                     begin();
                 } else {
                     fail({Errc::kRetry,
                           state_ == State::kHello ? "the hello timed out" : "nobody answers"});
                 }
             }),
      room_signal_(peering.world.scheduler()) {}

Outbound::~Outbound() {
    if (transport_) {
        peering_.poller.remove(transport_->socket().get(), *this);
    }
}

void Outbound::set_endpoint(Endpoint endpoint) {
    if (endpoint == endpoint_) {
        return;
    }
    endpoint_ = std::move(endpoint);
    absence_logged_ = refusal_logged_ = false;
    backoff_ = peering_.options.backoff_min;
    if (state_ == State::kBackingOff) {
        alarm_.set(peering_.world.mono_now());
    }
}

bool Outbound::send_far(Bytes&& payload, MonoTime now) {
    const auto more = peering_.options.extra_delay(endpoint_);
    if (!more) {
        return true;
    }
    if (*more == Duration::zero() && far_.empty()) {
        return outbox_.push(std::move(payload), now);
    }
    const std::size_t bytes = payload.size() + wire::kFrameHeaderBytes;
    if (far_bytes_ + outbox_.bytes() + bytes > base::limits::kPeerOutboxBytesMax) {
        return false;
    }
    if (far_.empty()) {
        far_alarm_.set(now + *more);
    }
    far_bytes_ += bytes;
    far_.push_back({now + *more, std::move(payload)});
    return true;
}

void Outbound::pass_on_far() {
    const MonoTime now = peering_.world.mono_now();
    const bool arrives = peering_.options.extra_delay(endpoint_).has_value();
    while (!far_.empty() && far_.front().due <= now) {
        far_bytes_ -= far_.front().payload.size() + wire::kFrameHeaderBytes;
        const bool has_room = !arrives || outbox_.push(std::move(far_.front().payload), now);
        CHECK(has_room, "what is under way counts as being in the outbox");
        far_.pop_front();
    }
    if (!far_.empty()) {
        far_alarm_.set(far_.front().due);
    }
    flush(now);
    wake_if_room();
}

void Outbound::flush(MonoTime now) {
    flush_wanted_ = false;
    if (state_ == State::kOpen) {
        if (writable_) {
            advance();
        }
    } else {
        drop_stale(now);
        begin();
    }
}

void Outbound::begin() {
    if (state_ != State::kIdle || outbox_.empty()) {
        return;
    }
    state_ = State::kResolving;
    if (is_numeric(endpoint_)) {
        connect(resolve(endpoint_));
        return;
    }
    peering_.resolve_off_reactor(endpoint_,
                                 [this, alive = std::weak_ptr(alive_)](Peering::Addresses found) {
                                     if (alive.lock() && state_ == State::kResolving) {
                                         connect(std::move(found));
                                     }
                                 });
}

void Outbound::connect(Peering::Addresses found) {
    if (!found) {
        fail(found.error());
        return;
    }
    CHECK(!found->empty());
    // A name may stand for several addresses: each attempt tries the next.
    auto socket = begin_connect((*found)[attempts_++ % found->size()], peering_.options.socket);
    if (!socket) {
        fail(socket.error());
        return;
    }
    if (auto added = peering_.poller.add(socket->get(), *this); !added) {
        fail(added.error());
        return;
    }
    transport_ = peering_.calling(std::move(*socket));
    hello_left_.clear();
    wire::Hello hello = peering_.hello_to(peer_);
    hello.is_aside = is_aside_;
    wire::append_frame(hello_left_, wire::encode_hello(hello));
    decoder_ = wire::FrameDecoder(wire::kHelloBytes);
    writable_ = false;
    state_ = State::kConnecting;
    alarm_.set(peering_.world.mono_now() + peering_.options.connect_limit);
}

void Outbound::on_ready(Ready ready) {
    if (state_ == State::kConnecting && !ready.writable) {
        return;
    }
    writable_ = true;
    if (state_ == State::kConnecting) {
        if (auto connected = finish_connect(transport_->socket()); !connected) {
            fail(connected.error());
            return;
        }
        state_ = State::kHello;
        alarm_.set(peering_.world.mono_now() + peering_.options.hello_limit);
    }
    if (state_ == State::kOpen && ready.readable) {
        if (auto silent = expect_silence(); !silent) {
            fail(silent.error());
            return;
        }
    }
    advance();
}

void Outbound::advance() {
    if (state_ == State::kHello) {
        if (auto exchanged = exchange_hello(); !exchanged) {
            fail(exchanged.error());
            return;
        }
    }
    if (state_ == State::kOpen) {
        if (auto written = write_frames(); !written) {
            fail(written.error());
        }
    }
}

Result<void> Outbound::exchange_hello() {
    if (!hello_left_.empty()) {
        const ByteView piece = hello_left_;
        hello_left_.erase(0, TRY(transport_->write({&piece, 1})).bytes);
    }
    return read_hello();
}

Result<void> Outbound::read_hello() {
    for (;;) {
        if (const auto frame = TRY(decoder_.next())) {
            const wire::Hello theirs = TRY(wire::decode_hello(*frame));
            TRY(wire::check_hello(theirs, peering_.cluster,
                                  {.node = peering_.me.node, .reactor = peering_.me.reactor}));
            if (theirs.from != wire::Party{.node = peer_.node, .reactor = peer_.reactor}) {
                return base::fail(Errc::kInvalid, "someone else answered");
            }
            TRY(transport_->check_peer_is(peer_.node));
            break;
        }
        const auto moved = TRY(transport_->read(decoder_.space(wire::kHelloBytes)));
        decoder_.filled(moved.bytes);
        if (moved.bytes == 0) {
            return {};
        }
    }
    state_ = State::kOpen;
    alarm_.clear();
    backoff_ = peering_.options.backoff_min;
    absence_logged_ = refusal_logged_ = false;
    ++peering_.counters.connects;
    drop_stale(peering_.world.mono_now());
    peering_.world.log().info("peer_connected", {{"peer", peer_}, {"at", endpoint_}});
    return expect_silence();
}

// The peer sends nothing after its hello, so a read only detects that it has gone. Under TLS the
// read also lets the transport handle its own messages.
Result<void> Outbound::expect_silence() {
    std::array<char, 64> buffer;
    const auto moved = TRY(transport_->read(buffer));
    if (moved.bytes > 0 || decoder_.pending() > 0) {
        return base::fail(Errc::kCorrupt, "the peer sent more than its hello");
    }
    return {};
}

Result<void> Outbound::write_frames() {
    std::array<ByteView, kPiecesMax> pieces;
    while (!outbox_.empty()) {
        const std::size_t count = outbox_.gather(pieces);
        const auto moved = TRY(transport_->write({pieces.data(), count}));
        outbox_.sent(moved.bytes);
        if (moved.blocked) {
            writable_ = false;
            break;
        }
    }
    wake_if_room();
    return {};
}

void Outbound::fail(const Error& why) {
    const bool was_open = state_ == State::kOpen;
    const bool was_greeting = state_ == State::kHello;
    if (transport_) {
        peering_.poller.remove(transport_->socket().get(), *this);
        transport_.reset();
    }
    outbox_.rewind();
    ++(was_open ? peering_.counters.disconnects : peering_.counters.connect_failures);
    if (why.code == Errc::kInvalid || why.code == Errc::kCorrupt) {
        ++peering_.counters.hellos_refused;
    }
    // Log an unreachable peer once, not for each attempt. Log a peer that refuses us once, too.
    if (was_open || !std::exchange(was_greeting ? refusal_logged_ : absence_logged_, true)) {
        peering_.world.log().warn(was_open       ? "peer_disconnected"
                                  : was_greeting ? "peer_refused"
                                                 : "peer_unreachable",
                                  {{"peer", peer_}, {"at", endpoint_}, {"why", why}});
    }
    back_off();
}

void Outbound::back_off() {
    const auto jitter = static_cast<std::uint64_t>(backoff_.count() / 2 + 1);
    const auto wait = backoff_ / 2 + Duration(peering_.rng.below(jitter));
    backoff_ = std::min(2 * backoff_, peering_.options.backoff_max);
    state_ = State::kBackingOff;
    alarm_.set(peering_.world.mono_now() + wait);
}

void Outbound::drop_stale(MonoTime now) {
    peering_.counters.frames_stale += outbox_.drop_older_than(now - peering_.options.frame_age_max);
    wake_if_room();
}

void Outbound::wake_if_room() {
    if (room_signal_.has_waiters() && at_most_half_full()) {
        room_signal_.wake_all();
    }
}

}  // namespace distkv::os
