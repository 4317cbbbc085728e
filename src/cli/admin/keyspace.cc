#include "cli/admin/keyspace.h"

#include <algorithm>
#include <istream>
#include <ostream>
#include <utility>

#include "base/suggestion.h"
#include "cli/arguments.h"
#include "cli/admin/asker.h"
#include "cli/json_members.h"
#include "cli/text/number_text.h"
#include "cli/text/table.h"
#include "directory/words.h"
#include "admin/keyspaces/less_protection.h"

namespace distkv::cli {

using base::Errc;
using base::Result;
using wire::Json;
using world::Task;

namespace {

enum class Kind : std::uint8_t { kText, kNumber, kList };

struct Setting {
    std::string_view name;
    Kind kind;
    bool changes;  // It can also be set on an existing keyspace.
    const char* example;
};
constexpr Setting kSettings[] = {
    {"history", Kind::kText, true, "history=24h"},
    {"level", Kind::kText, true, "level=session"},
    {"regions", Kind::kList, true, "regions=us-east,eu-west"},
    {"replication", Kind::kNumber, true, "replication=3"},
    {"home", Kind::kText, true, "home=us-east"},
    {"acknowledge", Kind::kText, true, "acknowledge=semi-sync"},
    {"standby", Kind::kText, true, "standby=nearest"},
    {"failover", Kind::kText, true, "failover=lossless"},
    {"failback", Kind::kText, true, "failback=true"},
    {"orphans", Kind::kText, true, "orphans=review"},
    {"maxmemory", Kind::kText, true, "maxmemory=1gb"},
    {"maxmemory-policy", Kind::kText, true, "maxmemory-policy=allkeys-lru"},
    {"mode", Kind::kText, false, "mode=primary"},
    {"partitions", Kind::kNumber, false, "partitions=64"}};

Json list_in(const std::string& text) {
    Json::Array items;
    for (std::size_t from = 0; from <= text.size();) {
        const std::size_t end = std::min(text.find(',', from), text.size());
        items.emplace_back(text.substr(from, end - from));
        from = end + 1;
    }
    return items;
}

// Turns "history=24h" into a JSON member. `sets` is true for an existing keyspace.
Result<Json::Object::value_type> member_of(const std::string& text, bool sets) {
    const std::size_t end = std::min(text.find('='), text.size());
    const std::string name = text.substr(0, end);
    const std::string value = end < text.size() ? text.substr(end + 1) : "";
    std::vector<std::string> known;
    std::string examples;
    for (const Setting& setting : kSettings) {
        if (sets && !setting.changes) {
            continue;
        }
        known.emplace_back(setting.name);
        examples += (examples.empty() ? "" : ", ") + std::string(setting.example);
        if (setting.name != name || value.empty()) {
            continue;
        }
        switch (setting.kind) {
            case Kind::kText:
                return std::pair(name, Json(value));
            case Kind::kList:
                return std::pair(name, list_in(value));
            case Kind::kNumber:
                return std::pair(name, Json(TRY(parse_whole(value, {}))));
        }
    }
    const std::string near = base::suggestion(name, known);
    return base::fail(Errc::kInvalid, "a keyspace has no " + in_quotes(text) + " that could be " +
                                          (sets ? "set" : "said") + "; " +
                                          (near.empty() ? "there are " : near + " There are ") +
                                          examples);
}

Result<Json::Object> members_of(const KeyspaceQuestion& question, bool sets) {
    if (!directory::is_name(question.name)) {
        return base::fail(Errc::kInvalid, "no keyspace is called " + in_quotes(question.name) +
                                              "; names have 1 to 64 of a-z, 0-9 and '_-.'");
    }
    Json::Object members;
    for (const std::string& text : question.settings) {
        members.push_back(TRY(member_of(text, sets)));
    }
    return members;
}

std::string path_of(const KeyspaceQuestion& question) {
    return "/v1/keyspaces/" + question.name;
}

void print_change(const KeyspaceQuestion& question, const Output& output, const Json& json,
                  const std::string& text) {
    output.out << (question.json ? json.line() : text) << "\n";
}

// If the node wants consent, nothing changes, and `lost` gets its reason.
Exit set_one(const KeyspaceQuestion& question, const Json::Object::value_type& member, bool forced,
             std::string& lost, const Output& output) {
    return converse(question.at, output, [&](const Asker& asker) -> Task<Result<void>> {
        const auto& [name, value] = member;
        const Json body = Json::Object{member};
        const std::string path = path_of(question) + "/" + name + (forced ? "?forced=true" : "");
        const Result<Json> said = co_await asker.ask("PUT", path, body.line());
        if (!said && !forced && said.error().detail.ends_with(node::kConsentNeeded)) {
            lost = said.error().detail;
            lost.resize(lost.size() - node::kConsentNeeded.size());
            co_return Result<void>();
        }
        const Json done = CO_TRY(Result<Json>(said));
        const std::string shown =
            value.items() == nullptr ? text_of(body, name) : list_of(body, name);
        print_change(question, output, done,
                     "Keyspace " + question.name + (is_yes(done, "changed") ? " has " : " had ") +
                         name + " " + printable(shown) +
                         (is_yes(done, "changed") ? " now." : " already."));
        co_return Result<void>();
    });
}

// Says what would be lost. Without --yes it asks, if a person is there.
bool consents(const KeyspaceQuestion& question, const std::string& lost, const Output& output) {
    if (!question.yes && !(output.in_terminal && output.err_terminal)) {
        return false;
    }
    output.err << "This lowers the protection: " << printable(lost) << ".\n";
    std::string answer;
    if (!question.yes) {
        output.err << "Go on? [y/N] " << std::flush;
        std::getline(*output.in, answer);
    }
    return question.yes || answer == "y" || answer == "Y" || answer == "yes";
}

Cell protection_cell(const Json& keyspace) {
    const std::string state = printable(text_of(keyspace, "protection"));
    return {state, state == "protected"                        ? Tone::kGood
                   : state == "async" || state == "one region" ? Tone::kPlain
                                                               : Tone::kWarn};
}

std::string described(const Json& keyspace, const std::string& name) {
    const Json& value = *keyspace.find(name);
    if (name == "quorums" && value.members() != nullptr) {
        return "N=" + text_of(value, "n") + " R=" + text_of(value, "r") +
               " W=" + text_of(value, "w") +
               (items_of(keyspace, "standbys").empty() ? "" : ", and a majority in each standby");
    }
    if (name.starts_with("rpo_") && !value.number()) {
        return "unknown";
    }
    return value.items() == nullptr ? text_of(keyspace, name) : list_of(keyspace, name);
}

}  // namespace

Exit run_keyspace_list(const KeyspaceQuestion& question, const Output& output) {
    return converse(question.at, output, [&](const Asker& asker) -> Task<Result<void>> {
        const Json all = CO_TRY(co_await asker.ask("GET", "/v1/keyspaces"));
        if (question.json) {
            output.out << all.line() << "\n";
            co_return Result<void>();
        }
        Table table({{"keyspace"},
                     {"home"},
                     {"regions"},
                     {"paused"},
                     {"partitions", Align::kRight},
                     {"replication", Align::kRight},
                     {"history", Align::kRight},
                     {"level"},
                     {"protection"},
                     {"RPO"}});
        for (const Json& each : items_of(all, "keyspaces")) {
            const bool drops = text_of(each, "state") == "dropping";
            const std::string grows = rpo_cut_off_text(each);
            table.row({printable(text_of(each, "name")) + (drops ? " (being dropped)" : ""),
                       printable(text_of(each, "home")), printable(list_of(each, "regions")),
                       Cell(printable(list_of(each, "paused")), Tone::kWarn),
                       text_of(each, "partitions"), text_of(each, "replication"),
                       text_of(each, "history"), text_of(each, "level"), protection_cell(each),
                       rpo_text(each) + (grows.empty() ? "" : "; cut off: up to " + grows)});
        }
        table.print(output.out, output.out_colours);
        co_return Result<void>();
    });
}

Exit run_keyspace_describe(const KeyspaceQuestion& question, const Output& output) {
    const auto named = members_of(question, false);
    if (!named) {
        return complain(output, Exit::kBadUsage, named.error().detail);
    }
    return converse(question.at, output, [&](const Asker& asker) -> Task<Result<void>> {
        const Json found = CO_TRY(co_await asker.ask("GET", path_of(question)));
        if (question.json) {
            output.out << found.line() << "\n";
            co_return Result<void>();
        }
        constexpr std::size_t kWidth = 13;
        for (const auto& [name, value] : *found.members()) {
            const std::string text = described(found, name);
            output.out << name << std::string(kWidth - std::min(kWidth - 1, name.size()), ' ')
                       << printable(text.empty() ? "-" : text) << "\n";
        }
        co_return Result<void>();
    });
}

Exit run_keyspace_create(const KeyspaceQuestion& question, const Output& output) {
    auto members = members_of(question, false);
    if (!members) {
        return complain(output, Exit::kBadUsage, members.error().detail);
    }
    members->emplace(members->begin(), "name", question.name);
    return converse(question.at, output, [&](const Asker& asker) -> Task<Result<void>> {
        const Json done =
            CO_TRY(co_await asker.ask("POST", "/v1/keyspaces", Json(*members).line()));
        print_change(question, output, done,
                     "Keyspace " + question.name + " is there. Over HTTP its keys are /v1/kv/" +
                         question.name + "/KEY.");
        co_return Result<void>();
    });
}

Exit run_keyspace_set(const KeyspaceQuestion& question, const Output& output) {
    const auto members = members_of(question, true);
    if (!members) {
        return complain(output, Exit::kBadUsage, members.error().detail);
    }
    for (const auto& member : *members) {
        std::string lost;
        Exit exit = set_one(question, member, false, lost, output);
        if (!lost.empty()) {
            if (!consents(question, lost, output)) {
                return complain(output, Exit::kRefused, lost + "; add --yes if that is meant");
            }
            exit = set_one(question, member, true, lost, output);
        }
        if (exit != Exit::kFine) {
            return exit;
        }
    }
    return Exit::kFine;
}

Exit run_keyspace_drop(const KeyspaceQuestion& question, const Output& output) {
    const auto named = members_of(question, false);
    if (!named) {
        return complain(output, Exit::kBadUsage, named.error().detail);
    }
    return converse(question.at, output, [&](const Asker& asker) -> Task<Result<void>> {
        const Json found = CO_TRY(co_await asker.ask("GET", path_of(question)));
        if (!question.yes) {
            const std::string keys = text_of(found, "keys");
            co_return base::fail(
                Errc::kInvalid,
                "this erases keyspace " + question.name + " with " +
                    (keys.empty() ? "all its keys" : counted(number_of(found, "keys"), "key")) +
                    " for ever; add --yes if that is meant");
        }
        const Json done = CO_TRY(co_await asker.ask("DELETE", path_of(question)));
        print_change(question, output, done, "Keyspace " + question.name + " is gone.");
        co_return Result<void>();
    });
}

}  // namespace distkv::cli
