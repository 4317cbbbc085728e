#include <regex>

#include <gtest/gtest.h>

#include "http/conversation_test.h"
#include "http/routes/routes.h"

namespace distkv::http {
namespace {

constexpr const char* kBrowser = "Accept: text/html,application/xhtml+xml,*/*;q=0.8\r\n";

TEST(Console, BrowsersGetThePageAndProgramsTheList) {
    play_http([](HttpStage& stage) -> Task<void> {
        HttpClient client = co_await stage.connect();
        const std::string page = co_await client.ask("GET /", kBrowser);
        EXPECT_TRUE(page.contains("Content-Type: text/html")) << page;
        EXPECT_TRUE(page.contains("Content-Security-Policy: default-src 'none';")) << page;
        EXPECT_TRUE((co_await client.ask("GET /", "Accept: */*\r\n")).contains("GET     /health"));
        EXPECT_TRUE((co_await client.ask("GET /page/secrets")).starts_with("404"));
    });
}

// The page's security policy forbids outside resources and inline scripts.
TEST(Console, HasAllThatItNames) {
    play_http([](HttpStage& stage) -> Task<void> {
        HttpClient client = co_await stage.connect();
        std::vector<std::string> unread{"index.html"};
        std::set<std::string> read;
        while (!unread.empty()) {
            const std::string name = unread.back();
            unread.pop_back();
            if (!read.insert(name).second) {
                continue;
            }
            const std::string file = co_await client.ask("GET /page/" + name);
            EXPECT_TRUE(file.starts_with("200")) << name;
            EXPECT_FALSE(file.contains("style=\"") || file.contains("//cdn")) << name;
            const std::regex names(R"x((?:"/page/|from '\./)([\w.]+))x");
            for (std::sregex_iterator each(file.begin(), file.end(), names);
                 each != std::sregex_iterator(); ++each) {
                unread.push_back((*each)[1]);
            }
        }
        EXPECT_GE(read.size(), 6U);
    });
}

}  // namespace
}  // namespace distkv::http
