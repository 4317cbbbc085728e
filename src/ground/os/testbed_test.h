// Helpers for tests of the real world: nodes on free loopback ports, searchable logs, bounded
// waits, raw sockets, and child processes to kill.
#pragma once

#include <atomic>
#include <filesystem>
#include <mutex>

#include <gtest/gtest.h>

#include "os/node.h"
#include "world/stream_conversation_test.h"

namespace distkv::os::test {

inline constexpr base::ClusterId kCluster{42};

// Much longer than any wait needs, even under a sanitizer on a busy machine.
inline constexpr Duration kTestTimeout = 20s;

class Lines {
public:
    base::Log::Sink sink();
    bool contains(const std::string& text);
    std::size_t count(const std::string& text);

private:
    std::mutex mutex_;
    std::string text_;
};

inline world::Address address(std::uint64_t node, std::uint64_t reactor = 0) {
    return {.node = {node}, .reactor = {reactor}};
}

// A directory that the destructor removes.
class TemporaryDirectory {
public:
    TemporaryDirectory();
    ~TemporaryDirectory();
    TemporaryDirectory(const TemporaryDirectory&) = delete;
    TemporaryDirectory& operator=(const TemporaryDirectory&) = delete;

    [[nodiscard]] std::string path(const std::string& below = "") const;

private:
    std::filesystem::path path_;
};

NodeOptions quiet_options(std::uint64_t node, Lines* lines = nullptr);
std::unique_ptr<Node> make_node(NodeOptions options);

// Tells each node where the other listens.
void introduce(Node& a, std::uint64_t a_id, Node& b, std::uint64_t b_id);
Endpoint loopback(std::uint16_t port);

using world::conformance::eventually;

// The same for a thread that has no world.
bool wait_until(const std::function<bool()>& condition);

inline Network& network_of(World& world) {
    return static_cast<Network&>(world.network());
}
inline std::uint64_t marked(World& world, world::Mark mark) {
    return world.marks()[static_cast<std::size_t>(mark)];
}

// Runs a node until its main function ends.
void run_node(NodeOptions options, const Main& main);

Task<void> until_stopped(World& world);

// Sends each frame back, until the node is asked to stop.
Task<void> echo_until_stopped(World& world);

// Runs `main` on node 1 until it ends, while node 2 echoes.
void run_beside_echo(const Main& main, NodeOptions one = quiet_options(1),
                     NodeOptions two = quiet_options(2));

// Expects that the calls of this node to `to` keep failing.
Task<void> expect_no_connection(World& world, world::Address to);

std::size_t open_descriptors();

// A blocking client that is no peer.
class Stranger {
public:
    explicit Stranger(std::uint16_t port);

    void send(ByteView bytes);
    void say_hello(base::ClusterId cluster, std::uint64_t from, std::uint64_t to);
    Bytes receive(std::size_t bytes);

    // Returns whether the other side closes within kTestTimeout.
    bool is_thrown_out();
    void close() { socket_.reset(); }

private:
    Fd socket_;
};

// Runs this test program again as a child process, with one DISABLED_ test.
class Child {
public:
    Child(const std::string& test, const std::string& argument);
    ~Child();
    Child(const Child&) = delete;
    Child& operator=(const Child&) = delete;

    void signal(int number) const;

    // Returns the status from waitpid.
    int wait();

    // Returns the argument that the parent passed.
    static std::string argument();

private:
    int pid_ = -1;
};

}  // namespace distkv::os::test
