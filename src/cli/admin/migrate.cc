// `distkv import` and `distkv export`: move in from Redis, and out again.
#include <filesystem>
#include <fstream>

#include "admin/api/keyspaces.h"
#include "cli/admin/verbs.h"
#include "cli/arguments.h"
#include "cli/text/format.h"
#include "cli/text/progress.h"
#include "directory/check.h"
#include "migrate/export.h"
#include "migrate/import.h"

namespace distkv::cli {

using wire::Json;

namespace {

constexpr std::size_t kRdbReadBytes = std::size_t{256} << 10;

struct ImportOptions {
    std::string source;
    std::string into;
    std::optional<std::string> database;
    bool follows = false;
    bool may_lack_checksum = false;
    std::string password_file;
    std::string ca;

    // check_import() derives these two from the options above.
    std::optional<migrate::Server> server;
    std::optional<std::uint64_t> chosen;

    // Whether `source` is no source, but a request to an import that is running already.
    [[nodiscard]] bool asks() const { return source == "finish" || source == "status"; }
};

struct ExportOptions {
    std::optional<std::string> keyspace;
    bool follows = false;
    bool is_alone = false;
    std::string region;
};

// Shows one stage at a time.
class MoveProgress {
public:
    explicit MoveProgress(const Output& output) : output_(output) {}

    migrate::Report report() {
        const auto say = [this](const std::string& sentence) {
            bar_.reset();
            output_.err << printable(sentence) << std::endl;
        };
        const auto show = [this](const char* what, std::uint64_t done, std::uint64_t total) {
            if (!bar_ || what_ != what) {
                what_ = what;
                total_ = total;
                bar_.emplace(output_, what, total);
                watch_ = {};
            }
            bar_->show(std::min(done, total_), watch_.elapsed());
        };
        return {say, show};
    }
    void end() { bar_.reset(); }

private:
    const Output& output_;
    std::optional<Progress> bar_;
    std::string what_;
    std::uint64_t total_ = 0;
    Stopwatch watch_;
};

migrate::Keyspace keyspace_to_move(const AdminClient& client, std::string name) {
    const Login login = client.login();
    return {calls_by(client), {client.at(), login.user, login.password}, std::move(name)};
}

// Reads the source's URL. The source has a login of its own, so that it never sees the password for
// DistKV. Its authority goes into `login`, because a process has only one set of them.
Result<void> check_server(ImportOptions& options, LoginOptions& login) {
    const ServerUrl url = TRY(parse_server_url(options.source));
    if (!url.is_redis() || (url.scheme == "redis" && !options.ca.empty())) {
        return fail(Errc::kInvalid,
                    "the source's URL must begin with redis://, or with "
                    "rediss:// for TLS and --source-ca");
    }
    migrate::Server server{url.address, url.user.empty() ? "default" : url.user, url.password};
    if (!options.password_file.empty()) {
        const std::string text = TRY(read_config_file(options.password_file));
        server.password = text.substr(0, text.find_first_of("\r\n"));
    }
    if (url.scheme == "rediss") {
        server.endpoint.insert(0, admin::kTlsScheme);
        login.other_tls = {.ca_file = options.ca};
    }
    if (!url.keyspace.empty() && options.database.value_or(url.keyspace) != url.keyspace) {
        return fail(Errc::kInvalid, "--db and the source's URL name different databases");
    }
    options.database = url.keyspace.empty() ? options.database : url.keyspace;
    options.server = std::move(server);
    return {};
}

Result<void> check_import(ImportOptions& options, LoginOptions& login) {
    if (!directory::is_name(options.into) && !(options.asks() && options.into.empty())) {
        return fail(Errc::kInvalid, "--into must name a keyspace: 1 to 64 of a-z, 0-9 and '_-.'");
    }
    std::error_code ignored;
    if (options.source.contains("://")) {
        TRY(check_server(options, login));
    } else if (options.follows) {
        return fail(Errc::kInvalid, "--follow needs a server, like redis://HOST:6379");
    } else if (!options.asks() && !std::filesystem::is_regular_file(options.source, ignored)) {
        return fail(Errc::kInvalid, "the source is no file, and no URL like redis://HOST");
    }
    options.chosen = base::to_number<std::uint64_t>(options.database.value_or(""));
    return options.chosen || !options.database
               ? Result<void>()
               : fail(Errc::kInvalid, "the source's database must be a number");
}

Task<Result<migrate::Imported>> import_rdb(const migrate::Import& import,
                                           const ImportOptions& options) {
    std::ifstream file(options.source, std::ios::binary | std::ios::ate);
    const auto read = [&](std::uint64_t offset) -> Result<Bytes> {
        Bytes bytes(kRdbReadBytes, '\0');
        file.clear();
        file.seekg(static_cast<std::streamoff>(offset));
        file.read(bytes.data(), std::ssize(bytes));
        if (file.fail() && !file.eof()) {
            return fail(Errc::kInvalid, "cannot read " + options.source);
        }
        bytes.resize(file.gcount());
        return bytes;
    };
    const auto bytes = static_cast<std::uint64_t>(file.tellg());
    co_return co_await migrate::import_file(import, {bytes, read, options.may_lack_checksum});
}

Task<Result<std::string>> only_closed_keyspace(const AdminClient& client) {
    auto all = CO_TRY(co_await client.ask(admin::kListKeyspaces, {.rpo = false})).keyspaces;
    std::erase_if(all, [](const auto& each) {
        return each.state == "dropping" || each.policy.text("access") != "closed";
    });
    if (all.size() != 1) {
        co_return fail(Errc::kInvalid, all.empty() ? "no import is running"
                                                   : "several keyspaces are being filled; "
                                                     "name one with --into");
    }
    co_return all.front().name;
}

Task<Result<void>> show_moving_in(const migrate::Keyspace& into, const Output& output) {
    const migrate::ImportStatus status = CO_TRY(co_await migrate::import_status(into));
    const std::string keys =
        fmt::format(" keys, {} of {}", grouped(status.done), grouped(status.total));
    co_return report(Json::Object{{"keyspace", into.name()},
                                  {"stage", status.stage},
                                  {"done", status.done},
                                  {"total", status.total},
                                  {"lag_ms", status.lag_ms}},
                     fmt::format("The import into {} is {}{}. Its lag is {}.", into.name(),
                                 status.stage, status.stage == "following" ? "" : keys,
                                 short_text(std::chrono::milliseconds(status.lag_ms))),
                     output);
}

Task<Result<void>> finish_moving_in(const migrate::Keyspace& into, const Output& output) {
    const std::string& name = into.name();
    MoveProgress progress(output);
    const migrate::Report tell = progress.report();
    const std::uint64_t rest = CO_TRY(co_await migrate::finish_import(into, tell));
    progress.end();
    co_return report(Json::Object{{"keyspace", name}, {"compared_last", rest}},
                     fmt::format("Keyspace {} equals its source, and is open. {} left to compare.",
                                 name, counted(rest, "key") + (rest == 1 ? " was" : " were")),
                     output);
}

Task<Result<void>> move_in(const AdminClient& client, const ImportOptions& options,
                           const Output& output) {
    if (options.asks()) {
        std::string name = options.into;
        if (name.empty()) {
            name = CO_TRY(co_await only_closed_keyspace(client));
        }
        const migrate::Keyspace into = keyspace_to_move(client, name);
        co_return co_await (options.source == "finish" ? finish_moving_in : show_moving_in)(into,
                                                                                            output);
    }
    // This first call asks the person for a missing password. The import needs that in advance, for
    // the connection over which it loads functions.
    static_cast<void>(CO_TRY(co_await client.ask(admin::kListKeyspaces, {.rpo = false})));
    const migrate::Keyspace into = keyspace_to_move(client, options.into);
    MoveProgress progress(output);
    const migrate::Import import{into, options.chosen, progress.report()};
    auto importing = !options.server   ? import_rdb(import, options)
                     : options.follows ? migrate::import_and_follow(import, *options.server)
                                       : migrate::import_once(import, *options.server);
    const migrate::Imported done = CO_TRY(co_await std::move(importing));
    progress.end();
    std::string text = fmt::format("Keyspace {} is open. This run has copied {}", options.into,
                                   counted(done.keys, "key"));
    text += options.follows ? ", then " + counted(done.commands, "command") + "." : ".";
    text += done.libraries > 0 ? " Libraries of functions: " + grouped(done.libraries) + "." : "";
    text += done.elsewhere > 0
                ? " Left out: " + grouped(done.elsewhere) + " keys or writes of other databases."
                : "";
    co_return report(Json::Object{{"keyspace", options.into},
                                  {"keys", done.keys},
                                  {"commands", done.commands},
                                  {"compared", done.compared},
                                  {"libraries", done.libraries},
                                  {"left_out", done.elsewhere}},
                     text, output);
}

Task<Result<void>> move_out(const AdminClient& client, const ExportOptions& options,
                            const Output& output) {
    if (output.out_colours) {
        co_return fail(Errc::kInvalid,
                       "the output is for Redis; add `| redis-cli --pipe`, or `> FILE`");
    }
    const auto write = [&output](ByteView commands) {
        output.out << commands << std::flush;
        return output.out ? Result<void>() : fail(Errc::kInvalid, "the output is closed");
    };
    const migrate::Keyspace from =
        keyspace_to_move(client, CO_TRY(co_await keyspace_or_own(client, options.keyspace)));
    MoveProgress progress(output);
    const migrate::Export job{
        from, options.follows, write, progress.report(), !options.is_alone, options.region};
    const migrate::Exported done = CO_TRY(co_await migrate::export_keyspace(job));
    progress.end();
    std::string text = fmt::format("Exported: {}, then {}.", counted(done.keys, "key"),
                                   counted(done.changes, "change"));
    text += done.hidden > 0 ? " Left out: " + counted(done.hidden, "record") +
                                  " of locks, sequences and their kin."
                            : "";
    if (done.omitted > 0) {
        output.err << text << std::endl;
        co_return fail(Errc::kInvalid,
                       "the export lacks the keys, events or children that are named above");
    }
    co_return report(
        Json::Object{{"keys", done.keys}, {"changes", done.changes}, {"left_out", done.hidden}},
        text, {.out = output.err, .err = output.err, .json = output.json});
}

}  // namespace

void add_migrate_verbs(AdminVerbs& verbs) {
    auto& in = verbs.no_family<ImportOptions>(
        "It copies one database of Redis or Valkey into a keyspace that is empty or new. Of a "
        "Redis Cluster, name any node. Clients cannot use the keyspace until all is there. With "
        "--follow it goes on as a replica, and compares both sides. `distkv import status` shows "
        "its lag. Then stop the source's writers, and run `distkv import finish`. If an import is "
        "interrupted, run it again.",
        R"(Try:
  distkv import dump.rdb --into shop
  distkv import redis://old.example.com:6379 --into shop --follow
  distkv import status
  distkv import finish)");
    verbs.add("import", "Move in from Redis or Valkey", in, move_in)
        .required({"source", "SOURCE"}, in.source,
                  "An RDB file, redis[s]://[USER:PASSWORD@]HOST[:PORT][/DB], `status` or `finish`")
        .option({"--into", "NAME"}, in.into, "The keyspace")
        .option({"--db", "N"}, in.database, "The source's database, if it uses others than 0")
        .flag("--follow", in.follows, "Follow the source's writes until `distkv import finish`")
        .flag("--no-checksum", in.may_lack_checksum, "Accept an RDB file that has no checksum")
        .option({"--source-password-file", "FILE"}, in.password_file, "Has the source's password")
        .option({"--source-ca", "FILE"}, in.ca, "The source's authority (default: the system's)")
        .check([&in, &verbs] { return check_import(in, verbs.login()); });

    auto& out = verbs.no_family<ExportOptions>(
        "It writes commands that give an empty database of Redis 7 or Valkey all keys. With "
        "--follow it also writes their changes, and ends once the keyspace has access=readonly. "
        "That needs a journal. Messages go to the error stream.",
        R"(Try:
  distkv export --keyspace shop | redis-cli --pipe
  distkv export --keyspace shop --follow | redis-cli -h new.example.com --pipe)");
    verbs.add("export", "Move out to Redis or Valkey", out, move_out)
        .option({"--keyspace", "NAME"}, out.keyspace, kKeyspaceHelp)
        .flag("--no-children", out.is_alone, "Leave out the keys of its children")
        .option({"--region", "REGION"}, out.region, "Where Redis is. Pinned children need it")
        .flag("--follow", out.follows, "Also write the changes, until the keyspace is read-only");
}

}  // namespace distkv::cli
