// The baseline for frames_bench.cc and streams_bench.cc, and nothing else: sockets, epoll and
// framing as one writes them by hand, without bounds, errors, reconnecting, tasks or timers. Not
// part of the product.
#pragma once

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <vector>

#include "base/check.h"
#include "base/crc32c.h"

namespace distkv::os::bare {

// A malloc'ed copy of a payload, or a view if `owned` is false.
struct Payload {
    bool owned;
    char* bytes;

    Payload(bool own, const char* from, std::size_t size)
        : owned(own), bytes(own ? static_cast<char*>(std::malloc(size)) : const_cast<char*>(from)) {
        if (owned) {
            std::memcpy(bytes, from, size);
        }
    }
    ~Payload() {
        if (owned) {
            std::free(bytes);
        }
    }
    Payload(const Payload&) = delete;
    Payload& operator=(const Payload&) = delete;
};

struct Wire {
    bool owned;
    int fd;
    int epoll;
    std::vector<char> in = std::vector<char>(std::size_t{64} << 10);
    std::size_t held = 0;
    std::vector<char> out;
    std::size_t sent = 0;

    Wire(int socket, bool own) : owned(own), fd(socket), epoll(::epoll_create1(0)) {
        watch(EPOLL_CTL_ADD, EPOLLIN);
        out.reserve(std::size_t{256} << 10);
    }
    ~Wire() {
        ::close(epoll);
        ::close(fd);
    }
    Wire(const Wire&) = delete;
    Wire& operator=(const Wire&) = delete;

    void watch(int operation, std::uint32_t events) const {
        epoll_event event{};
        event.events = events;
        CHECK(::epoll_ctl(epoll, operation, fd, &event) == 0);
    }

    void put(const char* payload, std::uint32_t size) {
        const std::size_t at = out.size();
        out.resize(at + 8 + size);
        std::memcpy(out.data() + at, &size, 4);
        std::memcpy(out.data() + at + 8, payload, size);
        const std::uint32_t sum = base::crc32c({payload, size}, base::crc32c({out.data() + at, 4}));
        std::memcpy(out.data() + at + 4, &sum, 4);
    }

    // True when all is written.
    bool flush() {
        while (sent < out.size()) {
            const ssize_t wrote = ::send(fd, out.data() + sent, out.size() - sent, MSG_NOSIGNAL);
            if (wrote < 0) {
                CHECK(errno == EAGAIN || errno == EPIPE || errno == ECONNRESET);
                return false;
            }
            sent += static_cast<std::size_t>(wrote);
        }
        out.clear();
        sent = 0;
        return true;
    }

    // Waits, reads once, and calls the handler for every whole frame.
    void wait(void (*handler)(void*, const char*, std::uint32_t), void* context) {
        const bool blocked = !out.empty();
        if (blocked) {
            watch(EPOLL_CTL_MOD, EPOLLIN | EPOLLOUT);
        }
        epoll_event event{};
        const int count = ::epoll_wait(epoll, &event, 1, 10);
        if (blocked) {
            watch(EPOLL_CTL_MOD, EPOLLIN);
        }
        if (count <= 0 || (event.events & EPOLLIN) == 0) {
            return;
        }
        const ssize_t got = ::recv(fd, in.data() + held, in.size() - held, 0);
        held += got > 0 ? static_cast<std::size_t>(got) : 0;
        std::size_t at = 0;
        while (held - at >= 8) {
            std::uint32_t size = 0;
            std::uint32_t claimed = 0;
            std::memcpy(&size, in.data() + at, 4);
            std::memcpy(&claimed, in.data() + at + 4, 4);
            CHECK(size <= 4096);
            if (held - at < 8 + size) {
                break;
            }
            const char* payload = in.data() + at + 8;
            CHECK(base::crc32c({payload, size}, base::crc32c({in.data() + at, 4})) == claimed);
            const Payload mine(owned, payload, size);
            handler(context, mine.bytes, size);
            at += 8 + size;
        }
        std::memmove(in.data(), in.data() + at, held - at);
        held -= at;
    }
};

struct LoopbackListener {
    int fd = ::socket(AF_INET, SOCK_STREAM, 0);
    sockaddr_in at{};

    LoopbackListener() {
        at.sin_family = AF_INET;
        at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
        socklen_t size = sizeof at;
        CHECK(::bind(fd, reinterpret_cast<sockaddr*>(&at), size) == 0);
        CHECK(::listen(fd, 128) == 0);
        CHECK(::getsockname(fd, reinterpret_cast<sockaddr*>(&at), &size) == 0);
    }
    ~LoopbackListener() { ::close(fd); }
    LoopbackListener(const LoopbackListener&) = delete;
    LoopbackListener& operator=(const LoopbackListener&) = delete;
};

inline void prepare(int fd) {
    const int one = 1;
    CHECK(::setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one) == 0);
    CHECK(::fcntl(fd, F_SETFL, O_NONBLOCK) == 0);
}

inline int connect_to(const sockaddr_in& at) {
    const int fd = ::socket(AF_INET, SOCK_STREAM, 0);
    CHECK(::connect(fd, reinterpret_cast<const sockaddr*>(&at), sizeof at) == 0);
    prepare(fd);
    return fd;
}

inline std::array<int, 2> loopback_pair() {
    const LoopbackListener listener;
    const int calling = connect_to(listener.at);
    const int answering = ::accept(listener.fd, nullptr, nullptr);
    prepare(answering);
    return {calling, answering};
}

// Many connections in one epoll, each with a fixed buffer; a handler gets what one recv brought.
struct Crowd {
    int epoll = ::epoll_create1(0);
    std::vector<int> fds;
    std::vector<char> in = std::vector<char>(std::size_t{64} << 10);

    Crowd() = default;
    ~Crowd() {
        for (const int fd : fds) {
            ::close(fd);
        }
        ::close(epoll);
    }
    Crowd(const Crowd&) = delete;
    Crowd& operator=(const Crowd&) = delete;

    void add(int fd) {
        epoll_event event{};
        event.events = EPOLLIN;
        event.data.u64 = fds.size();
        CHECK(::epoll_ctl(epoll, EPOLL_CTL_ADD, fd, &event) == 0);
        fds.push_back(fd);
    }

    // Only for data that fits into the socket's buffer, as all data here does.
    static void put(int fd, const char* bytes, std::size_t size) {
        const ssize_t sent = ::send(fd, bytes, size, MSG_NOSIGNAL);
        CHECK(sent == static_cast<ssize_t>(size) || errno == EPIPE || errno == ECONNRESET);
    }

    // Waits, and reads once from each connection that has something.
    void wait(void (*handler)(void*, std::size_t index, const char*, std::size_t), void* context) {
        std::array<epoll_event, 64> events;
        const int count = ::epoll_wait(epoll, events.data(), static_cast<int>(events.size()), 10);
        for (int i = 0; i < count; ++i) {
            const std::size_t index = events[static_cast<std::size_t>(i)].data.u64;
            const ssize_t got = ::recv(fds[index], in.data(), in.size(), 0);
            if (got > 0) {
                handler(context, index, in.data(), static_cast<std::size_t>(got));
            }
        }
    }
};

}  // namespace distkv::os::bare
