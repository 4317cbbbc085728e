// Checks the conversations in testdata/http_*.txt word for word. Each request has its answer below
// `----`. DISTKV_REWRITE=1 rewrites the answers; review the difference.
//
//     PUT /v1/kv/default/a       the method and the target
//     If-Match: {etag}           fields; {etag} is the last ETag that was answered
//     | hello                    the body
//     !hash a-hash                 a key of another type
//     !fails unknown             what the cluster answers from now on; `!fails no` ends it
//     !wait 1500                 milliseconds
//     !age 250                   milliseconds that replicas are behind
//     !replicas lag              only the leader has data, until `!replicas follow`
//
// Moments are named t1, t2, ... in the order in which they are first seen, tokens of sessions s1,
// s2, ..., also in requests.
#include <filesystem>
#include <regex>
#include <sstream>

#include <gtest/gtest.h>

#include "base/files_test.h"
#include "http/conversation_test.h"

namespace distkv::http {
namespace {

class Told {
public:
    std::string with_short_moments(const std::string& text) {
        const std::regex moment(R"(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{6}Z\+\d+|\bAQ[\w-]{34})");
        std::string out;
        auto from = text.begin();
        for (std::sregex_iterator each(text.begin(), text.end(), moment), end; each != end;
             ++each) {
            out.append(from, (*each)[0].first);
            const bool is_token = each->str().starts_with("AQ");
            std::map<std::string, std::string>& names = is_token ? tokens_ : moments_;
            const std::string next = (is_token ? "s" : "t") + std::to_string(names.size() + 1);
            out += names.emplace(each->str(), next).first->second;
            from = (*each)[0].second;
        }
        out.append(from, text.end());
        return out;
    }

    // "{s1}" stands for a token that was answered.
    [[nodiscard]] std::string with_tokens(std::string line) const {
        for (const auto& [token, name] : tokens_) {
            const std::size_t at = line.find("{" + name + "}");
            if (at != std::string::npos) {
                line.replace(at, name.size() + 2, token);
            }
        }
        return line;
    }

private:
    std::map<std::string, std::string> moments_;
    std::map<std::string, std::string> tokens_;
};

class Teller {
public:
    Teller(HttpStage& stage, HttpClient client) : stage_(stage), client_(std::move(client)) {}

    Task<std::string> answer(std::vector<std::string> lines) {
        std::string target;
        std::string fields;
        std::string body;
        for (std::string line : lines) {
            line = told_.with_tokens(line);
            if (line.starts_with('#') || line.empty()) {
                continue;
            }
            if (const std::size_t at = line.find("{etag}"); at != std::string::npos) {
                line.replace(at, 6, etag_);
            }
            if (line.starts_with('!')) {
                co_await arrange(line.substr(1, line.find(' ') - 1),
                                 line.substr(line.find(' ') + 1));
            } else if (line.starts_with("| ")) {
                body += line.substr(2);
            } else if (target.empty()) {
                target = line;
            } else {
                fields += line + "\r\n";
            }
        }
        std::string text = co_await client_.ask(target, fields, body);
        std::smatch tag;
        if (std::regex_search(text, tag, std::regex("ETag: (.*)"))) {
            etag_ = tag[1];
        }
        if (text.contains("\nConnection: close\n")) {
            EXPECT_EQ(co_await client_.rest(), "");
            client_ = co_await stage_.connect();
        }
        co_return told_.with_short_moments(text);
    }

private:
    Task<void> arrange(std::string what, std::string how) {
        const std::map<std::string, Errc> errors = {
            {"unknown", Errc::kUnknown}, {"retry", Errc::kRetry},     {"redirect", Errc::kRedirect},
            {"full", Errc::kFull},       {"corrupt", Errc::kCorrupt},
        };
        if (what == "wait") {
            co_await stage_.world.sleep_for(std::chrono::milliseconds(std::stoi(how)));
        } else if (what == "hash") {
            stage_.cluster.make_hash(how);
        } else if (what == "age") {
            stage_.cluster.age_us = 1000 * std::stoul(how);
        } else if (what == "replicas") {
            stage_.cluster.replicas_lag = how == "lag";
        } else if (how == "no") {
            stage_.cluster.fails.reset();
        } else {
            stage_.cluster.fails = Error{.code = errors.at(how), .detail = "the reason"};
        }
    }

    HttpStage& stage_;
    HttpClient client_;
    std::string etag_;
    Told told_;
};

std::string told_again(const std::string& story) {
    std::string told;
    play_http([&](HttpStage& stage) -> Task<void> {
        Teller teller(stage, co_await stage.connect());
        std::istringstream in(story);
        std::vector<std::string> lines;
        bool in_answer = false;
        for (std::string line; std::getline(in, line);) {
            in_answer = in_answer && !line.starts_with('#');
            if (in_answer) {
                continue;
            }
            told += line + "\n";
            in_answer = line == "----";
            if (in_answer) {
                told += co_await teller.answer(std::exchange(lines, {})) + "\n";
            } else {
                lines.push_back(line);
            }
        }
        EXPECT_TRUE(lines.empty()) << "nothing is told about the end of " << story;
    });
    return told;
}

TEST(HttpStories, WhatIsAnsweredIsWhatIsTold) {
    std::size_t stories = 0;
    for (const auto& entry : std::filesystem::directory_iterator(DISTKV_TESTDATA)) {
        if (!entry.path().filename().string().starts_with("http_")) {
            continue;
        }
        ++stories;
        base::expect_file_holds(entry.path(), told_again(base::file_text(entry.path())));
    }
    EXPECT_EQ(stories, 6U);
}

}  // namespace
}  // namespace distkv::http
