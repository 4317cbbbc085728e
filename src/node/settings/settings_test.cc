// Settings: good ones, every way to get them wrong, and the example that documents them.
#include "node/settings/settings.h"

#include <regex>
#include <sstream>

#include <gtest/gtest.h>

#include "base/files_test.h"

namespace distkv::node {
namespace {

using namespace std::string_literals;

constexpr const char* kData = "[node]\ndata = '/data'\n";

std::string error_of(const std::string& toml, const Environment& environment = {}) {
    const auto settings = parse_settings(toml, "f", environment);
    return settings ? "no error" : settings.error().detail;
}

std::string example() {
    return base::file_text(std::string(DISTKV_TESTDATA) + "/../../../docs/examples/node.toml");
}

// Uncomments each setting. A setting has no blank after its '#', and a sentence has one.
std::string all_said(const std::string& text) {
    return std::regex_replace(text, std::regex("^#([a-z_]+ = )", std::regex::multiline), "$1");
}

TEST(Settings, TheExampleSaysWhatIsSoAnyway) {
    Settings defaults;
    defaults.data = "/var/lib/distkv";
    const std::string text = example();
    const auto as_it_is = parse_settings(text, "node.toml", {});
    ASSERT_TRUE(as_it_is) << as_it_is.error().detail;
    EXPECT_EQ(*as_it_is, defaults);
    const auto with_all = parse_settings(all_said(text), "node.toml", {});
    ASSERT_TRUE(with_all) << with_all.error().detail;
    EXPECT_EQ(*with_all, defaults);
}

TEST(Settings, TheExampleNamesAllOfThemInTheirOrder) {
    const std::string text = all_said(example());
    std::vector<std::string> named;
    std::string section;
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);) {
        if (line.starts_with("[")) {
            section = line.substr(1, line.size() - 2) + ".";
        } else if (!line.starts_with("#") && line.contains(" = ")) {
            named.push_back(section + line.substr(0, line.find(' ')));
        }
    }
    EXPECT_EQ(named, names_of_settings());
}

TEST(Settings, AreReadFromAFile) {
    const auto settings = parse_settings(R"(
        insecure = true
        [node]
        data = "data"
        region = "EU-West"
        rack = "Hall 3, row 7"
        weight = 250
        [cluster]
        join = ["10.0.0.1:8009", "[fe80::1]:8009"]
        token_file = "/etc/secret"
        name = "shop"
        partitions = 256
        replication = 5
        [listen]
        peer = "0.0.0.0:7400"
        resp = "10.0.0.7:0"
        http = "localhost:80"
        [advertise]
        peer = "node7.example.org:17400"
        [memory]
        cache = "4GiB"
        keys = 1073741824
        [disk]
        reserve = "1048576KiB"
        [log]
        level = "error"
        [limits]
        connections = 100)",
                                         "f", {});
    ASSERT_TRUE(settings) << settings.error().detail;
    EXPECT_EQ(settings->join, (std::vector<std::string>{"10.0.0.1:8009", "[fe80::1]:8009"}));
    EXPECT_EQ(settings->region, "eu-west");
    EXPECT_EQ(settings->weight, 250U);
    EXPECT_EQ(settings->rack, "Hall 3, row 7");
    EXPECT_EQ(settings->cache_bytes, std::uint64_t{4} << 30);
    EXPECT_EQ(settings->keys_bytes, std::uint64_t{1} << 30);
    EXPECT_EQ(settings->reserve_bytes, std::uint64_t{1} << 30);
    EXPECT_EQ(settings->log_level, base::LogLevel::kError);
    EXPECT_TRUE(settings->insecure);
    const auto told = advertised(*settings, {.peer = 7400, .resp = 33333, .http = 80});
    EXPECT_EQ(told, (directory::Endpoints{.peer = "node7.example.org:17400",
                                          .resp = "10.0.0.7:33333",
                                          .http = "localhost:80"}));
}

struct Case {
    std::string toml;  // Appended to kData, so it starts at line 3.
    std::string says;
};

void expect_errors(const std::vector<Case>& cases) {
    for (const Case& c : cases) {
        const std::string error = error_of(kData + c.toml);
        EXPECT_TRUE(error.contains(c.says)) << c.toml << '\n' << error;
        EXPECT_FALSE(error.contains('\n')) << error;
    }
}

TEST(Settings, AnUnknownNameIsToldWhatWasMeant) {
    expect_errors({
        {"regoin = 'x'", "f:3: unknown setting \"node.regoin\"; did you mean 'node.region'?"},
        {"resp = 'x'", "f:3: unknown setting \"node.resp\"; did you mean 'listen.resp'?"},
        {"insecure = true", "\"node.insecure\"; insecure belongs above the first [table]"},
        {"[zebra]\nstripes = 3", "f:4: unknown setting \"zebra.stripes\"; docs/examples/node"},
        {"[[listen]]\nresp = 'x:1'", "f:3: unknown setting \"listen\"; did you mean 'listen."},
    });
}

TEST(Settings, TheErrorForAWrongValueSaysWhatToUse) {
    expect_errors({
        {"region = 3",
         "f:3: node.region cannot be 3; use a name like \"eu-west\" (up to 64 of a-z"},
        {"[client]\nnetworks = ['10.0.0.0/8 a', 'b 10.1.0.0/16']",
         "f:4: client.networks cannot be [\"10.0.0.0/8 a, b 10.1.0.0/16\"]; use a network and a "
         "region like \"10.1.0.0/16 us-east\" instead of \"b 10.1.0.0/16\""},
        {"[client]\nnetworks = '10.0.0.0/8 a'", "; use a list like [\"10.1.0.0/16 us-east\", "},
        {"region = 'US/EAST'", "f:3: node.region cannot be \"US/EAST\"; use a name like"},
        {"region = 'Nearest'", "but not \"nearest\""},
        {"region = ''", "f:3: node.region cannot be \"\"; use a name like"},
        {"rack = '\u00fc'", "; use up to 64 printable ASCII characters"},
        {"weight = 10001", "f:3: node.weight cannot be 10001; use a whole number from 0 to 10000"},
        {"weight = -1", "node.weight cannot be -1; use a whole"},
        {"weight = '100'", "node.weight cannot be \"100\"; use a whole"},
        {"weight = 1.5", "node.weight cannot be that kind of value; use a whole"},
        {"weight.is = 1", "node.weight cannot be that kind of value; use a whole"},
        {"[cluster]\nname = 'My Shop'", "f:4: cluster.name cannot be \"My Shop\"; "},
        {"[cluster]\njoin = 'a:1'",
         "cluster.join cannot be \"a:1\"; use a list of up to 500 like ["},
        {"[cluster]\njoin = ['10.0.0.1']", "cluster.join cannot be [\"10.0.0.1\"]; use a list"},
        {"[cluster]\njoin = ['10.0.0.1:0']", "cluster.join cannot be"},
        {"[cluster]\njoin = [8009]", "cluster.join cannot be that kind of value"},
        {"[cluster]\ntoken_file = \"a\\u0000b\"", R"(cannot be "a\x00b"; use the name of a file)"},
        {"[cluster]\npartitions = 16384", "a whole number from 1 to 8192"},
        {"[cluster]\nreplication = 8", "a whole number from 1 to 7"},
        {"[listen]\nresp = 6379",
         "listen.resp cannot be 6379; use host:port like \"127.0.0.1:6379\""},
        {"[listen]\nresp = '127.0.0.1'", "listen.resp cannot be \"127.0.0.1\"; use host:port"},
        {"[listen]\nresp = '::1:6379'", "listen.resp cannot be"},
        {"[listen]\nresp = 'a b:6379'", "listen.resp cannot be"},
        {"[listen]\nresp = ''", "listen.resp cannot be"},
        {"[listen]\nresp = '127.0.0.1:65536'", "listen.resp cannot be"},
        {"[advertise]\npeer = '10.0.0.1:0'", "advertise.peer cannot be \"10.0.0.1:0\"; use host"},
        {"[memory]\ncache = '256MB'", "f:4: memory.cache cannot be \"256MB\"; use a size like"},
        {"[memory]\ncache = '47MiB'", "from 48MiB (3 values of 16MiB) to 64TiB"},
        {"[memory]\ncache = '65TiB'", "memory.cache cannot be \"65TiB\"; "},
        {"[memory]\ncache = '99999999999999999999'", "memory.cache cannot be"},
        {"[memory]\ncache = '-256MiB'", "memory.cache cannot be"},
        {"[memory]\ncache = -1", "memory.cache cannot be -1; "},
        {"[memory]\ncache = true", "memory.cache cannot be true; "},
        {"[memory]\nkeys = '256KiB'", "from 512KiB (8 keys of 64KiB)"},
        {"[disk]\ncompaction = 'fifo'", R"("leveled" or "tiered")"},
        {"[disk]\nreserve = 0", "from 64MiB (what is written before the log can be cut)"},
        {"[log]\nlevel = 'verbose'", R"("debug", "info", "warn" or "error")"},
        {"[limits]\nconnections = 10001", "a whole number from 1 to 10000"},
    });
    EXPECT_EQ(error_of("insecure = 1\n"s + kData), "f:1: insecure cannot be 1; use true or false");
}

TEST(Settings, WhatDoesNotGoTogetherIsTold) {
    expect_errors({
        {"[cluster]\npartitions = 100",
         "f:4: cluster.partitions is 100, and must be a power of two; use 64 or 128"},
        {"[listen]\nhttp = '127.0.0.1:6379'",
         "f:4: listen.resp and listen.http are both 127.0.0.1:6379; give each its own port"},
        {"[listen]\npeer = '127.0.0.1:0'\n[advertise]\npeer = '10.0.0.1:7400'",
         "f:6: advertise.peer names a port, and listen.peer lets the system choose one; "},
    });
    EXPECT_EQ(error_of("'node.data' = '/data'\n"s + kData), "f:3: node.data is set twice");
    EXPECT_TRUE(error_of("").starts_with("f: node.data, the data directory, is missing"))
        << error_of("");
}

TEST(Settings, WhatIsNoTomlIsToldWithItsLine) {
    expect_errors({{"data = '/other'", "f:3: "}, {"region = eu-west", "; strings need quotes"}});
}

TEST(Settings, AnyPortBeyondThisMachineMeansTlsOnAll) {
    const auto listening = [](const std::string& top, const std::string& port, const char* at) {
        return parse_settings(top + kData + "[listen]\n" + port + " = '" + at + "'", "f", {})
            .value();
    };
    for (const char* port : {"peer", "resp", "http", "cluster"}) {
        for (const char* here : {"127.0.0.1:1", "127.1.2.3:1", "localhost:1", "[::1]:1"}) {
            EXPECT_FALSE(listening("", port, here).peers_speak_tls()) << here;
        }
        for (const char* beyond : {"10.0.0.1:1", "127.example.org:1", "128.0.0.1:1", "[::2]:1",
                                   "localhost.example.org:1", "node-7:1"}) {
            const Settings safe = listening("", port, beyond);
            EXPECT_TRUE(safe.is_exposed() && safe.clients_speak_tls() && safe.peers_speak_tls());
            const Settings open = listening("insecure = true\n", port, beyond);
            EXPECT_FALSE(open.is_exposed() || open.peers_speak_tls());
        }
    }
}

TEST(Settings, OfTheFilesForTlsNoneMayBeMissing) {
    expect_errors({
        {"[tls]\nkey = 'a.key'", "f:4: tls.key needs tls.ca and tls.certificate"},
        {"[tls]\nca = 'a'", "tls.ca needs tls.certificate and tls.key, or tls.ca_key"},
        {"[tls]\nca_key = 'a'", "tls.ca_key needs tls.ca"},
        {"[client_tls]\ncertificate = 'a'", "needs client_tls.key"},
        {"[client_tls]\nca = 'a'", "needs client_tls.verify"},
        {"[client_tls]\nverify = 'yes'", R"(use "off", "optional" or "required")"},
    });
}

TEST(Settings, NoErrorRepeatsAToken) {
    EXPECT_EQ(error_of(kData + "[cluster]\ntoken = ['hush']"s),
              "f:4: cluster.token cannot be that; use the string that `distkv cluster add` prints");
}

TEST(Settings, WhoListensEverywhereMustSayWhereToCall) {
    for (const char* everywhere : {"0.0.0.0:1", "[::]:1"}) {
        const std::string toml =
            "insecure = true\n"s + kData + "[listen]\npeer = '"s + everywhere + "'\n";
        EXPECT_TRUE(
            error_of(toml).contains("which other nodes cannot connect to; put the address of this "
                                    "machine in advertise.peer"))
            << error_of(toml);
        EXPECT_EQ(error_of(toml + "[advertise]\npeer = '10.0.0.1:1'"), "no error");
    }
}

TEST(Settings, SeveralMistakesAreToldAtOnceInTheOrderOfTheFile) {
    const std::string error =
        error_of("[node]\nweight = -1\n[cluster]\nreplication = 9\n[limits]\nconnections = 0");
    std::istringstream lines(error);
    std::vector<std::string> begins;
    for (std::string line; std::getline(lines, line);) {
        begins.push_back(line.substr(0, line.find(' ')));
    }
    EXPECT_EQ(begins, (std::vector<std::string>{"f:2:", "f:4:", "f:6:", "f:"})) << error;
    std::string many;
    for (int i = 0; i < 2000; ++i) {
        many += "a" + std::to_string(i) + "=1\n";
    }
    const std::string bounded = error_of(many);
    EXPECT_EQ(std::ranges::count(bounded, '\n'), 10);
    EXPECT_TRUE(bounded.ends_with("\nThere may be more.")) << bounded;
}

TEST(Settings, TheEnvironmentOverridesTheFile) {
    const auto settings = parse_settings(kData + "weight = 7\nrack = 'a'"s, "f",
                                         {{"DISTKV_NODE_WEIGHT", "8"},
                                          {"DISTKV_NODE_RACK", "9"},
                                          {"DISTKV_INSECURE", "true"},
                                          {"DISTKV_LISTEN_RESP", "10.0.0.1:6379"},
                                          {"DISTKV_CLUSTER_JOIN", "a:1,b:2"},
                                          {"DISTKV_CLIENT_NETWORKS", "10.0.0.0/8 a, ::/0 b"},
                                          {"DISTKV_MEMORY_CACHE", "1GiB"},
                                          {"DISTKV_MEMORY_KEYS", "1048576"},
                                          {"PATH", "/bin"}});
    ASSERT_TRUE(settings) << settings.error().detail;
    EXPECT_EQ(settings->weight, 8U);
    EXPECT_EQ(settings->rack, "9");
    EXPECT_EQ(settings->listen_resp, "10.0.0.1:6379");
    EXPECT_EQ(settings->join, (std::vector<std::string>{"a:1", "b:2"}));
    EXPECT_EQ(settings->client_networks,
              *gateway::parse_client_networks({"::/0 b", "10.0.0.0/8 a"}));
    EXPECT_EQ(settings->cache_bytes, 1U << 30);
    EXPECT_EQ(settings->keys_bytes, 1U << 20);
    EXPECT_EQ(error_of("", {{"DISTKV_NODE_DATA", "/data"}, {"DISTKV_CLUSTER_JOIN", ""}}),
              "no error");
}

TEST(Settings, MistakesOfTheEnvironmentNameTheVariable) {
    const auto says = [](const std::string& variable, const std::string& text) {
        return error_of(kData, {{variable, text}});
    };
    EXPECT_EQ(
        says("DISTKV_NODE_WEIGHT", "heavy"),
        "DISTKV_NODE_WEIGHT: node.weight cannot be \"heavy\"; use a whole number from 0 to 10000");
    EXPECT_EQ(says("DISTKV_LISTEN_RSP", "x:1"),
              "DISTKV_LISTEN_RSP: unknown setting \"DISTKV_LISTEN_RSP\"; did you mean "
              "'DISTKV_LISTEN_RESP'?");
    EXPECT_TRUE(says("DISTKV_LISTEN_PEER", "0.0.0.0:1").starts_with("DISTKV_LISTEN_PEER: listen."));
    EXPECT_TRUE(says("DISTKV_HTTP_PORT", "80").starts_with("DISTKV_HTTP_PORT: unknown setting"));
}

TEST(Settings, KubernetesMayHaveAServiceCalledDistkv) {
    EXPECT_EQ(error_of(kData, {{"DISTKV_SERVICE_HOST", "10.96.0.7"},
                               {"DISTKV_SERVICE_PORT", "6379"},
                               {"DISTKV_SERVICE_PORT_RESP", "6379"},
                               {"DISTKV_PORT", "tcp://10.96.0.7:6379"},
                               {"DISTKV_PORT_6379_TCP", "tcp://10.96.0.7:6379"},
                               {"DISTKV_PORT_6379_TCP_PROTO", "tcp"},
                               {"DISTKV_PORT_6379_TCP_PORT", "6379"},
                               {"DISTKV_PORT_6379_TCP_ADDR", "10.96.0.7"},
                               {"DISTKV_PEERS_SERVICE_HOST", "10.96.0.8"}}),
              "no error");
}

TEST(Settings, DeepAndLongTextsAreRefused) {
    std::string deep = "a";
    while (deep.size() < 32'000) {
        deep += ".a";
    }
    for (const std::string& text : {deep + " = 1", "[" + deep + "]\nb = 1",
                                    "a = " + std::string(30'000, '['), std::string(40'000, ' ')}) {
        EXPECT_NE(error_of(text), "no error");
        EXPECT_LT(error_of(text).size(), 1000U);
    }
}

TEST(Changes, AreAppliedOrWaitForARestartOrComeTooLate) {
    Settings old;
    old.data = "/data";
    Settings next = old;
    next.log_level = base::LogLevel::kDebug;
    next.connections = 5;
    next.reserve_bytes = 1;
    next.listen_resp = "127.0.0.1:1";
    next.partitions = 128;
    const Changes found = changes(old, next);
    using Names = std::vector<std::string>;
    EXPECT_EQ(found.applied, (Names{"disk.reserve", "log.level", "limits.connections"}));
    EXPECT_EQ(found.need_restart, Names{"listen.resp"});
    EXPECT_EQ(found.too_late, Names{"cluster.partitions"});
    Settings goes_on = next;
    goes_on.listen_resp = old.listen_resp;
    goes_on.partitions = old.partitions;
    EXPECT_EQ(found.settings, goes_on);
    EXPECT_EQ(changes(goes_on, next).applied, Names{});
}

}  // namespace
}  // namespace distkv::node
