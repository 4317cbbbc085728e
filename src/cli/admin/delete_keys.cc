// `distkv keyspace delete-keys`: calls DELMATCH page by page, first to count and then to delete.

#include "cli/admin/verbs.h"
#include "cli/text/format.h"
#include "cli/text/progress.h"
#include "wire/http/http_target.h"

namespace distkv::cli {

using wire::Json;

namespace {

struct DeleteOptions {
    std::string keyspace;
    std::string pattern;
    std::uint64_t rate = 10'000;
    bool is_dry = false;
    bool yes = false;
};

struct DeleteTotals {
    std::uint64_t matched = 0;
    std::uint64_t deleted = 0;
    Json::Array examples;
    Json spared_children;
};

// A page of DELMATCH is safe to repeat, so this retries while leaders change. It passes the session
// token on from page to page, by which a node can tell that a failover has undone earlier pages.
Task<Result<Json>> ask_for_page(const AdminClient& client, admin::HttpQuestion& question) {
    constexpr int kAttempts = 10;
    for (int attempt = 1;; ++attempt) {
        const Result<admin::HttpCallResult> said = co_await client.send(question);
        if (said && said->status == 200) {
            question.fields = said->fields;
            std::erase_if(question.fields, [](auto& it) { return it.name != "X-DistKV-Session"; });
            const Json answer = CO_TRY(wire::parse_json(said->body));
            co_return answer.find("result") != nullptr ? *answer.find("result") : Json();
        }
        if (attempt == kAttempts || !said || (said->status < 502 && said->status != 429)) {
            co_return fail(Errc::kInvalid, said ? said->problem() : said.error().detail);
        }
        co_await client.world().sleep_for(std::chrono::seconds(1));
    }
}

Task<Result<void>> walk_matches(const AdminClient& client, const DeleteOptions& options,
                                const char* mode, DeleteTotals& sum, const Output& output) {
    const std::uint64_t count = std::clamp<std::uint64_t>(options.rate / 10, 1, 500);
    admin::HttpQuestion question{
        .endpoint = client.at(), .method = "POST", .target = "/v1/commands", .is_json = true};
    wire::append_path_segment(question.target, options.keyspace);
    Progress progress(output, options.pattern, 0);
    const MonoTime began = client.world().mono_now();
    for (Json cursor = "0";;) {
        const MonoTime sent = client.world().mono_now();
        const Json::Array words{"DELMATCH", options.pattern, cursor, mode, "COUNT", count};
        question.body = Json(Json::Object{{"command", words}}).line();
        const Json page = CO_TRY(co_await ask_for_page(client, question));
        const auto member = [&](auto name) { return page.find(name) ? *page.find(name) : Json(); };
        const std::uint64_t matched = member("matched").number().value_or(0);
        sum.matched += matched;
        sum.deleted += member("deleted").number().value_or(0);
        sum.spared_children = member("spared-children");
        if (const Json some = member("examples"); sum.examples.empty() && some.items() != nullptr) {
            sum.examples = *some.items();
        }
        cursor = member("cursor");
        if (shown(cursor) == "0") {
            co_return Result<void>();
        }
        const MonoTime now = client.world().mono_now();
        progress.say(fmt::format("{} found, {} deleted", sum.matched, sum.deleted), now - began);
        const Duration share(std::max(count, matched) * 1'000'000'000 / options.rate);
        co_await client.world().sleep_for(std::max(share - (now - sent), Duration::zero()));
    }
}

Task<Result<void>> delete_keys(const AdminClient& client, const DeleteOptions& options,
                               const Output& output) {
    DeleteTotals sum;
    const auto say = [&](const std::string& sentence) {
        const std::string spared = shown(sum.spared_children);
        return report(Json::Object{{"matched", sum.matched},
                                   {"deleted", sum.deleted},
                                   {"examples", sum.examples},
                                   {"spared_children", sum.spared_children}},
                      spared.empty()
                          ? sentence
                          : sentence + " The children with these prefixes are spared: " + spared,
                      output);
    };
    if (options.is_dry || !options.yes) {
        CO_TRY(co_await walk_matches(client, options, "DRYRUN", sum, output));
        const std::string would = fmt::format(
            "This would delete {} of keyspace {}{}{}.", counted(sum.matched, "key"),
            options.keyspace, sum.matched > 0 ? ", such as " : "", shown(Json(sum.examples)));
        if (options.is_dry || sum.matched == 0) {
            co_return say(would);
        }
        output.err << would << '\n';
        if (!person_agrees(output)) {
            co_return fail(Errc::kInvalid, "nothing was deleted; add --yes to confirm");
        }
        sum = {};
    }
    if (const auto done = co_await walk_matches(client, options, "DELETE", sum, output); !done) {
        co_return fail(Errc::kInvalid, "{}; earlier pages deleted {}", done.error().detail,
                       counted(sum.deleted, "key"));
    }
    co_return say(fmt::format("Deleted {}, and spared {} that changed meanwhile.",
                              counted(sum.deleted, "key"), grouped(sum.matched - sum.deleted)));
}

}  // namespace

void add_delete_keys_verb(AdminVerbs& verbs) {
    auto& options = verbs.more_options<DeleteOptions>();
    verbs.add("delete-keys", "Delete the keys that match a pattern", options, delete_keys)
        .required({"name", "NAME"}, options.keyspace, "The keyspace")
        .required({"pattern", "PATTERN"}, options.pattern, "As for SCAN; 'user:*' is a prefix")
        .option({"--rate", "N"}, options.rate, "Keys to look at in a second (default: 10000)",
                {1, 1'000'000})
        .flag("--dry-run", options.is_dry, "Only count the keys, and name a few")
        .flag("--yes", options.yes, "Do not count and ask first")
        .help(
            "It spares keys that are written after it has begun, and children whose prefix the "
            "pattern does not begin with.",
            {"shop 'cart:*' --dry-run", "shop 'cart:*' --rate 1000 --yes"});
}

}  // namespace distkv::cli
