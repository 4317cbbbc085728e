#include "cli/admin/orphans.h"

#include <ostream>
#include <utility>

#include "cli/admin/asker.h"
#include "cli/json_members.h"
#include "cli/text/table.h"
#include "wire/http/http_target.h"

namespace distkv::cli {

using base::Result;
using wire::Json;
using world::Task;

namespace {

Json::Object given_in(const OrphansQuestion& question) {
    Json::Object given{{"keyspace", question.keyspace},
                       {"id", question.id},
                       {"rule", question.rule},
                       {"limit", question.limit},
                       {"state", question.only_open ? "open" : ""}};
    std::erase_if(given, [](const auto& member) { return member.second.text()->empty(); });
    return given;
}

Task<Result<Json>> ask_for_orphans(const Asker& asker, const OrphansQuestion& question) {
    std::string target = "/v1/orphans";
    for (const auto& [name, value] : given_in(question)) {
        wire::append_query_parameter(target, name, *value.text());
    }
    return asker.ask("GET", target);
}

std::string beginning_of(const Json& orphan, const std::string& name) {
    if (orphan.find(name + "_base64") != nullptr) {
        return "(binary)";
    }
    const std::string text = printable(text_of(orphan, name));
    std::size_t end = 32;
    while (end < text.size() && (static_cast<unsigned char>(text[end]) & 0xc0U) == 0x80U) {
        ++end;  // Within a character of UTF-8.
    }
    return end < text.size() ? text.substr(0, end) + "..." : text;
}

void print_orphans(const Json& answer, const Output& output) {
    Table table({{"id"},
                 {"keyspace"},
                 {"key"},
                 {"write"},
                 {"time"},
                 {"client"},
                 {"acknowledged"},
                 {"state"}});
    const Json::Array all = items_of(answer, "orphans");
    for (const Json& one : all) {
        const std::string state = text_of(one, "state");
        const std::string what = beginning_of(one, one.find("by") == nullptr ? "value" : "by");
        table.row({text_of(one, "id"), text_of(one, "keyspace"), beginning_of(one, "key"),
                   text_of(one, "write") + " " + what, text_of(one, "time"),
                   beginning_of(one, "client"), text_of(one, "acknowledged"),
                   Cell(state, state == "open" ? Tone::kWarn : Tone::kPlain)});
    }
    const std::uint64_t open = number_of(answer, "open");
    const std::uint64_t resolved = number_of(answer, "resolved");
    if (open + resolved == 0) {
        output.out << "No orphans are listed. A lost region lists its own when it returns.\n";
        return;
    }
    if (!table.empty()) {
        table.print(output.out, output.out_colours);
    }
    output.out << open << " open, " << resolved << " resolved, " << all.size() << " shown.\n";
}

}  // namespace

Exit run_orphans_list(const OrphansQuestion& question, const Output& output) {
    return converse(question.at, output, [&](const Asker& asker) -> Task<Result<void>> {
        const Json answer = CO_TRY(co_await ask_for_orphans(asker, question));
        if (question.json) {
            output.out << answer.line() << "\n";
        } else {
            print_orphans(answer, output);
        }
        co_return Result<void>();
    });
}

Exit run_orphans_show(const OrphansQuestion& question, const Output& output) {
    return converse(question.at, output, [&](const Asker& asker) -> Task<Result<void>> {
        const Json answer = CO_TRY(co_await ask_for_orphans(asker, question));
        const Json::Array all = items_of(answer, "orphans");
        if (question.id.empty() || all.empty() || all.front().members() == nullptr) {
            co_return base::fail(base::Errc::kNotFound,
                                 "no orphan has that id; distkv orphans list shows the ids");
        }
        if (question.json) {
            output.out << all.front().line() << "\n";
            co_return Result<void>();
        }
        for (const auto& [name, value] : *all.front().members()) {
            output.out << printable(name + ": " + text_of(all.front(), name)) << "\n";
        }
        co_return Result<void>();
    });
}

Exit run_orphans_resolve(const OrphansQuestion& question, const Output& output) {
    if (question.id.empty() == question.keyspace.empty()) {
        return complain(output, Exit::kBadUsage,
                        "either the id of one orphan or --keyspace NAME is needed");
    }
    return converse(question.at, output, [&](const Asker& asker) -> Task<Result<void>> {
        Json::Object sums{{"applied", Json()}, {"discarded", Json()}, {"open", Json()}};
        std::uint64_t from = 0;
        do {
            Json::Object body = given_in(question);
            body.emplace_back("from", from);
            const Json done =
                CO_TRY(co_await asker.ask("POST", "/v1/orphans/resolve", Json(body).line()));
            for (auto& [name, sum] : sums) {
                sum = sum.number().value_or(0) + number_of(done, name);
            }
            from = number_of(done, "next");
        } while (from > 0);
        const Json all(std::move(sums));
        if (question.json) {
            output.out << all.line() << "\n";
            co_return Result<void>();
        }
        output.out << number_of(all, "applied") << " applied, " << number_of(all, "discarded")
                   << " discarded, " << number_of(all, "open") << " left open.\n";
        if (number_of(all, "open") > 0) {
            output.out << (question.rule.empty() ? "Name a rule with --rule.\n"
                                                 : "distkv orphans show ID says why.\n");
        }
        co_return Result<void>();
    });
}

}  // namespace distkv::cli
