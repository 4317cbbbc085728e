#include "os/tls/tls_stream.h"

#include <fstream>

#include <gtest/gtest.h>

#include "os/testbed_test.h"
#include "os/tls/certificates.h"
#include "world/scope.h"
#include "world/stream_conformance_test.h"

namespace distkv::os::test {
namespace {

class TlsStreams : public testing::Test {
protected:
    void SetUp() override {
        const Credentials ours = make_authority({"ca", 9});
        const Credentials other = make_authority({"ca", 9});
        fingerprint_ = fingerprint_of(ours.certificate);
        write("ca", ours);
        write("other-ca", other);
        write("node", make_certificate(ours, {"node", 5, {"127.0.0.1"}}).value());
        write("public", make_certificate(other, {"public", 3, {"localhost"}}).value());
        write("alice", make_certificate(ours, {"alice", 1, {}, true}).value());
        write("mallory", make_certificate(other, {"alice", 1, {}, true}).value());
    }

    void write(const std::string& file, const Credentials& made) const {
        std::ofstream(directory_.path(file + ".pem")) << made.certificate;
        std::ofstream(directory_.path(file + ".key")) << made.key;
    }
    [[nodiscard]] TlsOptions files(const std::string& name, const std::string& ca = "ca") const {
        return {.ca_file = directory_.path(ca + ".pem"),
                .certificate_file = name.empty() ? "" : directory_.path(name + ".pem"),
                .key_file = name.empty() ? "" : directory_.path(name + ".key")};
    }
    static NodeOptions with(TlsOptions tls, ClientCertificates wanted = ClientCertificates::kOff) {
        NodeOptions options = quiet_options(1);
        tls.client_certificates = wanted;
        options.client_tls = std::move(tls);
        return options;
    }

    std::string fingerprint_;

private:
    TemporaryDirectory directory_;
};

// Tells each client the name that it has proved.
Task<void> greet(World& world, std::atomic<std::uint16_t>& port) {
    const auto listener = std::move((co_await world.streams().listen("tls://127.0.0.1:0")).value());
    port = listener->port();
    for (;;) {
        const auto stream = std::move((co_await listener->accept()).value());
        static_cast<void>(co_await stream->write("hello " + stream->certified_name()));
    }
}

class Greeter {
public:
    explicit Greeter(NodeOptions options) : node(make_node(std::move(options))) {
        node->start([this](World& world) { return greet(world, port); });
        EXPECT_TRUE(wait_until([this] { return port != 0; }));
    }
    ~Greeter() { node->kill(); }
    Greeter(const Greeter&) = delete;
    Greeter& operator=(const Greeter&) = delete;

    // Returns the greeting, or the error.
    std::string call(NodeOptions caller, const std::string& host = "127.0.0.1") {
        Result<Bytes> heard;
        run_node(std::move(caller), [&](World& world) -> Task<void> {
            auto stream =
                co_await world.streams().connect("tls://" + host + ":" + std::to_string(port));
            if (stream) {
                heard = co_await (*stream)->read(100);
            } else {
                heard = std::unexpected(stream.error());
            }
        });
        return heard ? *heard : heard.error().detail;
    }

    std::atomic<std::uint16_t> port = 0;
    std::unique_ptr<Node> node;
};

// One reactor does both sides of 200 handshakes at once, so their deadline would measure the
// machine. AHandshakeHasADeadline tests it.
TEST_F(TlsStreams, ConformAsPlainOnesDo) {
    NodeOptions options = with(files("node"));
    options.streams.handshake_time_max = 1h;
    for (const auto& each : world::conformance::stream_cases()) {
        SCOPED_TRACE(each.name);
        run_node(options, [&each](World& world) {
            return world::conformance::talk_to_oneself(world, each, "tls://127.0.0.1");
        });
    }
}

TEST_F(TlsStreams, ACallerVerifiesTheAuthorityAndTheHost) {
    Greeter server(with(files("node")));
    EXPECT_EQ(server.call(with(files(""))), "hello ");
    EXPECT_EQ(server.call(with(files("")), "localhost"),
              "the server's certificate is refused: hostname mismatch");
    for (const TlsOptions& untrusting : {files("", "other-ca"), TlsOptions()}) {
        EXPECT_TRUE(server.call(with(untrusting)).contains("certificate is refused"));
    }
    Greeter named(with(files("public")));
    EXPECT_EQ(named.call(with(files("", "other-ca")), "localhost"), "hello ");
    EXPECT_TRUE(named.call(with(files("", "other-ca"))).contains("IP address mismatch"));
}

TEST_F(TlsStreams, OnlyAUsersCertificateNamesAUser) {
    Greeter off(with(files("node")));
    EXPECT_EQ(off.call(with(files("alice"))), "hello ");
    Greeter optional(with(files("node"), ClientCertificates::kOptional));
    EXPECT_EQ(optional.call(with(files(""))), "hello ");
    EXPECT_EQ(optional.call(with(files("alice"))), "hello alice");
    EXPECT_TRUE(optional.call(with(files("mallory"))).starts_with("the server refuses"));
    EXPECT_TRUE(optional.call(with(files("node"))).starts_with("the server refuses"));
    Greeter required(with(files("node"), ClientCertificates::kRequired));
    EXPECT_EQ(required.call(with(files("alice"))), "hello alice");
    EXPECT_EQ(required.call(with(files(""))),
              "the server refuses: it requires a client certificate");
}

TEST_F(TlsStreams, NodesCallEachOtherWhateverClientsSee) {
    NodeOptions node = with(files("public"), ClientCertificates::kRequired);
    node.tls = files("node");
    Greeter server(node);
    EXPECT_EQ(server.call(node), "hello ");
    // The server name of nodes is no way around the client certificate.
    EXPECT_TRUE(server.call(with({.fingerprint = fingerprint_})).contains("requires a client"));
    TlsOptions user = files("alice");
    user.fingerprint = fingerprint_;
    EXPECT_TRUE(server.call(with(user)).starts_with("the server refuses"));
}

TEST_F(TlsStreams, AFingerprintStandsForTheAuthority) {
    NodeOptions node = with(files("public"));
    node.tls = files("node");
    Greeter server(node);
    EXPECT_EQ(server.call(with({.fingerprint = fingerprint_})), "hello ");
    // An impostor can show the right authority, but has no certificate of it.
    const Credentials foreign = make_authority({"ca", 1});
    Credentials posing = make_certificate(foreign, {"node", 1}).value();
    std::ifstream real(files("").ca_file);
    posing.certificate += foreign.certificate + std::string(std::istreambuf_iterator(real), {});
    write("posing", posing);
    Greeter impostor(with(files("posing")));
    EXPECT_TRUE(
        impostor.call(with({.fingerprint = fingerprint_})).contains("certificate is refused"));
}

TEST_F(TlsStreams, APlainClientIsToldInItsOwnProtocol) {
    const Greeter server(with(files("node")));
    Stranger redis(server.port);
    redis.send("*1\r\n$4\r\nPING\r\n");
    EXPECT_EQ(redis.receive(25), "-ERR this port speaks TLS");
    Stranger browser(server.port);
    browser.send("GET / HTTP/1.1\r\nHost: a\r\n\r\n");
    EXPECT_EQ(browser.receive(12), "HTTP/1.1 400");
}

TEST_F(TlsStreams, AHandshakeHasADeadline) {
    NodeOptions options = with(files("node"));
    options.streams.handshake_time_max = 20ms;
    const Greeter server(options);
    Stranger silent(server.port);
    Stranger slow(server.port);
    slow.send("\x16\x03\x01");
    EXPECT_TRUE(silent.is_thrown_out());
    EXPECT_TRUE(slow.is_thrown_out());
}

TEST_F(TlsStreams, StalledHandshakesGiveWay) {
    NodeOptions options = with(files("node"));
    options.streams.handshakes_max = 2;
    options.streams.handshake_time_min = 20ms;
    options.streams.handshake_time_max = 1h;
    Greeter server(options);
    Stranger first(server.port);
    const Stranger second(server.port);
    EXPECT_EQ(server.call(with(files(""))), "hello ");
    EXPECT_TRUE(first.is_thrown_out());
}

TEST_F(TlsStreams, NewFilesAreServedAfterAReload) {
    Greeter server(with(files("public")));
    const WallTime before = server.node->certificates_expire().value();
    const Credentials next = make_authority({"next", 9});
    write("next", next);
    write("public", {});
    EXPECT_FALSE(server.node->reload_certificates());
    EXPECT_EQ(server.call(with(files("", "other-ca")), "localhost"), "hello ");
    write("public", make_certificate(next, {"public", 4, {"localhost"}}).value());
    EXPECT_TRUE(server.node->reload_certificates());
    EXPECT_EQ(server.call(with(files("", "next")), "localhost"), "hello ");
    EXPECT_EQ((server.node->certificates_expire().value() - before) / 24h, 1);
}

TEST(Certificates, AHostCannotSmuggleInAnotherName) {
    const Credentials authority = make_authority({"ca", 1});
    for (const char* host : {"a,DNS:b", "", "a b", "1.2.3.4 ,DNS:b", "fe80::1%eth0"}) {
        EXPECT_FALSE(make_certificate(authority, {"node", 1, {host}})) << host;
    }
    EXPECT_TRUE(make_certificate(authority, {"node", 1, {"::1", "db_1.example.com"}}));
}

}  // namespace
}  // namespace distkv::os::test
