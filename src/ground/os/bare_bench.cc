// The bare loop that `./dev bench cluster` prints beside each row: it reads, appends, syncs and
// answers, on one thread. It shows how fast a durable server can be on this machine.
//
// Usage: os_bare_bench lead PORT LOG [FOLLOWER_PORT...]    serves SET and GET in Redis' protocol
//        os_bare_bench follow PORT LOG                     keeps a copy of a leader's log
//
// A request is answered when all that came before it is synced on a majority of the processes.
// A table holds the latest values for GET. Everything else is left out: checksums, elections,
// recovery, and a store that takes over before the log is written again. Both listen on loopback
// only and trust who connects.
#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <unistd.h>

#include <cstdio>
#include <cstring>

#include "base/prelude.h"

namespace {

constexpr std::size_t kLogBytes = 64 << 20;
constexpr std::size_t kReadBytes = 1 << 20;
constexpr std::size_t kSlots = 1 << 21;  // Twice the keys that the benchmark writes.

std::size_t number_in(std::string_view text) {
    std::size_t number = 0;
    CHECK(std::from_chars(text.begin(), text.end(), number).ec == std::errc{});
    return number;
}

// ---- Sockets and the log ----------------------------------------------------------------------

enum class End : std::uint8_t { kListens, kConnects };

// Accepted sockets inherit TCP_NODELAY.
int open_socket(End end, std::string_view port) {
    const int fd = ::socket(AF_INET, SOCK_STREAM, 0);
    const int yes = 1;
    CHECK(::setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes) == 0);
    const sockaddr_in loopback{.sin_family = AF_INET,
                               .sin_port = htons(static_cast<std::uint16_t>(number_in(port))),
                               .sin_addr = {htonl(INADDR_LOOPBACK)}};
    const auto* address = reinterpret_cast<const sockaddr*>(&loopback);
    if (end == End::kConnects) {
        CHECK(::connect(fd, address, sizeof loopback) == 0);
    } else {
        CHECK(::bind(fd, address, sizeof loopback) == 0);
        CHECK(::listen(fd, SOMAXCONN) == 0);
    }
    return fd;
}

// Empty: the other side has gone.
std::string_view receive(int fd, std::string& buffer) {
    const ssize_t size = ::recv(fd, buffer.data(), buffer.size(), 0);
    return {buffer.data(), static_cast<std::size_t>(std::max<ssize_t>(size, 0))};
}

// The socket blocks until it has taken everything. The next `receive` notices a failure.
void send_all(int fd, std::string_view bytes) {
    ::send(fd, bytes.data(), bytes.size(), MSG_NOSIGNAL);
}

// The file is written round and round, as DistKV reuses its segments. It never grows, so a sync
// writes no metadata.
class Log {
public:
    explicit Log(const char* path) : fd_(::open(path, O_WRONLY | O_CREAT | O_TRUNC, 0600)) {
        // Larger writes make larger pages in the kernel's cache, and a sync writes whole pages.
        const std::string zeros(4096, '\0');
        for (std::size_t at = 0; at < kLogBytes; at += zeros.size()) {
            CHECK(::write(fd_, zeros.data(), zeros.size()) == std::ssize(zeros));
        }
        CHECK(::fsync(fd_) == 0);
    }

    void append_and_sync(std::string_view bytes) {
        const auto at = static_cast<off_t>(synced_ % kLogBytes);
        CHECK(::pwrite(fd_, bytes.data(), bytes.size(), at) == std::ssize(bytes));
        CHECK(::fdatasync(fd_) == 0);
        synced_ += bytes.size();
    }

    [[nodiscard]] std::uint64_t synced() const { return synced_; }

private:
    int fd_;
    std::uint64_t synced_ = 0;
};

// ---- Requests and values ----------------------------------------------------------------------

struct Request {
    std::string_view whole;
    std::string_view key;
    std::string_view value;  // Of a SET, with its framing: this is the answer to a GET.
};

// The first request of the input; nothing if only a part of it has come.
std::optional<Request> parse(std::string_view input) {
    // redis-benchmark begins with CONFIG GET. That passes for a GET of a missing key.
    constexpr std::string_view kConfig = "*3\r\n$6\r\nCONFIG\r\n$3\r\nGET\r\n";
    constexpr std::string_view kGet = "*2\r\n$3\r\nGET\r\n";
    const bool is_config = input.starts_with(kConfig);
    std::size_t at = is_config ? kConfig.size() : kGet.size();
    const auto take_bulk = [&]() -> std::string_view {
        const std::size_t line_end = input.find('\n', at);
        if (line_end == std::string_view::npos) {
            return {};
        }
        const std::size_t begin = std::exchange(at, line_end + number_in(input.substr(at + 1)) + 3);
        return at <= input.size() ? input.substr(begin, at - begin) : std::string_view();
    };
    const std::string_view key = take_bulk();
    if (key.empty()) {
        return std::nullopt;
    }
    if (is_config || input.starts_with(kGet)) {
        return Request{.whole = input.substr(0, at), .key = key};
    }
    CHECK(input.starts_with("*3\r\n$3\r\nSET\r\n"));
    const std::string_view value = take_bulk();
    if (value.empty()) {
        return std::nullopt;
    }
    return Request{.whole = input.substr(0, at), .key = key, .value = value};
}

// A slot holds a key and then its value. Keys have their framing, so none begins with another.
class Values {
public:
    void set(const Request& request) {
        std::string& slot = slot_of(request.key);
        keys_ += slot.empty() ? 1 : 0;
        CHECK(keys_ < kSlots);
        slot.assign(request.key).append(request.value);
    }

    std::string_view get(std::string_view key) {
        const std::string_view slot = slot_of(key);
        return slot.empty() ? "$-1\r\n" : slot.substr(key.size());
    }

private:
    std::string& slot_of(std::string_view key) {
        std::size_t at = std::hash<std::string_view>()(key) % kSlots;
        while (!slots_[at].empty() && !slots_[at].starts_with(key)) {
            at = (at + 1) % kSlots;
        }
        return slots_[at];
    }

    std::vector<std::string> slots_{kSlots};
    std::size_t keys_ = 0;
};

// ---- The two loops ----------------------------------------------------------------------------

// A follower acknowledges with the count of bytes that it has synced, in eight bytes.
[[noreturn]] void follow(std::string_view port, Log log) {
    const int listener = open_socket(End::kListens, port);
    std::string buffer(kReadBytes, '\0');
    while (true) {
        const int leader = ::accept(listener, nullptr, nullptr);
        for (std::string_view bytes; !(bytes = receive(leader, buffer)).empty();) {
            log.append_and_sync(bytes);
            const std::uint64_t synced = log.synced();
            send_all(leader, {reinterpret_cast<const char*>(&synced), sizeof synced});
        }
        ::close(leader);
    }
}

class Leader {
public:
    Leader(std::string_view port, Log log)
        : log_(log), listener_(watch(open_socket(End::kListens, port))) {}

    void add_follower(std::string_view port) {
        followers_[watch(open_socket(End::kConnects, port))] = 0;
    }

    [[noreturn]] void run() {
        std::array<epoll_event, 1024> events{};
        while (true) {
            const int count = ::epoll_wait(epoll_, events.data(), events.size(), -1);
            for (int i = 0; i < count; ++i) {
                read(events[i].data.fd);
            }
            answer();  // What followers have just acknowledged does not wait for the next sync.
            if (!batch_.empty()) {
                for (const auto& [fd, synced] : followers_) {
                    send_all(fd, batch_);
                }
                log_.append_and_sync(batch_);
                batch_.clear();
                answer();
            }
        }
    }

private:
    struct Answers {
        int client;
        std::uint64_t after;  // They leave when a majority has synced so many bytes.
        std::string text;
    };

    [[nodiscard]] int watch(int fd) const {
        epoll_event event{.events = EPOLLIN, .data = {.fd = fd}};
        CHECK(::epoll_ctl(epoll_, EPOLL_CTL_ADD, fd, &event) == 0);
        return fd;
    }

    void read(int fd) {
        if (fd == listener_) {
            unread_[watch(::accept(listener_, nullptr, nullptr))].clear();
            return;
        }
        const std::string_view bytes = receive(fd, buffer_);
        std::string& input = unread_[fd].append(bytes);
        if (followers_.contains(fd)) {
            CHECK(!bytes.empty());
            constexpr std::size_t kSize = sizeof(std::uint64_t);
            for (; input.size() >= kSize; input.erase(0, kSize)) {
                std::memcpy(&followers_[fd], input.data(), kSize);
            }
        } else if (bytes.empty()) {
            std::erase_if(waiting_, [fd](const Answers& each) { return each.client == fd; });
            ::close(fd);
        } else {
            input.erase(0, serve(fd, input));
        }
    }

    // Returns how many bytes of the input were whole requests.
    std::size_t serve(int client, std::string_view input) {
        std::string text;
        std::size_t used = 0;
        while (const std::optional<Request> request = parse(input.substr(used))) {
            used += request->whole.size();
            if (request->value.empty()) {
                text += values_.get(request->key);
            } else {
                batch_ += request->whole;
                values_.set(*request);
                text += "+OK\r\n";
            }
        }
        waiting_.push_back({client, log_.synced() + batch_.size(), std::move(text)});
        return used;
    }

    [[nodiscard]] bool majority_has(std::uint64_t bytes) const {
        std::size_t copies = log_.synced() >= bytes ? 1 : 0;
        for (const auto& [fd, synced] : followers_) {
            copies += synced >= bytes ? 1 : 0;
        }
        return 2 * copies > followers_.size() + 1;
    }

    void answer() {
        for (; !waiting_.empty() && majority_has(waiting_.front().after); waiting_.pop_front()) {
            send_all(waiting_.front().client, waiting_.front().text);
        }
    }

    Log log_;
    int epoll_ = ::epoll_create1(0);
    int listener_;
    std::map<int, std::uint64_t> followers_;  // What each has synced, by its socket.
    std::map<int, std::string> unread_;       // The beginning of a message, by its socket.
    std::string buffer_ = std::string(kReadBytes, '\0');
    std::string batch_;  // The SETs of this pass.
    std::deque<Answers> waiting_;
    Values values_;
};

}  // namespace

int main(int argc, char** argv) {
    const std::string_view role = argc >= 4 ? argv[1] : "";
    if (role == "follow") {
        follow(argv[2], Log(argv[3]));
    }
    if (role == "lead") {
        Leader leader(argv[2], Log(argv[3]));
        for (int i = 4; i < argc; ++i) {
            leader.add_follower(argv[i]);
        }
        leader.run();
    }
    std::puts("This is a yardstick: ./dev bench cluster starts it and measures it.");
    return 2;
}
