// Third-party servers that tests start and stop.
#pragma once

#include <cstdlib>
#include <filesystem>

#include <gtest/gtest.h>

#include "load/etcd_leader.h"
#include "os/child.h"
#include "os/endpoint.h"
#include "os/node.h"

namespace distkv::cli {

inline std::string free_port() {
    const auto held = os::listen_at({.host = "127.0.0.1", .port = 0});
    return std::to_string(os::port_of(held.value()).value());
}

// A server with a temporary directory, which the destructor removes.
class PeerServer {
public:
    using Words = std::vector<std::string>;

    static std::unique_ptr<PeerServer> redis(const Words& more = {}) {
        auto server = std::make_unique<PeerServer>();
        Words words = {"redis-server", "--port", server->port_, "--bind",          "127.0.0.1",
                       "--save",       "",       "--dir",       server->directory_};
        words.insert(words.end(), more.begin(), more.end());
        server->start(words);
        server->wait_for("Ready to accept connections");
        return server;
    }

    // etcd logs a lot when the disk is slow. It logs to a file, because a pipe would fill up.
    static std::unique_ptr<PeerServer> etcd() {
        auto server = std::make_unique<PeerServer>();
        const std::string client = "http://127.0.0.1:" + server->port_;
        const std::string peer = "http://127.0.0.1:" + free_port();
        server->start({"etcd", "--name", "a", "--data-dir", server->directory_ + "/data",
                       "--listen-client-urls", client, "--advertise-client-urls", client,
                       "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
                       "--initial-cluster", "a=" + peer, "--logger", "zap", "--log-outputs",
                       server->directory_ + "/log"});
        EXPECT_TRUE(leads("127.0.0.1:" + server->port_));
        return server;
    }

    PeerServer() { EXPECT_NE(::mkdtemp(directory_.data()), nullptr); }
    ~PeerServer() {
        process_.reset();
        std::filesystem::remove_all(directory_);
    }
    PeerServer(const PeerServer&) = delete;
    PeerServer& operator=(const PeerServer&) = delete;

    [[nodiscard]] const std::string& port() const { return port_; }
    [[nodiscard]] std::string at() const { return " --endpoints 127.0.0.1:" + port_; }

    // Waits until the server prints a line that contains `sign`.
    void wait_for(std::string_view sign) {
        for (;;) {
            const auto line = process_->hear(std::chrono::seconds(60));
            ASSERT_TRUE(line.has_value()) << "it never said: " << sign;
            if (line->contains(sign)) {
                return;
            }
        }
    }

private:
    void start(const Words& words) {
        auto started = os::Child::start(words);
        ASSERT_TRUE(started.has_value())
            << started.error().detail << "; tools/packages.txt names its package";
        process_.emplace(std::move(*started));
    }

    // Returns whether the etcd at `endpoint` has a leader within a minute.
    static bool leads(const std::string& endpoint) {
        bool found = false;
        auto node = os::Node::make({.node = {1}, .log_level = base::LogLevel::kOff});
        (*node)->start([&](World& world) -> Task<void> {
            const MonoTime end = world.mono_now() + std::chrono::seconds(60);
            while (!found && world.mono_now() < end) {
                found = (co_await load::find_etcd_leader(world, {endpoint})).has_value();
                co_await world.sleep_for(std::chrono::milliseconds(10));
            }
        });
        (*node)->join();
        return found;
    }

    std::string directory_ = testing::TempDir() + "distkv_server_XXXXXX";
    std::string port_ = free_port();
    std::optional<os::Child> process_;
};

}  // namespace distkv::cli
