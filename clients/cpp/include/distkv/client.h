// A client of DistKV, with consistency levels, a session, and a cache whose staleness is bounded.
// A Client is one connection, for one thread at a time. It never repeats a request.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

namespace distkv::client {

// kDefault is the keyspace's level. For `bounded`, see Client::get_within().
enum class Level { kDefault, kStrong, kQuorum, kCausal, kSession, kPrefix, kEventual, kNone };

struct Options {
    std::string keyspace = "default";
    std::string user = "default";
    std::string password;
    std::string ca_file;  // If set, the client speaks TLS, and trusts this authority.
    std::size_t cache_bytes = 64 << 20;  // 0: there is no cache.
    std::chrono::milliseconds connect_timeout{2000};
    std::chrono::milliseconds timeout{35'000};  // Of silence. A node gives up after 30 s.
};

class Error : public std::runtime_error {
public:
    enum class Kind {
        kRefused,  // The text is the server's error, or says what is wrong with the call.
        kRetry,    // Nothing has happened. The same request may succeed later.
        kUnknown,  // A write may or may not have happened.
    };
    Error(Kind kind, const std::string& text) : runtime_error(text), kind_(kind) {}
    [[nodiscard]] Kind kind() const { return kind_; }

private:
    Kind kind_;
};

using Command = std::vector<std::string>;

struct Reply {
    enum class Kind { kNull, kText, kInteger, kList, kError, kPush };
    Kind kind = Kind::kNull;
    std::string text;  // Also of an error, or a floating-point number.
    std::int64_t integer = 0;
    std::vector<Reply> items;  // A map has its keys and values in turn.
};

struct Counts {
    std::uint64_t hits = 0;  // Of get_within().
    std::uint64_t misses = 0;
    std::uint64_t round_trips = 0;

    [[nodiscard]] double hit_rate() const {
        return hits == 0 ? 0 : static_cast<double>(hits) / static_cast<double>(hits + misses);
    }
};

// All calls that ask a node may throw Error. After a broken connection, the next call goes to the
// next node. The session goes along; the cache, a WATCH and a BEGIN do not.
class Client {
public:
    // Each node is "host:port". The first call connects.
    explicit Client(std::vector<std::string> nodes, Options options = {});
    explicit Client(std::initializer_list<std::string> nodes) : Client(nodes, Options()) {}
    Client(Client&&) noexcept;
    Client& operator=(Client&&) noexcept;
    ~Client();

    std::optional<std::string> get(const std::string& key, Level level = Level::kDefault);
    // Shows each write that was acknowledged `staleness` ago. Only this call uses the cache.
    std::optional<std::string> get_within(const std::string& key,
                                          std::chrono::milliseconds staleness);
    void set(const std::string& key, const std::string& value);

    // Runs any command, but for those that change the connection, such as SELECT and SUBSCRIBE.
    Reply run(Command command, Level level = Level::kDefault);
    // Runs them in one round trip, and returns errors as replies. A MULTI must end among them.
    std::vector<Reply> pipeline(std::vector<Command> commands);

    // Stands for all that this client has written and read. It is empty before the first call.
    [[nodiscard]] const std::string& session_token() const;
    void join_session(const std::string& token);

    [[nodiscard]] const Counts& counts() const;

private:
    struct State;
    std::unique_ptr<State> state_;
};

}  // namespace distkv::client
