// `distkv keyspace ...`: lists, creates, changes and drops keyspaces.
#include <istream>

#include "admin/api/keyspaces.h"
#include "admin/keyspaces/less_protection.h"
#include "cli/admin/outlook.h"
#include "cli/admin/verbs.h"
#include "cli/arguments.h"
#include "cli/text/format.h"
#include "directory/check.h"
#include "directory/contents.h"

namespace distkv::cli {

using admin::SafetyState;

namespace {

using Keyspaces = std::vector<admin::KeyspaceInfo>;

constexpr std::string_view kChangeTheOutlook[] = {"mode",        "regions", "home",
                                                  "acknowledge", "standby", "failover",
                                                  "replication", "allow",   "tags"};

struct KeyspaceOptions {
    std::string name;
    std::string new_name;
    std::vector<std::string> settings;  // "history=24h"
    bool yes = false;                   // Really drop it, or lower its protection.
    WaitOptions wait;
};

// Replaces the name of a file in a setting by the code in that file, which the node cannot read.
Result<std::string> with_code(const std::string& word) {
    if (!word.starts_with("merge=lua:") && !word.starts_with("orphans=saga:")) {
        return word;
    }
    const std::size_t file = word.find(':') + 1;
    return word.substr(0, file) + TRY(read_config_file(word.substr(file)));
}

Result<admin::SettingValues> settings_in(const KeyspaceOptions& options, bool is_new_keyspace) {
    if (!directory::is_name(options.name)) {
        return fail(
            Errc::kInvalid,
            in_quotes(options.name) + " is not a keyspace name; use 1 to 64 of a-z, 0-9 and '_-.'");
    }
    admin::SettingValues settings;
    for (const std::string& word : options.settings) {
        static_cast<void>(TRY(settings.take(TRY(with_code(word)), is_new_keyspace)));
    }
    return settings;
}

Cell protection_cell(SafetyState state) {
    const bool is_chosen = state == SafetyState::kAsync || state == SafetyState::kOneRegion;
    return {shown(state), state == SafetyState::kProtected ? Tone::kGood
                          : is_chosen                      ? Tone::kPlain
                                                           : Tone::kWarn};
}

std::string rpo_cell(const admin::RpoInfo& rpo) {
    return rpo_text(rpo) + (rpo.cut_off ? "; cut off: up to " + rpo_text(*rpo.cut_off) : "");
}

// Returns the number by which SELECT finds the keyspace. The databases 0 to 15 have it in their
// names and 0 as their setting, and a node of release 1.0 does not report the setting.
std::string database_cell(const admin::KeyspaceInfo& keyspace) {
    if (const auto number = service::database_named(keyspace.name)) {
        return shown(*number);
    }
    const auto set = keyspace.policy.values.find("database");
    const bool has_one = set != keyspace.policy.values.end() && set->second;
    return has_one && shown(*set->second) != "0" ? shown(*set->second) : "";
}

std::string remark_on(const admin::KeyspaceInfo& keyspace) {
    if (keyspace.state != "active") {
        return keyspace.state == "dropping" ? " (being dropped)" : " (opening)";
    }
    if (keyspace.changing > 0) {
        return " (becoming " + shown(keyspace.mode) + ")";
    }
    if (keyspace.splitting) {
        return " (splitting)";
    }
    if (keyspace.policy.text("allow") != "any") {
        return keyspace.pinning.empty() ? " (pinned)" : " (pinning)";
    }
    return "";
}

void print_keyspaces(const admin::KeyspaceList& list, const Output& output) {
    Table table({"keyspace", "home", "regions", "paused", right("partitions"), right("replication"),
                 right("history"), "level", "protection", "RPO", "access", "last backup",
                 right("database")});
    for (const admin::KeyspaceInfo& each : list.keyspaces) {
        table.row({shown(each.name) + remark_on(each),
                   each.mode == "active" ? "all" : shown(each.home), shown(each.regions),
                   Cell(shown(each.paused), Tone::kWarn), shown(each.partitions),
                   shown(each.policy.text("replication")), shown(each.policy.text("history")),
                   shown(each.policy.text("level")),
                   each.safety ? protection_cell(each.safety->state) : Cell(""),
                   each.safety ? rpo_cell(each.safety->rpo) : "", shown(each.policy.text("access")),
                   backup_age_text(each.backup_age_s), database_cell(each)});
    }
    table.print(output);
}

// Prints every field, so that a new setting needs nothing here.
void print_keyspace(const admin::KeyspaceDetails& details, const Output& output) {
    const admin::KeyspaceInfo& keyspace = details.keyspace;
    const wire::Json all = to_json(details);
    for (const auto& [name, value] : *all.members()) {
        std::string text = shown(value);
        if (name == "quorums" && keyspace.quorums) {
            const auto [n, r, w] = *keyspace.quorums;
            const bool has_standbys = keyspace.safety && !keyspace.safety->standbys.empty();
            text = fmt::format("N={} R={} W={}{}", n, r, w,
                               has_standbys ? ", and a majority in each standby" : "");
        }
        if (name == "backup_age_s" && text.empty()) {
            text = "never";
        }
        if (name == "state" && text == "active") {
            text = "in service";  // Beside the line `mode`, "active" would mislead.
        }
        if (name == "spreads") {
            output.out << (keyspace.spreads ? "new regions  get a copy\n"
                                            : "new regions  get no copy\n");
            continue;
        }
        const char* const if_empty = name.starts_with("rpo_") ? "unknown" : "-";
        output.out << fmt::format("{:12} {}\n", name, text.empty() ? if_empty : text);
    }
}

Task<Result<void>> keyspace_describe(const AdminClient& client, const KeyspaceOptions& options,
                                     const Output& output) {
    const admin::KeyspaceDetails details =
        CO_TRY(co_await client.ask(admin::kDescribeKeyspace, {options.name}));
    co_return show(details, print_keyspace, output);
}

// Says what the keyspace survives and what its writes cost. The change has been made by now, so it
// is no error if the user lacks the right to see these facts.
Task<void> print_outlook(const AdminClient& client, std::string name, const Output& output) {
    if (output.json) {
        co_return;
    }
    const auto list = co_await client.ask(admin::kListKeyspaces, {.rpo = false});
    const auto planet = co_await client.ask(admin::kListRegions);
    for (admin::KeyspaceInfo each : list&& planet ? list->keyspaces : Keyspaces()) {
        if (each.name == name && each.state != "dropping" && !each.regions.empty()) {
            each.home = each.regions.front();  // It may still be on its way there.
            output.out << outlook_of(each, *planet);
        }
    }
}

Task<Result<void>> keyspace_create(const AdminClient& client, const KeyspaceOptions& options,
                                   const Output& output) {
    const auto settings = CO_TRY(settings_in(options, true));
    const admin::CreateKeyspace request{options.name, settings};
    const admin::Changed done = CO_TRY(co_await client.ask(admin::kCreateKeyspace, request));
    CO_TRY(co_await wait_if_wanted(client, options.name, options.wait, output));
    CO_TRY(report(to_json(done),
                  fmt::format("Keyspace {0} is created. Over HTTP its keys are /v1/kv/{0}/KEY.",
                              options.name),
                  output));
    co_await print_outlook(client, options.name, output);
    co_return Result<void>();
}

// Says what a change would give up, and fails unless --yes or a person at the terminal agrees. A
// new mode gets other words, because it trades some promises for others and need not lower the
// protection.
Result<void> get_consent(const KeyspaceOptions& options, bool is_mode, std::string lost,
                         const Output& output) {
    lost = lost.substr(0, lost.rfind(admin::kConsentNeeded));
    if (options.yes || (output.in_terminal && output.err_terminal)) {
        output.err << (is_mode ? "The new mode has a price: " : "This lowers the protection: ")
                   << printable(lost) << ".\n";
    }
    return options.yes || person_agrees(output)
               ? Result<void>()
               : fail(Errc::kInvalid, lost + "; add --yes to confirm");
}

// Says what is missing until the directory shows a new mode or pin as complete. `keyspace set`
// waits for that even without --wait, which also waits for the copies in all regions.
Task<Result<admin::PendingList>> pending_of_setting(const AdminClient& client,
                                                    const admin::ChangeSetting& request) {
    const admin::KeyspaceList list =
        CO_TRY(co_await client.ask(admin::kListKeyspaces, {.rpo = false}));
    admin::PendingList missing;
    for (const admin::KeyspaceInfo& each : list.keyspaces) {
        if (each.name != request.name || each.state == "dropping") {
            continue;
        }
        if (request.setting == "mode" && each.changing > 0) {
            missing.pending.push_back(
                {fmt::format(
                     "{} has the old mode in {}, until all regions keep up and their nodes answer",
                     each.name, counted(each.changing, "partition")),
                 each.changing});
        } else if (request.setting == "allow" && !each.pinning.empty()) {
            missing.pending.push_back(
                {fmt::format("{0} is still pinning, and `distkv residency {0}` names the {1} that "
                             "it waits for",
                             each.name, counted(each.pinning.size(), "node")),
                 each.pinning.size()});
        }
    }
    co_return missing;
}

// Settings change one at a time, and the active mode and the audit need a fixed number of
// partitions. So the words that arrange this go before them, wherever the user has put them.
std::vector<std::string> in_working_order(std::vector<std::string> words) {
    auto first = std::ranges::find_if(
        words, [](const std::string& word) { return word == "mode=active" || word == "audit=on"; });
    for (auto next = first; next != words.end(); ++next) {
        if (next->starts_with("partitions=") || *next == "atomic=partition") {
            std::rotate(first++, next, next + 1);
        }
    }
    return words;
}

// Prints what a split is waiting for, in the node's words. The setting has been made by now, so it
// is no error if the node does not answer.
Task<void> print_splitting(const AdminClient& client, std::string name, const Output& output) {
    const auto list = co_await client.ask(admin::kListKeyspaces, {.rpo = false});
    for (const admin::KeyspaceInfo& each : list.value_or(admin::KeyspaceList()).keyspaces) {
        if (each.name == name && each.splitting) {
            output.out << "Its partitions are due to split, " << *each.splitting
                       << ".\n`distkv keyspace describe` shows how far they are.\n";
        }
    }
}

Task<Result<void>> keyspace_set(const AdminClient& client, const KeyspaceOptions& options,
                                const Output& output) {
    bool has_new_outlook = false;
    const std::vector<std::string> words = in_working_order(options.settings);
    for (const std::string& word : words) {
        admin::ChangeSetting request{.name = options.name};
        const std::string whole = CO_TRY(with_code(word));
        request.setting = CO_TRY(request.values.take(whole, false))->name;
        const auto send = [&] {
            return client.send(question_for(admin::kChangeSetting, request, client.at()));
        };
        admin::HttpCallResult said = CO_TRY(co_await send());
        if (said.is_problem(http::Problem::kLowersProtection)) {
            CO_TRY(get_consent(options, request.setting == "mode", said.problem(), output));
            request.forced = true;
            said = CO_TRY(co_await send());
        }
        const admin::Changed done = CO_TRY(answer_in(admin::kChangeSetting, said));
        if (request.setting == "mode" || request.setting == "allow") {
            const auto look = [&] { return pending_of_setting(client, request); };
            CO_TRY(
                co_await await_nothing_pending(client.world(), look, options.wait.timeout, output));
        }
        if (&word == &words.back()) {
            CO_TRY(co_await wait_if_wanted(client, options.name, options.wait, output));
        }
        const std::string value =
            whole == word ? request.values.text(request.setting) : word.substr(word.find('=') + 1);
        CO_TRY(report(
            to_json(done),
            fmt::format("Keyspace {} {} {} {} {}.", options.name, done.changed ? "has" : "had",
                        request.setting, value, done.changed ? "now" : "already"),
            output));
        if (request.setting == "partitions" && !options.wait.is_wanted && !output.json) {
            co_await print_splitting(client, options.name, output);
        }
        has_new_outlook =
            has_new_outlook ||
            (done.changed && std::ranges::count(kChangeTheOutlook, request.setting) > 0);
    }
    if (has_new_outlook) {
        co_await print_outlook(client, options.name, output);
    }
    co_return Result<void>();
}

Task<Result<void>> keyspace_rename(const AdminClient& client, const KeyspaceOptions& options,
                                   const Output& output) {
    const admin::Changed done =
        CO_TRY(co_await client.ask(admin::kRenameKeyspace, {options.name, options.new_name}));
    co_return report(to_json(done),
                     fmt::format("Keyspace {} is now {}. Change the name in your clients and "
                                 "backup jobs.",
                                 options.name, options.new_name),
                     output);
}

Task<Result<void>> keyspace_drop(const AdminClient& client, const KeyspaceOptions& options,
                                 const Output& output) {
    if (options.name == directory::kDefaultKeyspace) {
        co_return fail(Errc::kInvalid, "keyspace 'default' cannot be dropped; FLUSHDB empties it");
    }
    if (!options.yes) {
        const admin::KeyspaceDetails found =
            CO_TRY(co_await client.ask(admin::kDescribeKeyspace, {options.name}));
        co_return fail(Errc::kInvalid,
                       "this deletes keyspace {} with {} for good; add --yes to confirm",
                       options.name, found.keys ? counted(*found.keys, "key") : "all its keys");
    }
    const admin::Changed done = CO_TRY(co_await client.ask(admin::kDropKeyspace, {options.name}));
    co_return report(to_json(done), fmt::format("Keyspace {} is dropped.", options.name), output);
}

std::string settings_help(bool is_new_keyspace) {
    std::string text = "Settings:";
    for (const admin::Setting& each : admin::keyspace_settings()) {
        if (is_new_keyspace || !each.is_fixed) {
            text += fmt::format("\n  {}={}\n      {}\n      Default: {}", each.name, each.example,
                                each.help, each.by_default);
        }
    }
    return text;
}

}  // namespace

void add_keyspace_verbs(AdminVerbs& verbs) {
    auto& options = verbs.family<KeyspaceOptions>(
        "keyspace", "Create keyspaces, and change their settings",
        "Any node answers for the whole cluster. A keyspace has its home in one region, which "
        "takes the writes and replicates them to its other regions.",
        R"(Try:
  distkv keyspace list
  distkv keyspace create shop regions=eu-west,us-east history=24h
  distkv keyspace set shop history=forever acknowledge=sync
  distkv keyspace drop shop
  distkv keyspace create --help      lists the settings)");
    const auto named = [&options](Verb verb, bool is_new = false) {
        return verb.required({"name", "NAME"}, options.name, "The keyspace")
            .check([&options, is_new]() -> Result<void> {
                TRY(settings_in(options, is_new));
                return {};
            });
    };
    const OptionName settings{"settings", "SETTING=VALUE"};
    verbs
        .add("list", "List keyspaces, with their settings and protection",
             showing(admin::kListKeyspaces, print_keyspaces))
        .help("RPO is what the keyspace would lose if its home region died now.", {""});
    named(verbs.add("describe", "Show the settings and size of one", options, keyspace_describe))
        .help("Also shows its protection, and how many replicas a read and a write need.",
              {"default"});
    with_wait(named(verbs.add("create", "Create a keyspace", options, keyspace_create), true),
              options.wait)
        .option(settings, options.settings, "See below")
        .help(settings_help(true), {"shop", "shop regions=eu-west,us-east history=24h"});
    with_wait(named(verbs.add("set", "Change the settings of a keyspace", options, keyspace_set)),
              options.wait)
        .required(settings, options.settings, "See below")
        .flag("--yes", options.yes, "Even if it lowers the protection")
        .help(settings_help(false), {"shop history=forever", "shop acknowledge=async --yes"});
    named(verbs.add("rename", "Give a keyspace another name", options, keyspace_rename))
        .required({"new-name", "NEW"}, options.new_name, "Its new name")
        .help(
            "Its keys, settings and database number stay, and the rights of its users follow it. "
            "Its Redis connections are closed. All nodes must be up.",
            {"shop store"});
    named(verbs.add("drop", "Delete a keyspace with all its keys", options, keyspace_drop))
        .flag("--yes", options.yes, "Confirm it")
        .help(
            "Without --yes it only says how many keys would be deleted. The keyspace `default` "
            "cannot be dropped.",
            {"shop --yes"});
    add_delete_keys_verb(verbs);
}

}  // namespace distkv::cli
