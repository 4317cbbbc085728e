#include "os/stream.h"

#include <sys/socket.h>

#include <cerrno>

namespace distkv::os {

Stream::Stream(Streaming& streaming, Fd socket, const SocketAddress& peer, Made made)
    : streaming_(streaming),
      socket_(std::move(socket)),
      peer_(peer),
      reading_(streaming.world.scheduler(), false),  // Epoll says at once what is there already.
      writing_(streaming.world.scheduler(), made == Made::kConnected) {}

Stream::~Stream() {
    CHECK(!reading_.only.in_use() && !writing_.only.in_use(),
          "a stream ends in the middle of a read or write");
    if (watched_) {
        streaming_.poller.remove(socket_.get(), *this);
    }
}

Result<void> Stream::watch() {
    TRY(streaming_.poller.add(socket_.get(), *this));
    watched_ = true;
    return {};
}

void Stream::on_ready(Ready ready) {
    hung_up_ = hung_up_ || ready.hung_up;
    if (ready.readable) {
        reading_.set_ready();
    }
    if (ready.writable) {
        writing_.set_ready();
    }
}

Task<Result<void>> Stream::connected() {
    const world::Exclusive::Use use(writing_.only);
    while (!writing_.ready) {
        co_await writing_.wait();
    }
    co_return finish_connect(socket_);
}

Task<Result<Bytes>> Stream::read(std::size_t bytes_max) {
    CHECK(bytes_max > 0);
    const world::Exclusive::Use use(reading_.only);
    if (reading_.must_rest()) {
        co_await streaming_.world.yield();
    }
    for (;;) {
        while (!reading_.ready) {
            co_await reading_.wait();
        }
        if (auto bytes = CO_TRY(try_read(bytes_max))) {
            co_return *std::move(bytes);
        }
    }
}

// Returns nullopt if the kernel has no more data for now.
Result<std::optional<Bytes>> Stream::try_read(std::size_t bytes_max) {
    std::vector<char>& landing = streaming_.landing;
    const std::size_t wanted = std::min(bytes_max, landing.size());
    ssize_t got = 0;
    do {
        got = ::recv(socket_.get(), landing.data(), wanted, 0);
    } while (got < 0 && errno == EINTR);
    if (got > 0) {
        const auto bytes = static_cast<std::size_t>(got);
        reading_.spend(bytes);
        // A short read has drained the socket. But keep reading after a hang-up: epoll gives no new
        // edge for the end of the stream.
        reading_.ready = bytes == wanted || hung_up_;
        return Bytes(landing.data(), bytes);
    }
    if (got < 0 && !would_block(errno)) {
        return broken("recv", errno);
    }
    if (!broken_.empty()) {
        return fail(Errc::kUnknown, broken_);
    }
    if (got == 0) {
        return Bytes();
    }
    reading_.ready = false;
    return std::nullopt;
}

Task<Result<void>> Stream::write(Bytes bytes) {
    CHECK(!finished_, "a write after the end");
    const world::Exclusive::Use use(writing_.only);
    ByteView left = bytes;
    co_await streaming_.pass_ends.wait();
    while (!left.empty()) {
        if (writing_.must_rest()) {
            co_await streaming_.world.yield();
        }
        while (!writing_.ready) {
            co_await writing_.wait();
        }
        left.remove_prefix(CO_TRY(try_write(left)));
    }
    co_return Result<void>();
}

Result<std::size_t> Stream::try_write(ByteView bytes) {
    if (!broken_.empty()) {
        return fail(Errc::kUnknown, broken_);
    }
    ssize_t sent = 0;
    do {
        sent = ::send(socket_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
    } while (sent < 0 && errno == EINTR);
    if (sent < 0 && !would_block(errno)) {
        return broken("send", errno);
    }
    const auto taken = static_cast<std::size_t>(std::max<ssize_t>(sent, 0));
    writing_.spend(taken);
    writing_.ready = taken == bytes.size();
    return taken;
}

Task<Result<void>> Stream::finish() {
    CHECK(!std::exchange(finished_, true), "finished twice");
    const world::Exclusive::Use use(writing_.only);
    if (!broken_.empty()) {
        co_return fail(Errc::kUnknown, broken_);
    }
    if (!MUTANT(stream_forgets_half_close) && ::shutdown(socket_.get(), SHUT_WR) != 0) {
        co_return broken("shutdown", errno);
    }
    co_return Result<void>();
}

std::unexpected<Error> Stream::broken(const char* call, int error) {
    broken_ = errno_text(call, error);
    return fail(Errc::kUnknown, broken_);
}

}  // namespace distkv::os
