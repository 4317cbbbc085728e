#include "cli/admin/verbs.h"

#include "cli/text/format.h"
#include "cli/text/progress.h"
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

namespace {

constexpr Duration kLookForPendingEvery = std::chrono::milliseconds(100);

std::string pending_text(const admin::PendingList& list) {
    constexpr std::size_t kNamedMax = 4;
    const std::string text = joined(
        list.pending | std::views::take(kNamedMax) | std::views::transform(&admin::Pending::what),
        "; ");
    return list.pending.size() > kNamedMax
               ? fmt::format("{}; and {} more", text, list.pending.size() - kNamedMax)
               : text;
}

}  // namespace

Verb with_wait(Verb verb, WaitOptions& options) {
    verb.flag("--wait", options.is_wanted, "Return only when it is in force in every region");
    return with_timeout(verb, options.timeout);
}

Verb with_timeout(Verb verb, Duration& timeout) {
    return verb.option({"--timeout", "TIME"}, timeout,
                       "Stop waiting after this long without progress (default 1m)", {1s, 24h});
}

Task<Result<void>> await_nothing_pending(World& world, LookForPending look, Duration timeout,
                                         const Output& output) {
    const MonoTime began = world.mono_now();
    Progress progress(output, "waiting", 0);
    // Only a new low is progress, so a count that goes up and down cannot keep this going.
    std::uint64_t fewest = UINT64_MAX;
    for (MonoTime due = began + timeout;; co_await world.sleep_for(kLookForPendingEvery)) {
        const Result<admin::PendingList> list = co_await look();
        if (!list && list.error().code == Errc::kInvalid) {
            co_return fail(
                Errc::kInvalid,
                "the change has been made, but this node cannot say how far it has got: {}",
                list.error().detail);
        }
        if (list && list->pending.empty()) {
            co_return Result<void>();
        }
        const MonoTime now = world.mono_now();
        if (list) {
            std::uint64_t left = 0;
            for (const admin::Pending& each : list->pending) {
                left += each.count;
            }
            due = left < fewest ? now + timeout : due;
            fewest = std::min(fewest, left);
        }
        const std::string missing = list ? pending_text(*list) : list.error().detail;
        progress.say(missing, now - began);
        if (now >= due) {
            co_return fail(Errc::kUnknown,
                           "no progress for {}: {}. The change has been made, and goes on by "
                           "itself; see `distkv cluster status`, or wait longer with --timeout",
                           exact_text(timeout), missing);
        }
    }
}

Task<Result<void>> wait_if_wanted(const AdminClient& client, std::optional<std::string> keyspace,
                                  const WaitOptions& options, const Output& output) {
    if (!options.is_wanted) {
        co_return Result<void>();
    }
    const MonoTime began = client.world().mono_now();
    // The node counts a region's copy as pending while it is older than the time waited so far. A
    // younger copy has every write that was made before the wait began.
    const auto look = [&] {
        const auto waited_ms = (client.world().mono_now() - began) / std::chrono::milliseconds(1);
        return client.ask(admin::kListPending, {keyspace, static_cast<std::uint64_t>(waited_ms)});
    };
    co_return co_await await_nothing_pending(client.world(), look, options.timeout, output);
}

}  // namespace distkv::cli
