#include "cli/admin/verbs.h"

#include <ostream>

#include "cli/text/number_text.h"
#include "cli/text/table.h"
#include "directory/contents.h"

namespace distkv::cli {

void AdminVerbs::begin_family(const char* name, const char* one_line, std::string_view text,
                              std::string examples) {
    text_ = text;
    examples_ = std::move(examples);
    family_.emplace(name == nullptr ? program_ : program_.add(name, one_line, text_, examples_));
}

Verb AdminVerbs::add(const char* name, const char* one_line, Conversation talk) {
    Verb verb = family_->add(name, one_line, text_, examples_);
    add_login_options(verb, login_);
    return verb
        .runs([this, talk = std::move(talk)](const Output& output) {
            return converse(at_, login_, output, talk);
        })
        .option({"--at", "URL"}, at_,
                "Any node: HOST:PORT or https://HOST:PORT (DISTKV_AT; default localhost:8009)")
        .json();
}

Result<void> report(const wire::Json& answer, const std::string& sentence, const Output& output) {
    output.out << (output.json ? answer.line() : printable(sentence)) << "\n";
    return {};
}

std::string shown(const wire::Json& value) {
    return printable(admin::plain_text(value));
}

std::string rpo_text(const admin::RpoInfo& rpo) {
    if (rpo.ms.value_or(0) == 0) {
        return rpo.ms ? "0" : "unknown";
    }
    return grouped(*rpo.ms) + " ms, " +
           (rpo.writes ? counted(*rpo.writes, "write") : "writes unknown");
}

std::string rpo_text(const admin::CutOffRpo& rpo) {
    return grouped(rpo.ms) + " ms" +
           (rpo.writes > 0U ? ", about " + counted(*rpo.writes, "write") : "");
}

std::string backup_age_text(std::optional<std::uint64_t> seconds) {
    constexpr std::pair<std::uint64_t, char> kUnits[] = {{86'400, 'd'}, {3600, 'h'}, {60, 'm'}};
    for (const auto& [unit, letter] : kUnits) {
        if (seconds >= 2 * unit) {
            return fmt::format("{}{} ago", *seconds / unit, letter);
        }
    }
    return seconds ? fmt::format("{}s ago", *seconds) : "never";
}

admin::Calls calls_by(const AdminClient& client) {
    return {client.world(), [&client](admin::HttpQuestion question) {
                question.endpoint = client.at();
                return client.send(std::move(question));
            }};
}

Task<Result<std::string>> keyspace_or_own(const AdminClient& client,
                                          std::optional<std::string> named) {
    if (named) {
        co_return *std::move(named);
    }
    admin::HttpQuestion question{.endpoint = client.at(), .method = "POST", .target = "/v1/login"};
    const admin::HttpCallResult said = CO_TRY(co_await client.send(std::move(question)));
    if (said.status != 200) {
        co_return fail(Errc::kRetry, said.problem());
    }
    // A node of release 1.0 names none, since its users have no keyspaces of their own.
    const wire::Json login = wire::parse_json(said.body).value_or(wire::Json());
    const wire::Json* const own = login.find("keyspace");
    co_return own == nullptr ? std::string(directory::kDefaultKeyspace) : shown(*own);
}

}  // namespace distkv::cli
