// Answers the operations of api/backups.h.
#include "admin/api/backups.h"

#include "access/users.h"
#include "admin/routes/routes.h"
#include "admin/status/backups_due.h"
#include "base/log.h"
#include "directory/contents.h"
#include "directory/pins.h"
#include "directory/splits.h"
#include "http/caller.h"
#include "service/copies.h"

namespace distkv::admin {

using model::SettingChange;

namespace {

using SharedTexts = decltype(model::SharedSettings::texts);

// The format of the shared settings in a backup. It does not begin with '{', so the audit log does
// not take it for JSON and record it.
constexpr auto kSharedTexts = [](auto& f, auto& texts) {
    constexpr base::BytesUpTo kText{model::kSharedBytesMax};
    f.version(1);
    f.table(texts, 2 * model::kSharedSettingsMax, "setting", kText, kText);
};

std::vector<std::string> words_for(const directory::State& state,
                                   const directory::Keyspace& keyspace) {
    const std::string partitions =
        keyspace.growth == directory::Growth::kFixed
            ? std::to_string(std::max(keyspace.partitions, keyspace.partitions_wanted))
            : std::string(name_of(keyspace.growth));
    std::vector<std::string> words{fmt::format("mode={}", rules_of(keyspace.wanted_mode()).name),
                                   "partitions=" + partitions};
    const std::string regions = directory::list_of(state, keyspace.places());
    if (!regions.empty() && !keyspace.spreads) {
        words.push_back("regions=" + regions);
    } else if (!regions.empty() && keyspace.rules().has_home) {
        words.push_back("home=" + regions.substr(0, regions.find(',')));
    }
    SettingValues policy = SettingValues::of(keyspace.policy(), state);
    if (!keyspace.level_is_named) {
        policy.values.erase("level");
    }
    if (!keyspace.merge.empty()) {
        policy.values["merge"] = keyspace.merge;
    }
    if (!keyspace.compensation.empty()) {
        policy.values["orphans"] = "saga:" + keyspace.compensation;
    }
    if (keyspace.database == 0) {
        // A restore must not remove the number that its target has.
        policy.values.erase("database");
    }
    if (keyspace.prefix.empty()) {
        policy.values.erase("parent");
        policy.values.erase("prefix");
    }
    policy.values["allow"] =
        keyspace.pin.is_set() ? directory::list_of(state, keyspace.pin.regions) : "any";
    for (const auto& [name, value] : policy.values) {
        words.push_back(fmt::format("{}={}", name, policy.text(name)));
    }
    // A restore applies the settings one by one, and the audit needs a journal, so it comes last.
    if (std::erase(words, "audit=on") > 0) {
        words.emplace_back("audit=on");
    }
    return words;
}

Task<Result<SettingWords>> get_setting_words(const Parts& parts, const KeyspaceRequest& request,
                                             Call& call) {
    static_cast<void>(CO_TRY(co_await confirm_caller(parts.directory, parts.service, call)));
    const KeyspaceId id = CO_TRY(find_keyspace(parts.state(), request.name));
    if (parts.state().find(id)->state != directory::KeyspaceState::kLive) {
        co_return fail(Errc::kNotFound, "'" + request.name + "' is being dropped");
    }
    const directory::State& state = parts.state();
    std::vector<ChildWords> children;
    for (const auto& [number, child] : state.find(id)->children) {
        if (const directory::Keyspace& one = *state.find(child); !one.is_opening) {
            children.push_back({one.name, words_for(state, one), child.value});
            std::erase_if(children.back().settings, [](const std::string& word) {
                return std::ranges::count(kPlacingSettings, word.substr(0, word.find('='))) == 0;
            });
        }
    }
    co_return SettingWords{words_for(state, *state.find(id)), std::move(children)};
}

// Records the time of a backup. It also removes the records of keyspaces that no longer exist.
Result<Commands> note_backup(const Parts& parts, const NoteBackup& request) {
    const KeyspaceId id = TRY(find_keyspace(parts.state(), request.name));
    service::Cluster& cluster = parts.service.cluster();
    std::set<std::string> living;
    for (const auto& [other, keyspace] : parts.state().contents().keyspaces) {
        living.insert(service::backup_setting(other));
        living.insert(backup_interval_setting(other));
    }
    directory::ChangeSettings command{.id = parts.world.rng().next()};
    for (const auto& [name, text] : cluster.settings().texts) {
        if (name.starts_with(model::kBackupPrefix) && !living.contains(name)) {
            command.changes.push_back({.name = name});
        }
    }
    const std::uint64_t until = std::min(request.until, cluster.now().micros() / 1'000'000);
    command.changes.push_back({.name = service::backup_setting(id), .text = std::to_string(until)});
    if (request.every_s) {
        const auto every = std::min<std::uint64_t>(*request.every_s, INT32_MAX);
        command.changes.push_back(
            {.name = backup_interval_setting(id), .text = std::to_string(every)});
    }
    return Commands{std::move(command)};
}

// Backups include users, but not the cluster's keys: those would let a thief of the backup forge
// logins and join nodes.
bool is_backed_up(std::string_view name) {
    return name.starts_with(access::kUserSetting)
               ? access::is_user_name(name.substr(access::kUserSetting.size()))
               : !name.starts_with(model::kAccessPrefix) &&
                     !name.starts_with(model::kBackupPrefix) &&
                     !name.starts_with(directory::kFreedPrefix);
}

Result<void> check_may_run(Call& call, std::string_view command) {
    const access::User& user = call.turn.caller->login().user();
    if (std::ranges::none_of(user.rights, [command](const access::Grant& grant) {
            return grant.allows_command(command, access::kAdminCategories);
        })) {
        return call.fail(
            http::Problem::kForbidden,
            fmt::format("user {} needs +{} for the users of a backup", user.name, command));
    }
    return {};
}

Task<Result<http::HttpReply>> read_shared(const Parts& parts, Call& call) {
    static_cast<void>(CO_TRY(co_await confirm_caller(parts.directory, parts.service, call)));
    CO_TRY(check_may_run(call, "acl|list"));
    call.turn.caller->note_act(call.turn.request);
    SharedTexts texts = parts.service.cluster().settings().texts;
    std::erase_if(texts, [](const auto& each) { return !is_backed_up(each.first); });
    co_return http::HttpReply{.fields = {{"Content-Type", "application/octet-stream"}},
                              .body = base::to_bytes(texts, kSharedTexts)};
}

Task<Result<SharedAdded>> add_shared(const Parts& parts, NoFields /*request*/, Call& call) {
    const auto texts = base::from_bytes<SharedTexts>(call.turn.request.body, {}, kSharedTexts);
    if (!texts || !std::ranges::all_of(*texts, is_backed_up, &SharedTexts::value_type::first)) {
        co_return call.fail(http::Problem::kMalformed,
                            "the body must be an answer of GET /v1/shared-settings");
    }
    SharedAdded done;
    CO_TRY(co_await submit(parts, call, [&]() -> Result<Commands> {
        TRY(check_may_run(call, "acl|setuser"));
        const model::SharedSettings& present = parts.service.cluster().settings();
        const std::string caller =
            std::string(access::kUserSetting) + call.turn.caller->login().user().name;
        directory::ChangeSettings command{.id = parts.world.rng().next()};
        for (const auto& [name, text] : *texts) {
            if (!present.texts.contains(name) && name != caller) {
                command.changes.push_back({name, text, SettingChange::Only::kIfAbsent});
            } else if (present.text_of(name) != text) {
                done.kept.push_back(name.starts_with(access::kUserSetting)
                                        ? "user " + name.substr(access::kUserSetting.size())
                                        : base::quoted(name));
            }
        }
        done.added = command.changes.size();
        for (std::size_t i = 0; i < done.added; ++i) {
            if (const std::string name = command.changes[i].name;
                name.starts_with(access::kUserSetting)) {
                parts.service.users().end_former_tokens(name.substr(access::kUserSetting.size()),
                                                        command.changes);
            }
        }
        return command.changes.empty() ? Commands() : Commands{std::move(command)};
    }));
    co_return done;
}

}  // namespace

std::optional<std::uint64_t> backup_age_s(const Parts& parts, KeyspaceId keyspace) {
    const std::int64_t last = service::last_backup(parts.service.cluster().settings(), keyspace);
    const std::int64_t now = parts.world.wall_now().time_since_epoch() / std::chrono::seconds(1);
    return last > 0 ? std::optional<std::uint64_t>(std::max(now, last) - last) : std::nullopt;
}

Routes backup_routes(const Parts& parts) {
    const http::Schema bytes = schema_of<http::schema::Octets>;
    http::HttpRoute read(kReadSharedSettings, {}, {{200, {bytes}}},
                         answer_by([parts](Call& call) { return read_shared(parts, call); }));
    http::HttpRoute add = route(kAddSharedSettings, parts, add_shared);
    add.takes.body = bytes;
    add.body_bytes_max = 3 * model::kSharedBytesMax;
    return {route(kGetKeyspaceSettings, parts, get_setting_words),
            change_route(kNoteBackup, parts, note_backup), std::move(read), std::move(add)};
}

}  // namespace distkv::admin
