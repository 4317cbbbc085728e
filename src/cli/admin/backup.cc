// `distkv backup ...` and `distkv restore`.
#include <sstream>

#include "admin/keyspaces/history_text.h"
#include "backup/events.h"
#include "backup/restore.h"
#include "backup/run.h"
#include "backup/upkeep.h"
#include "cli/admin/verbs.h"
#include "cli/arguments.h"
#include "cli/text/format.h"
#include "cli/text/progress.h"
#include "directory/check.h"
#include "time/text.h"

namespace distkv::cli {

using backup::Archive;
using wire::Json;

namespace {

constexpr const char* kRegionHelp = "Where the place is. Pinned keyspaces need it";

struct BackupOptions {
    std::string place;
    std::optional<std::string> keyspace;
    std::optional<std::string> key_file;
    std::optional<std::string> keep;
    std::optional<std::uint64_t> every_s;
    std::string region;
    bool is_full = false;
    bool is_alone = false;
    bool skips_pinned = false;
    bool takes_over = false;
    std::optional<std::string> events_from;
    std::optional<std::string> as;
    std::optional<std::string> moment;
    bool is_deep = false;
    std::string stream;
    std::uint64_t until = INT64_MAX;
    std::uint64_t from = 1;
    bool is_forced = false;
};

Result<Archive> archive_at(const BackupOptions& options, std::ostream& err) {
    Archive archive{.region = options.region};
    if (options.key_file) {
        archive.key = TRY(backup::parse_key(TRY(read_config_file(*options.key_file))));
    }
    if (options.place.starts_with(backup::kS3Scheme)) {
        archive.place = TRY(backup::s3_store(
            options.place, [](const char* name) { return or_variable("", name); },
            [&err](const std::string& sentence) { err << sentence << std::endl; }));
    } else if (options.place.empty() || options.place.contains("://")) {
        return fail(Errc::kInvalid, "a place is a directory, or s3://BUCKET/PREFIX");
    } else {
        archive.place = backup::directory_store(options.place);
    }
    return archive;
}

// Returns the oldest moment that must stay restorable under --keep.
Result<WallTime> oldest_kept(const BackupOptions& options, WallTime now) {
    const std::uint64_t keep_ms = TRY(admin::parse_history(options.keep.value_or("forever")));
    const auto since_1970 = now.time_since_epoch() / std::chrono::milliseconds(1);
    return std::cmp_less(keep_ms, since_1970) ? now - std::chrono::milliseconds(keep_ms)
                                              : WallTime();
}

// Returns seconds, or 0 for "never".
Result<std::uint64_t> parse_interval(const std::string& text) {
    const std::uint64_t seconds = admin::parse_history(text).value_or(0) / 1000;
    if (text != "never" && (seconds == 0 || seconds > INT32_MAX)) {
        return fail(Errc::kInvalid, "expected an interval like 15m, 24h or 7d, or never");
    }
    return seconds;
}

Result<void> check_backup_options(const BackupOptions& options) {
    for (const auto& name : {options.keyspace, options.as}) {
        if (name && !(directory::is_name(*name) && backup::is_plain_name(*name))) {
            return fail(Errc::kInvalid,
                        in_quotes(*name) + " is not a keyspace name; use a-z, 0-9 and '_-.'");
        }
    }
    std::ostringstream unused;
    static_cast<void>(TRY(archive_at(options, unused)));
    static_cast<void>(TRY(oldest_kept(options, {})));
    return {};
}

// Shows notes and progress on the error stream.
class BackupReporter : public backup::Reporter {
public:
    BackupReporter(World& world, const Output& output) {
        note = [this, &output](const std::string& sentence) {
            bar_.reset();
            output.err << printable(sentence) << std::endl;
        };
        progress = [this, &world, &output](const std::string& what, std::uint64_t done,
                                           std::uint64_t total) {
            if (!bar_ || what != what_ || total != total_) {
                bar_.emplace(output, what, total);
                what_ = what;
                total_ = total;
                began_ = world.mono_now();
            }
            bar_->show(done, world.mono_now() - began_);
        };
    }
    BackupReporter(const BackupReporter&) = delete;
    BackupReporter& operator=(const BackupReporter&) = delete;

    // Prints the result: the text, or with --json the answer. If `lacks` says that a part of the
    // work is missing, the verb fails with that, and the error is the only JSON that it prints.
    Result<void> end(const Json& answer, const std::string& text, const Output& output,
                     const std::string& lacks = {}) {
        bar_.reset();
        if (!lacks.empty()) {
            (output.json ? output.err : output.out) << text << std::flush;
            return fail(Errc::kInvalid, lacks);
        }
        output.out << (output.json ? answer.line() + "\n" : text);
        return {};
    }

private:
    std::optional<Progress> bar_;
    std::string what_;
    std::uint64_t total_ = 0;
    MonoTime began_;
};

std::string pruned_text(std::uint64_t files) {
    return fmt::format("Pruned: {}.\n", counted(files, "file"));
}

Task<Result<void>> backup_run(const AdminClient& client, const BackupOptions& options,
                              const Output& output) {
    const Archive archive = CO_TRY(archive_at(options, output.err));
    const WallTime oldest = CO_TRY(oldest_kept(options, client.world().wall_now()));
    const std::string keyspace = options.keyspace.value_or("");
    BackupReporter reporter(client.world(), output);
    admin::Calls calls = calls_by(client);
    std::optional<Archive> events;
    if (options.events_from) {
        events = CO_TRY(
            archive_at({.place = *options.events_from, .key_file = options.key_file}, output.err));
    }
    const backup::RunOptions wanted{.keyspace = keyspace,
                                    .is_full = options.is_full,
                                    .oldest = oldest,
                                    .takes_children = !options.is_alone,
                                    .skips_pinned = options.skips_pinned,
                                    .takes_over = options.takes_over,
                                    .events_from = events ? &*events : nullptr,
                                    .every_s = options.every_s};
    const backup::Outcome all = CO_TRY(co_await backup::run(calls, archive, wanted, reporter));
    Json::Array items;
    std::string text;
    for (const backup::Saved& saved : all.saved) {
        items.emplace_back(Json::Object{{"keyspace", saved.keyspace},
                                        {"full", saved.is_full},
                                        {"until", to_string(saved.until)},
                                        {"bytes", saved.stored_bytes}});
        text +=
            fmt::format("Keyspace {} is backed up until {}: {}, {}.\n", saved.keyspace, saved.until,
                        saved.is_full ? "full" : "incremental", size_text(saved.stored_bytes));
    }
    if (keyspace.empty()) {
        text += archive.key ? "Users and libraries are backed up.\n"
                            : "Users and libraries are backed up. Without --key-file, who reads "
                              "the place has the hashes of the passwords.\n";
    }
    Result<std::uint64_t> pruned =
        options.keep ? backup::prune(archive, keyspace, oldest, reporter) : 0U;
    if (!pruned) {
        pruned.error().detail.insert(0, "the backup is made, but old ones are not pruned: ");
    }
    const auto gone = CO_TRY(pruned);
    const Json answer = Json::Object{{"keyspaces", items}, {"pruned", gone}};
    co_return reporter.end(answer, text + (options.keep ? pruned_text(*pruned) : ""), output,
                           all.lacks);
}

Task<Result<void>> backup_list(const AdminClient& /*client*/, const BackupOptions& options,
                               const Output& output) {
    const Archive archive = CO_TRY(archive_at(options, output.err));
    Table table({"keyspace", "from", "until", right("size"), "restores"});
    Json::Array items;
    const auto folders = CO_TRY(backup::folders_of(archive, options.keyspace.value_or("")));
    for (const auto& folder : folders) {
        for (const std::string& name : folder.backups()) {
            const Result<backup::Manifest> one = folder.read(name);
            if (!one && one.error().code == Errc::kCorrupt) {
                output.err << printable(one.error().detail) << ".\n";
                continue;
            }
            const bool is_cluster = CO_TRY(one).keyspace.empty();
            table.row({is_cluster ? "(cluster)" : one->keyspace, to_string(one->from),
                       to_string(one->until), is_cluster ? "" : size_text(one->stored_bytes),
                       is_cluster
                           ? "users, libraries, " + counted(one->keyspaces.size(), "keyspace")
                       : one->is_blurred ? "a copy of no single moment"
                                         : "any of these moments"});
            items.emplace_back(Json::Object{{"keyspace", is_cluster ? Json() : one->keyspace},
                                            {"from", to_string(one->from)},
                                            {"until", to_string(one->until)},
                                            {"exact", !one->is_blurred},
                                            {"bytes", one->stored_bytes}});
        }
    }
    if (output.json) {
        co_return report(Json::Object{{"backups", items}}, "", output);
    }
    table.print(output);
    co_return Result<void>();
}

Task<Result<void>> backup_verify(const AdminClient& client, const BackupOptions& options,
                                 const Output& output) {
    const Archive archive = CO_TRY(archive_at(options, output.err));
    BackupReporter reporter(client.world(), output);
    const auto [backups, files, changes, events] =
        CO_TRY(backup::verify(archive, options.keyspace.value_or(""), reporter, options.is_deep));
    const Json answer = Json::Object{
        {"backups", backups}, {"files", files}, {"changes", changes}, {"events", events}};
    co_return reporter.end(
        answer,
        fmt::format("All is sound: {}, {}, {}{}{}.\n", counted(backups, "backup"),
                    counted(files, "file"), counted(changes, "record"),
                    options.is_deep ? " that a restore can write" : "",
                    events > 0 ? ", " + counted(events, "archived event") : ""),
        output);
}

Task<Result<void>> backup_prune(const AdminClient& client, const BackupOptions& options,
                                const Output& output) {
    const Archive archive = CO_TRY(archive_at(options, output.err));
    const WallTime oldest = CO_TRY(oldest_kept(options, client.world().wall_now()));
    BackupReporter reporter(client.world(), output);
    const std::uint64_t pruned =
        CO_TRY(backup::prune(archive, options.keyspace.value_or(""), oldest, reporter));
    co_return reporter.end(Json::Object{{"pruned", pruned}}, pruned_text(pruned), output);
}

Task<Result<void>> restore_backup(const AdminClient& client, const BackupOptions& options,
                                  const Output& output) {
    const Archive archive = CO_TRY(archive_at(options, output.err));
    backup::RestoreOptions wanted{options.keyspace.value_or(""), options.as.value_or("")};
    wanted.takes_children = !options.is_alone;
    if (options.moment) {
        wanted.moment = CO_TRY(time::parse_past(*options.moment, client.world().wall_now()));
    }
    BackupReporter reporter(client.world(), output);
    admin::Calls calls = calls_by(client);
    const backup::RestoreOutcome all =
        CO_TRY(co_await backup::restore(calls, archive, std::move(wanted), reporter));
    Json::Array items;
    std::string text;
    for (const auto& [keyspace, moment] : all.restored) {
        items.emplace_back(Json::Object{{"keyspace", keyspace}, {"moment", to_string(moment)}});
        text += fmt::format("Keyspace {} is restored to {}.\n", keyspace, moment);
    }
    co_return reporter.end(Json::Object{{"keyspaces", items}}, text, output, all.lacks);
}

Task<Result<void>> move_events(const AdminClient& client, const BackupOptions& options,
                               const Output& output, bool recalls) {
    const Archive archive = CO_TRY(archive_at(options, output.err));
    BackupReporter reporter(client.world(), output);
    admin::Calls calls = calls_by(client);
    const std::string keyspace = CO_TRY(co_await keyspace_or_own(client, options.keyspace));
    const backup::EventOptions wanted{keyspace, options.stream,
                                      recalls ? options.from : options.until, options.is_forced};
    const auto move = recalls ? backup::recall_events : backup::archive_events;
    const backup::MovedEvents moved = CO_TRY(co_await move(calls, archive, wanted, reporter));
    const std::string why = printable(moved.reason);
    if (!recalls && moved.archived == 0) {
        co_return fail(Errc::kInvalid, why.empty() ? "the stream has no such events"
                                                   : "the first event must stay: " + why);
    }
    const Json answer =
        Json::Object{{"events", moved.events}, {"archived", moved.archived}, {"reason", why}};
    const std::string text = fmt::format(
        "{} {}. {}{}\n", recalls ? "Recalled" : "Archived", counted(moved.events, "event"),
        moved.archived == 0 ? "The stream lacks none."
                            : fmt::format("The stream lacks those up to {}.", moved.archived),
        why.empty() ? "" : " The next one stays: " + why + ".");
    co_return reporter.end(answer, text, output);
}

Verb with_place(Verb verb, BackupOptions& options, const char* name = "place",
                const char* of_keyspace = "Only this one and its children (default: all)") {
    return verb.required({name, "PLACE"}, options.place, "A directory, or s3://BUCKET/PREFIX")
        .option({"--keyspace", "NAME"}, options.keyspace, of_keyspace)
        .option({"--key-file", "FILE"}, options.key_file,
                "The key that encrypts it, from `openssl rand -hex 32`")
        .check([&options] { return check_backup_options(options); });
}

}  // namespace

void add_backup_verbs(AdminVerbs& verbs) {
    auto& options = verbs.family<BackupOptions>(
        "backup", "Back up keyspaces or the cluster, to a directory or S3",
        "The cluster serves meanwhile. A keyspace with a journal is backed up incrementally, and "
        "can be restored to any moment. S3 needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY; "
        "AWS_REGION and AWS_ENDPOINT_URL say where it is.",
        R"(Try:
  distkv backup run /srv/backups --keep 30d
  distkv backup list /srv/backups
  distkv restore /srv/backups --keyspace shop --as shop2)");
    const OptionName keep{"--keep", "AGE"};
    with_place(verbs.add("run", "Make a backup, or add to the last one", options, backup_run),
               options)
        .option({"--region", "REGION"}, options.region, kRegionHelp)
        .flag("--no-children", options.is_alone, "Leave out the children of keyspaces")
        .flag("--skip-pinned", options.skips_pinned, "Leave out keyspaces pinned to other regions")
        .flag("--take-over", options.takes_over,
              "This cluster replaces the one that used the place")
        .option({"--events-from", "PLACE"}, options.events_from,
                "Copy missing archived events from there")
        .flag("--full", options.is_full, "Read all keys again")
        .parsed({"--every", "INTERVAL"}, options.every_s,
                "How often backups are made from now on, like 24h, or never (at first: 1h)",
                parse_interval)
        .option(keep, options.keep, "Then prune what no moment of this age needs, like 30d")
        .help(
            "Without --keyspace it takes all keyspaces, the users and the libraries of functions. "
            "It may be killed at any point.",
            {"/srv/backups", "s3://acme/distkv --keyspace shop --key-file key --keep 30d"});
    with_place(verbs.add("list", "Show the moments that can be restored", options, backup_list)
                   .calls_no_node(),
               options)
        .help("Each line is a base with the changes that follow it.", {"/srv/backups"});
    with_place(verbs.add("verify", "Read every file, and find any damage", options, backup_verify)
                   .calls_no_node(),
               options)
        .flag("--deep", options.is_deep, "Also write each change, in memory, as a restore would")
        .help("Exit code 1 means that a backup cannot be restored, or archived events are lost.",
              {"/srv/backups", "/srv/backups --deep"});
    with_place(verbs.add("prune", "Remove old backups", options, backup_prune).calls_no_node(),
               options)
        .required(keep, options.keep, "Keep what a moment of this age needs, like 30d")
        .help("The newest backup of a keyspace always stays.", {"/srv/backups --keep 30d"});
}

void add_stream_archive_verbs(AdminVerbs& verbs) {
    auto& options = verbs.more_options<BackupOptions>();
    const auto add = [&](const char* name, const char* one_line, bool recalls) {
        Verb verb = verbs.add(name, one_line,
                              [&options, recalls](const AdminClient& client, const Output& output) {
                                  return move_events(client, options, output, recalls);
                              });
        verb.required({"key", "KEY"}, options.stream, "The key of the stream");
        return with_place(verb, options, "--backup", kKeyspaceHelp);
    };
    add("archive", "Move old events to the place of the backups", false)
        .option({"--until", "N"}, options.until, "No later version", {.min = 1, .max = INT64_MAX})
        .option({"--region", "REGION"}, options.region, kRegionHelp)
        .flag("--force", options.is_forced, "Also events that no saved state covers")
        .help(
            "It takes the events up to the last saved state of each reducer, if every consumer "
            "group has acknowledged them. The place must have a backup of the keyspace. It then "
            "has the only copy, and pruning keeps that. If it is killed, run it again.",
            {"acct:1 --backup /srv/backups"});
    add("recall", "Bring archived events back", true)
        .option({"--from", "N"}, options.from, "Stop once this version is back (default 1)",
                {.min = 1})
        .help("New code of a reducer needs all events, and so does a new view. The files stay.",
              {"acct:1 --backup /srv/backups"});
}

void add_restore_verb(AdminVerbs& verbs) {
    auto& options = verbs.no_family<BackupOptions>(
        "It checks the backup first, and fills only keyspaces that are new or empty. The cluster "
        "may have another size and other regions. Without --keyspace and --as it restores all, "
        "and adds the users and libraries that are missing. If it is killed, run it again.",
        R"(Try:
  distkv restore /srv/backups
  distkv restore /srv/backups --keyspace shop --as shop2 --moment -10m)");
    with_place(verbs.add("restore", "Restore a keyspace or a cluster from a backup", options,
                         restore_backup),
               options)
        .option({"--as", "NAME"}, options.as, "The keyspace to fill (default: the same name)")
        .flag("--no-children", options.is_alone, "Give children no keys; new ones stay closed")
        .option({"--moment", "WHEN"}, options.moment,
                "Like -10m or 2026-11-20T10:15:00Z (default: the newest)");
}

}  // namespace distkv::cli
