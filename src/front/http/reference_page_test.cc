// Runs each example of docs/reference/http.md in a shell, over real sockets, and checks that it
// prints what the page says. DISTKV_REWRITE=1 rewrites the page.
//
// Times differ from run to run. So each time on the page is mapped to the one of this run, wherever
// it appears again, even in later commands.
#include <regex>
#include <sstream>

#include <gtest/gtest.h>

#include "base/files_test.h"
#include "gateway/commands_route.h"
#include "http/problem.h"
#include "http/routes/planet.h"
#include "http/server.h"
#include "memory_cluster/memory_cluster.h"
#include "memory_cluster/memory_regions.h"
#include "os/child.h"
#include "os/node.h"
#include "world/off_reactor.h"

namespace distkv::http {
namespace {

constexpr const char* kPage = "docs/reference/http.md";
constexpr std::string_view kAddress = "localhost:8009";

std::string replaced(std::string text, std::string_view what, std::string_view by) {
    for (std::size_t at = 0; (at = text.find(what, at)) != std::string::npos; at += by.size()) {
        text.replace(at, what.size(), by);
    }
    return text;
}

// Splits a text into the parts that are the same in every run, and those that vary.
struct Parts {
    std::vector<std::string> same;
    std::vector<std::string> moments;

    explicit Parts(const std::string& text) {
        const std::regex moment(R"(\d{4}-\d\d-\d\dT[\d:.]+Z\+\d+|\w{3}, \d\d \w{3} [\d: ]+ GMT)"
                                R"(|Expires: \d+|up_seconds":\d+|latency_ms":[\d.e-]+)"
                                R"(|\bAQ[\w-]{34})");  // A token of this cluster.
        std::sregex_iterator each(text.begin(), text.end(), moment);
        auto from = text.begin();
        for (; each != std::sregex_iterator(); ++each) {
            same.emplace_back(from, (*each)[0].first);
            moments.push_back(each->str());
            from = (*each)[0].second;
        }
        same.emplace_back(from, text.end());
    }
};

class Examples {
public:
    Examples(World& world, std::uint16_t port)
        : world_(world), address_("127.0.0.1:" + std::to_string(port)) {}

    // Runs the command. Returns its output, with the page's times put back in.
    Task<std::string> run(std::string command, std::string told) {
        for (const auto& [on_page, now] : moments_) {
            command = replaced(std::move(command), on_page, now);
        }
        command = replaced(std::move(command), kAddress, address_);
        // Drop stderr, where curl shows its progress.
        const auto ran = co_await world::off_reactor(world_, [command] {
            return os::run_program({.words = {"sh", "-c", "exec 2>/dev/null; " + command},
                                    .limit = 60s,
                                    .output_bytes_max = 100'000});
        });
        EXPECT_TRUE(ran.has_value()) << command << ": curl is of the Debian package of that name";
        std::string printed = replaced(ran.value_or(""), "\r", "");
        printed += printed.ends_with('\n') ? "" : "\n";
        const Parts now(printed);
        const std::vector<std::string> on_page = Parts(told).moments;
        std::string shown = now.same[0];
        for (std::size_t i = 0; i < now.moments.size(); ++i) {
            shown +=
                i < on_page.size() ? as_documented(on_page[i], now.moments[i]) : now.moments[i];
            shown += now.same[i + 1];
        }
        co_return shown;
    }

private:
    // A stamp or token on the page must always map to the same one. Other values may vary.
    std::string as_documented(const std::string& on_page, const std::string& now) {
        const bool is_exact = now.contains('+') || now.starts_with("AQ");
        return !is_exact || moments_.emplace(on_page, now).first->second == now ? on_page : now;
    }

    World& world_;
    std::string address_;
    std::map<std::string, std::string> moments_;  // From the page's to this run's.
};

// Returns the page with the current output of its examples.
Task<std::string> with_fresh_examples(Examples& examples, std::string text) {
    std::istringstream in(text);
    std::string fresh;
    bool in_example = false;
    std::string line;
    for (bool more = !std::getline(in, line).fail(); more;) {
        fresh += line + "\n";
        in_example = line.starts_with("```") ? line == "```console" : in_example;
        const std::string command = line.starts_with("$ ") ? line.substr(2) : "";
        more = !std::getline(in, line).fail();
        if (!in_example || command.empty()) {
            continue;
        }
        std::string told;
        while (more && !line.starts_with("$ ") && line != "```") {
            told += line + "\n";
            more = !std::getline(in, line).fail();
        }
        fresh += co_await examples.run(command, told);
    }
    co_return fresh;
}

std::string with_fresh_table(std::string text) {
    constexpr std::string_view kBegin = "<!-- the table: -->\n";
    std::string table = "| type | status | what it means |\n|---|---|---|\n";
    for (const ProblemKind& kind : problem_kinds()) {
        table += "| `" + std::string(kind.name) + "` | " + std::to_string(kind.status) + " | " +
                 std::string(kind.title) + ". " + std::string(kind.advice) + " |\n";
    }
    const std::size_t begin = text.find(kBegin) + kBegin.size();
    return text.replace(begin, text.find("<!-- the end of the table -->") - begin, table);
}

TEST(HttpPage, EveryExampleSaysWhatItPrints) {
    const std::string text = base::file_text(kPage);
    std::string fresh;
    auto node = os::Node::make({.node = {1}, .log_lines = [](auto) {}});
    ASSERT_TRUE(node.has_value());
    (*node)->start([&](World& world) -> Task<void> {
        memory_cluster::MemoryCluster cluster(world);
        resp::RespService service(world, cluster);
        // Act as the home region of `distkv dev`, which answers clients that name no region.
        memory_cluster::MemoryRegions regions;
        regions.region = "us-east";
        regions.spread = {.home = "us-east", .on_the_way = {"eu-west", "asia-pac"}};
        std::ranges::reverse(regions.planet.regions);  // The home comes first.
        for (service::RegionFacts& region : regions.planet.regions) {
            region.healthy = true;
            region.records = 1;
        }
        cluster.age_us = 0;
        std::vector<HttpRoute> routes = planet_routes(service, regions);
        routes.push_back(gateway::commands_route(service));
        HttpServer server(service, {.endpoint = "127.0.0.1:0"}, {}, std::move(routes));
        EXPECT_TRUE((co_await server.start()).has_value());
        Examples examples(world, server.port());
        fresh = with_fresh_table(co_await with_fresh_examples(examples, text));
        co_await server.stop();
    });
    (*node)->join();
    base::expect_file_holds(kPage, fresh);
}

}  // namespace
}  // namespace distkv::http
