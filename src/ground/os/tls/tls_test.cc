#include "os/tls/tls.h"

#include <fstream>

#include <gtest/gtest.h>

#include "os/testbed_test.h"
#include "os/tls/certificates.h"

namespace distkv::os::test {
namespace {

class Tls : public testing::Test {
protected:
    void SetUp() override {
        write("ca", authority_);
        write("other-ca", other_authority_);
        sign("node-1", authority_);
        sign("node-2", authority_);
        sign("node-9", authority_);
        sign("any", authority_);
        write("foreign", make_certificate(other_authority_, {"node-1", 1}).value());
    }

    void write(const std::string& file, const Credentials& made) const {
        std::ofstream(directory_.path(file + ".pem")) << made.certificate;
        std::ofstream(directory_.path(file + ".key")) << made.key;
    }
    void sign(const std::string& name, const Credentials& authority) const {
        write(name, make_certificate(authority, {name, 1}).value());
    }

    [[nodiscard]] TlsOptions files(const std::string& name,
                                   const std::string& authority = "ca") const {
        return {.ca_file = directory_.path(authority + ".pem"),
                .certificate_file = directory_.path(name + ".pem"),
                .key_file = directory_.path(name + ".key")};
    }

    [[nodiscard]] NodeOptions options(std::uint64_t node, const std::string& certificate,
                                      Lines* lines = nullptr) const {
        NodeOptions made = quiet_options(node, lines);
        made.tls = files(certificate);
        return made;
    }

    const Credentials authority_ = make_authority({"ca", 1});
    const Credentials other_authority_ = make_authority({"ca", 1});

private:
    TemporaryDirectory directory_;
};

// Expects that a frame from node 1 to node 2 is refused.
void expect_refused(const NodeOptions& one, const NodeOptions& two) {
    run_beside_echo([](World& world) { return expect_no_connection(world, address(2)); }, one, two);
}

TEST_F(Tls, CarriesSmallAndLargeFrames) {
    const auto talk = [](World& world) -> Task<void> {
        const Bytes large(base::limits::kFrameBytesMax, 'x');
        for (int round = 0; round < 2; ++round) {
            for (int i = 0; i < 100; ++i) {
                EXPECT_TRUE(world.network().send(address(2), std::to_string(i)));
            }
            EXPECT_TRUE(world.network().send(address(2), large));
            for (int i = 0; i < 100; ++i) {
                EXPECT_EQ((co_await world.network().receive()).payload, std::to_string(i));
            }
            EXPECT_TRUE((co_await world.network().receive()).payload == large);
        }
        EXPECT_EQ(network_of(world).counters().connects, 1U);
    };
    run_beside_echo(talk, options(1, "node-1"), options(2, "node-2"));
}

TEST_F(Tls, AnotherAuthorityIsRefusedByBothSides) {
    Lines lines;
    NodeOptions foreign = quiet_options(1, &lines);
    foreign.tls = files("foreign", "other-ca");
    expect_refused(foreign, options(2, "node-2"));
    EXPECT_TRUE(lines.contains("warn peer_refused"));
    EXPECT_TRUE(lines.contains("the peer's certificate is refused: "));
    write("both",
          {.certificate = authority_.certificate + other_authority_.certificate, .key = ""});
    foreign.tls = files("foreign", "both");  // It trusts us, and we do not trust it.
    Lines ours;
    expect_refused(foreign, options(2, "node-2", &ours));
    EXPECT_TRUE(ours.contains("the peer's certificate is refused: "));
}

// Node 2 was away while `authority_` was replaced, and its files still name only that one.
TEST_F(Tls, AnAuthorityAmongTheExceptionsVouchesOnlyForWhatItHasSigned) {
    const auto key_in = [](const Credentials& one) {
        return describe_certificate(one.certificate).value().key;
    };
    const auto talk_as = [&](const Credentials& signer, const Main& talk) {
        Credentials own = make_certificate(signer, {"node-1", 1}).value();
        own.certificate += other_authority_.certificate + signer.certificate;
        write("shown", own);
        write("own-ca", {authority_.certificate + signer.certificate, ""});
        NodeOptions caller = quiet_options(1);
        caller.tls = files("shown", "own-ca");
        const auto one = make_node(caller);
        const auto two = make_node(options(2, "node-2"));
        two->set_tls_exceptions(
            {.revoked = {key_in(authority_)}, .authorities = {key_in(other_authority_)}});
        introduce(*one, 1, *two, 2);
        two->start(echo_until_stopped);
        one->start(talk);
        one->join();
    };
    talk_as(other_authority_, [](World& world) -> Task<void> {
        EXPECT_TRUE(world.network().send(address(2), "x"));
        EXPECT_EQ((co_await world.network().receive()).payload, "x");
    });
    for (const Credentials& signer : {authority_, make_authority({"ca", 1})}) {
        talk_as(signer, [](World& world) { return expect_no_connection(world, address(2)); });
    }
}

TEST_F(Tls, ACertificateOfAnotherNodeIsRefused) {
    Lines lines;
    expect_refused(options(1, "node-9"), options(2, "node-2", &lines));
    EXPECT_TRUE(lines.contains("is that of node-9, and not of node-1"));
    expect_refused(options(1, "node-1", &lines), options(2, "node-9"));
    EXPECT_TRUE(lines.contains("is that of node-9, and not of node-2"));
}

TEST_F(Tls, AUsersCertificateIsNoPeers) {
    write("alice", make_certificate(authority_, {"alice", 1, {}, true}).value());
    EXPECT_FALSE(TlsContext::load(files("alice")));
    Lines lines;
    const auto node = make_node(options(2, "node-2", &lines));
    node->start(echo_until_stopped);
    NodeOptions user = quiet_options(1);
    user.client_tls = files("alice");
    user.client_tls->fingerprint = fingerprint_of(authority_.certificate);
    run_node(user, [&node](World& world) -> Task<void> {
        const auto stream =
            co_await world.streams().connect("tls://" + to_string(loopback(node->port())));
        if (stream) {
            EXPECT_FALSE(co_await (*stream)->read(1));
        }
    });
    EXPECT_TRUE(wait_until([&] { return lines.contains("certificate purpose"); }));
}

TEST_F(Tls, ACertificateThatNamesNoNodeIsForAny) {
    const auto talk = [](World& world) -> Task<void> {
        EXPECT_TRUE(world.network().send(address(2), "x"));
        EXPECT_EQ((co_await world.network().receive()).payload, "x");
    };
    run_beside_echo(talk, options(1, "any"), options(2, "any"));
    const auto named = TlsContext::load(files("node-1")).value();
    EXPECT_TRUE(named->check_speaks_for({1}));
    EXPECT_FALSE(named->check_speaks_for({11}));
    write("poser", make_certificate(authority_, {"node-4", 1, {"node-1"}}).value());
    EXPECT_TRUE(TlsContext::load(files("poser")).value()->check_speaks_for({4}));
    EXPECT_FALSE(TlsContext::load(files("poser")).value()->check_speaks_for({1}));
    EXPECT_TRUE(TlsContext::load(files("any")).value()->check_speaks_for({11}));
}

TEST_F(Tls, NewFilesCountForConnectionsToCome) {
    const auto a = make_node(options(1, "node-1"));
    const auto b = make_node(options(2, "node-2"));
    introduce(*a, 1, *b, 2);
    b->start(echo_until_stopped);
    a->start([&](World& world) -> Task<void> {
        EXPECT_TRUE(world.network().send(address(2), "x"));
        EXPECT_EQ((co_await world.network().receive()).payload, "x");
        write("ca", other_authority_);
        EXPECT_FALSE(b->reload_certificates());  // The old authority signed its certificate.
        sign("node-2", other_authority_);
        sign("node-1", authority_);
        EXPECT_TRUE(b->reload_certificates());
        EXPECT_TRUE(world.network().send(address(2), "y"));
        EXPECT_EQ((co_await world.network().receive()).payload, "y");
        EXPECT_EQ(network_of(world).counters().connects, 1U);
    });
    a->join();
    write("former-ca", authority_);
    NodeOptions former = quiet_options(1);
    former.tls = files("node-1", "former-ca");
    expect_refused(former, options(2, "node-2"));
}

TEST_F(Tls, PlainAndTlsDoNotMix) {
    Lines lines;
    expect_refused(quiet_options(1), options(2, "node-2", &lines));
    EXPECT_TRUE(lines.contains("the peer does not use TLS"));
    expect_refused(options(1, "node-1"), quiet_options(2, &lines));
    EXPECT_TRUE(lines.contains("the peer speaks TLS, and this node does not"));
    const auto node = make_node(options(2, "node-2", &lines));
    node->start(echo_until_stopped);
    Stranger plain(node->port());
    plain.say_hello(kCluster, 1, 2);
    EXPECT_TRUE(plain.is_thrown_out());
    EXPECT_TRUE(wait_until([&] { return lines.contains("warn stranger_refused"); }));
}

TEST_F(Tls, WrongFilesAreErrorsAtTheStart) {
    const auto error_of = [](const TlsOptions& files) {
        const auto loaded = TlsContext::load(files);
        EXPECT_FALSE(loaded);
        return loaded ? std::string() : to_string(loaded.error());
    };
    TlsOptions missing = files("node-1");
    missing.ca_file = "/nowhere/ca.pem";
    EXPECT_TRUE(error_of(missing).starts_with("invalid: TLS authority /nowhere/ca.pem: "))
        << error_of(missing);
    TlsOptions swapped = files("node-1");
    swapped.key_file = files("node-2").key_file;
    EXPECT_TRUE(error_of(swapped).contains("key values mismatch")) << error_of(swapped);
    const TlsOptions unsigned_by_it = files("node-1", "other-ca");
    EXPECT_TRUE(error_of(unsigned_by_it).contains(" is not valid under "))
        << error_of(unsigned_by_it);
    TlsOptions not_pem = files("node-1");
    not_pem.certificate_file = "/proc/self/exe";
    EXPECT_FALSE(error_of(not_pem).empty());
}

}  // namespace
}  // namespace distkv::os::test
