#include "admin/calls.h"

#include "admin/api/keyspaces.h"
#include "model/hidden.h"
#include "wire/http/http_target.h"
#include "wire/json.h"

namespace distkv::admin {

namespace {

constexpr Duration kCopiesPatience = std::chrono::minutes(1);
constexpr Duration kCopiesPause = std::chrono::milliseconds(500);

Error error_of_copy(const HttpCallResult& said) {
    const bool may_pass = said.status >= 502 && said.status <= 504;
    return {said.is_problem(http::Problem::kLostInFailover)   ? Errc::kSessionLost
            : said.is_problem(http::Problem::kNoSuchKeyspace) ? Errc::kNotFound
            : may_pass                                        ? Errc::kRetry
                                                              : Errc::kInvalid,
            said.problem()};
}

}  // namespace

// The question's target is what follows the name of the keyspace.
Task<Result<Bytes>> CopiesClient::call(HttpQuestion question) const {
    std::string path = "/v1/copies";
    wire::append_path_segment(path, keyspace_);
    question.target.insert(0, path);
    for (const auto due = world_.mono_now() + kCopiesPatience;;
         co_await world_.sleep_for(kCopiesPause)) {
        Result<HttpCallResult> said = co_await send_(question);
        if (said && said->status == 200) {
            co_return std::move(said->body);
        }
        Error error = said ? error_of_copy(*said) : std::move(said).error();
        if ((error.code != Errc::kRetry && error.code != Errc::kUnknown) ||
            world_.mono_now() >= due) {
            co_return std::unexpected(std::move(error));
        }
    }
}

Task<Result<service::CopyPage>> CopiesClient::read(std::string from, Duration patience) const {
    HttpQuestion question{.target =
                              fmt::format("?wait_ms={}", patience / std::chrono::milliseconds(1))};
    wire::append_query_parameter(question.target, "from", from);
    const Bytes body = CO_TRY(co_await call(std::move(question)));
    co_return base::from_bytes<service::CopyPage>(body, {}, base::ByType{});
}

Task<Result<service::CopyPage>> CopiesClient::read(const service::NamedKeys& named) const {
    HttpQuestion question{
        .method = "POST", .target = "/keys", .body = base::to_bytes(named, base::ByType{})};
    const Bytes body = CO_TRY(co_await call(std::move(question)));
    co_return base::from_bytes<service::CopyPage>(body, {}, base::ByType{});
}

Task<Result<void>> CopiesClient::change(HttpQuestion question) const {
    static_cast<void>(CO_TRY(co_await call(std::move(question))));
    co_return Result<void>();
}

Task<Result<void>> CopiesClient::put_note(std::string name, Bytes text) const {
    return change({.method = "PUT", .target = "/notes/" + name, .body = std::move(text)});
}

Task<Result<void>> CopiesClient::fill(const commands::Fill& batch) const {
    return change({.method = "POST", .target = "", .body = base::to_bytes(batch, base::ByType{})});
}

Task<Result<commands::FillCursor>> CopiesClient::fill_cursor() const {
    HttpQuestion question{.target = "/cursor"};
    const wire::Json json = CO_TRY(wire::parse_json(CO_TRY(co_await call(std::move(question)))));
    const wire::Json* const run = json.find("run");
    const wire::Json* const position = json.find("position");
    if (run == nullptr || position == nullptr || !run->number() || !position->number()) {
        co_return fail(Errc::kCorrupt, "the node's answer is no cursor");
    }
    co_return commands::FillCursor{*run->number(), *position->number()};
}

Task<Result<bool>> CopiesClient::is_empty() const {
    return has_only([](const model::Change&) { return false; });
}

Task<Result<bool>> CopiesClient::is_flushed() const {
    return has_only([](const model::Change& change) {
        return model::hidden_kind(change.key) == model::Hidden::kCounter;
    });
}

Task<Result<bool>> CopiesClient::has_only(bool (*fits)(const model::Change&)) const {
    for (service::CopyPage page{.cursor = "snapshot"}; std::ranges::all_of(page.changes, fits);) {
        if (page.scanned_slots == model::kSlots) {
            co_return true;
        }
        page = CO_TRY(co_await read(page.cursor));
    }
    co_return false;
}

Task<Result<void>> CopiesClient::empty() const {
    return change({.method = "DELETE", .target = ""});
}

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
