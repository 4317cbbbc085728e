// For tests of the routes that run commands: a client beside a node (running_node_test.h).
#pragma once

#include "admin/http_call.h"
#include "node/running_node_test.h"
#include "wire/base64.h"
#include "wire/json.h"

namespace distkv::node::test {

struct HttpClient {
    World& world;
    std::string login = {};  // "user:password"
    std::vector<admin::HttpText> fields = {};
    std::string last = {};  // The body of the last answer.

    // `line` is "METHOD target". Returns the status and the body.
    Task<std::string> ask(std::string line, std::string body = "") {
        const std::size_t blank = line.find(' ');
        admin::HttpQuestion question{.endpoint = kHttp,
                                     .method = line.substr(0, blank),
                                     .target = line.substr(blank + 1),
                                     .body = std::move(body),
                                     .fields = fields};
        if (!login.empty()) {
            question.fields.push_back({"Authorization", "Basic " + wire::to_base64(login)});
        }
        const auto budget = time::Budget::starting(world.mono_now(), std::chrono::minutes(1));
        const auto said = co_await admin::http_call(world, std::move(question), budget);
        last = said ? said->body : said.error().detail;
        co_return std::to_string(said ? said->status : 0) + " " + last;
    }

    // Each answer must contain the text beside its request.
    struct Exchange {
        std::string line;
        std::string body;
        std::string part;
    };
    Task<void> expect(std::vector<Exchange> dialogue) {
        for (const auto& [line, body, part] : dialogue) {
            const std::string said = co_await ask(line, body);
            EXPECT_TRUE(said.contains(part)) << line << " " << body << "\n" << said.substr(0, 500);
        }
    }

    // Returns that member of the last answer; empty unless it is a text.
    [[nodiscard]] std::string member(const char* name) const {
        const wire::Json json = wire::parse_json(last).value_or(wire::Json());
        return json.find(name) && json.find(name)->text() ? *json.find(name)->text() : "";
    }
};

}  // namespace distkv::node::test
