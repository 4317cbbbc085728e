// Owns a file descriptor, and closes it.
#pragma once

#include <unistd.h>

#include <cerrno>
#include <system_error>

#include "base/prelude.h"

namespace distkv::os {

class Fd {
public:
    Fd() = default;
    explicit Fd(int fd) : fd_(fd) {}
    Fd(Fd&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
    Fd& operator=(Fd&& other) noexcept {
        if (this != &other) {
            reset();
            fd_ = std::exchange(other.fd_, -1);
        }
        return *this;
    }
    ~Fd() { reset(); }

    void reset() {
        if (fd_ >= 0) {
            ::close(std::exchange(fd_, -1));
        }
    }
    [[nodiscard]] int get() const { return fd_; }
    explicit operator bool() const { return fd_ >= 0; }

private:
    int fd_ = -1;
};

// What an errno means, to people and to a socket that must not block.

// "cannot open a/b: No such file or directory"
inline std::string errno_text(std::string_view what, int error) {
    return std::string(what) + ": " + std::generic_category().message(error);
}

inline bool would_block(int error) {
    return error == EAGAIN || error == EWOULDBLOCK;
}

}  // namespace distkv::os
