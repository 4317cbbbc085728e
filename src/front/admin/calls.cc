#include "admin/calls.h"

#include "admin/api/keyspaces.h"

namespace distkv::admin {

std::string value_in(const Settings& settings, std::string_view name) {
    for (const std::string& word : settings) {
        if (word.starts_with(std::string(name) + '=')) {
            return word.substr(name.size() + 1);
        }
    }
    return "";
}

Task<Result<HttpCallResult>> Calls::send(HttpQuestion question) {
    for (const auto due = world_.mono_now() + 1min;; co_await world_.sleep_for(500ms)) {
        Result<HttpCallResult> said = co_await send_(question);
        has_answered_ = has_answered_ || said.has_value();
        if (said && said->status != 200) {
            said = fail(said->status == 404  ? Errc::kNotFound
                        : said->status < 500 ? Errc::kInvalid
                                             : Errc::kRetry,
                        said->problem());
        }
        if (said || (said.error().code != Errc::kRetry && said.error().code != Errc::kUnknown) ||
            !has_answered_ || world_.mono_now() >= due) {
            co_return said;
        }
    }
}

Task<Result<Settings>> Calls::settings_of(std::string keyspace) {
    SettingWords words = CO_TRY(co_await ask(kGetKeyspaceSettings, {std::move(keyspace)}));
    co_return std::move(words.settings);
}

Task<Result<void>> Calls::set(std::string keyspace, std::string word) {
    ChangeSetting request{.name = keyspace, .forced = true};
    request.setting = CO_TRY(request.values.take(word, false))->name;
    CO_TRY(co_await ask(kChangeSetting, std::move(request)));
    CO_TRY(co_await settings_of(std::move(keyspace)));
    co_return Result<void>();
}

Task<Result<void>> Calls::create(std::string keyspace, Settings settings) {
    CreateKeyspace request{std::move(keyspace)};
    for (const std::string& word : settings) {
        static_cast<void>(CO_TRY(request.settings.take(word, true)));
    }
    CO_TRY(co_await ask(kCreateKeyspace, std::move(request)));
    co_return Result<void>();
}

}  // namespace distkv::admin
