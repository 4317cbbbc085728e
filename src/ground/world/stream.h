// Connections with clients: ordered byte streams in both directions. (Nodes speak to each other by
// frames, see network.h.)
//
// An endpoint is "host:port". In the machine's world the host is an address or a name; on the
// simulated planet it is "node-7", and each node has all ports.
#pragma once

#include "world/task.h"

namespace distkv::world {

// A network address to listen on or connect to, in the form that people write.

struct Endpoint {
    std::string host;  // A name, or an IPv4 or IPv6 number.
    std::uint16_t port = 0;

    bool operator==(const Endpoint&) const = default;
};

// "host:port", "1.2.3.4:7000", "[::1]:7000".
Result<Endpoint> parse_endpoint(std::string_view text);
std::string to_string(const Endpoint& endpoint);

// One side of a connection. At most one read and one write may be under way. Closing (the
// destructor) drops what has not been sent; finish() first where that matters.
class Stream {
public:
    Stream() = default;
    virtual ~Stream() = default;
    Stream(const Stream&) = delete;
    Stream& operator=(const Stream&) = delete;

    // Waits for at least one byte, and returns what has arrived. An empty result means that the
    // other side has finished or closed. Fails with kUnknown if the connection is broken.
    virtual Task<Result<Bytes>> read(std::size_t bytes_max) = 0;

    // Returns when the system has taken all bytes; the other side may not have them yet. It waits
    // while the reader does not read. Fails with kUnknown if the connection is broken. After that,
    // or after a cancelled write, it is unknown how much has arrived.
    virtual Task<Result<void>> write(Bytes bytes) = 0;

    // Ends the writing side. Bytes already written still arrive if the connection holds. To be sure
    // that they did, wait for the other side to finish before closing.
    virtual Task<Result<void>> finish() = 0;

    [[nodiscard]] virtual std::string peer() const = 0;  // For display: "10.0.0.7:51234".

    // The name in the certificate that the other side has shown over TLS, if a trusted authority
    // has signed it; else empty. It is known once a read has returned.
    [[nodiscard]] virtual std::string certified_name() const { return {}; }
    // Digests of the public keys of that certificate and of its authorities, by which each of them
    // can be revoked.
    [[nodiscard]] virtual std::vector<std::string> certified_keys() const { return {}; }
};

class Listener {
public:
    Listener() = default;
    virtual ~Listener() = default;
    Listener(const Listener&) = delete;
    Listener& operator=(const Listener&) = delete;

    // Waits for the next connection. Only one task may accept. After an error no more will come.
    virtual Task<Result<std::unique_ptr<Stream>>> accept() = 0;
    [[nodiscard]] virtual std::uint16_t port() const = 0;
};

class Streams {
public:
    Streams() = default;
    virtual ~Streams() = default;
    Streams(const Streams&) = delete;
    Streams& operator=(const Streams&) = delete;

    // Port 0 picks a free port. kInvalid: the endpoint is bad or in use. Only the first
    // reactor opens a port. Another one names that port, and gets its share of the connections.
    virtual Task<Result<std::unique_ptr<Listener>>> listen(std::string endpoint) = 0;

    // Fails with kRetry if nothing listens there (yet). The caller must supply the timeout.
    virtual Task<Result<std::unique_ptr<Stream>>> connect(std::string endpoint) = 0;
};

// Checks that only one task at a time uses something. A second one stops the process.
class Exclusive {
public:
    class Use {
    public:
        explicit Use(Exclusive& what) : what_(what) {
            CHECK(!what.in_use_, "two tasks at once where there can be one");
            what.in_use_ = true;
        }
        ~Use() { what_.in_use_ = false; }
        Use(const Use&) = delete;
        Use& operator=(const Use&) = delete;

    private:
        Exclusive& what_;
    };

    [[nodiscard]] bool in_use() const { return in_use_; }

private:
    bool in_use_ = false;
};

}  // namespace distkv::world
