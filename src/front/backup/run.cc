#include "backup/run.h"

#include "admin/api/cluster.h"
#include "admin/api/views.h"
#include "audit/verify.h"
#include "backup/events.h"
#include "backup/facts.h"
#include "backup/settings.h"
#include "base/log.h"
#include "commands/copies/pieces.h"
#include "commands/streams/archive.h"
#include "model/hidden.h"
#include "service/feed.h"

namespace distkv::backup {

using admin::Calls;
using admin::Settings;
using admin::value_in;

namespace {

constexpr std::string_view kNoJournal = "journal=0s";
// A consistent base needs a journal, so a run lends one to a keyspace that has none, and takes it
// back afterwards. The length is one that no operator would choose. By that, a later run knows the
// journal that a killed run has left behind.
constexpr std::string_view kLentJournal = "journal=1441m";

constexpr Duration kPageWait = 100ms;
constexpr Duration kStalledAfter = 1min;
constexpr Duration kAheadFrom = 5s;  // Sound clocks differ by less.
constexpr int kBaseAttemptsMax = 3;
constexpr std::size_t kOmittedMax = 20;  // In a manifest. The run itself names all.
// A backup gets a new base when its changes outgrow the old one, but not before they reach this
// size. Else a small keyspace would get a new base in every run.
constexpr std::uint64_t kJournalBytesFree = std::uint64_t{1} << 20;
// Added per file, so that many tiny files count too.
constexpr std::uint64_t kCostOfAFile = std::uint64_t{4} << 10;

// The run of one keyspace.
class KeyspaceRun {
public:
    KeyspaceRun(Calls& calls, const Archive& archive, RunOptions options, const Reporter& reporter)
        : calls_(calls), archive_(archive), options_(std::move(options)), teller_(reporter) {}

    Task<Result<void>> add_to(Outcome& outcome) {
        const Result<void> whole = co_await run();
        if (saved_.until != Hlc{}) {
            outcome.saved.push_back(saved_);
        }
        co_return whole;
    }

    [[nodiscard]] bool is_in_anothers_place() const { return is_in_anothers_place_; }

private:
    Task<Result<void>> run() {
        const std::string& name = options_.keyspace;
        const auto words = CO_TRY(co_await calls_.ask(admin::kGetKeyspaceSettings, {name}));
        settings_ = words.settings;
        has_old_node_ = !words.children;
        if (value_in(settings_, "access") == "closed") {
            co_return fail(Errc::kInvalid,
                           "it has access=closed, so it may be half filled; let its restore "
                           "or import end, or set access=readonly");
        }
        CO_TRY(archive_.check_pin(value_in(settings_, "allow")));
        std::optional<Manifest> last = CO_TRY(last_backup());
        std::ranges::replace(settings_, kLentJournal, kNoJournal);
        is_active_ = value_in(settings_, "mode") == "active";
        has_journal_ = std::ranges::count(settings_, kNoJournal) == 0;
        if (is_active_) {
            note(fmt::format(
                "is saved without its conflict log, which alone has the values that lost a "
                "conflict. To keep them: distkv conflicts list --keyspace {} --json, and "
                "`conflicts show` for long ones.",
                name));
        }
        const Hlc until_before = last ? last->until : Hlc{};
        const Result<void> made = co_await save(std::move(last));
        if (is_ahead_) {
            static_cast<void>(CO_TRY(co_await make_base()));
        }
        CO_TRY(made);
        if (until_before > saved_.until.ahead_by(kAheadFrom)) {
            co_return fail(Errc::kInvalid,
                           "a restore would prefer an earlier backup, to which a wrong clock has "
                           "given the timestamp {}; use another place until then",
                           until_before);
        }
        CO_TRY(co_await keep_anchor());
        if (!facts_.omitted.empty()) {
            co_return fail(Errc::kInvalid, "its backup lacks {}{}", facts_.omitted.front(),
                           facts_.omitted.size() > 1 ? ", and more that is named above" : "");
        }
        const std::uint64_t seconds = has_all_until_.micros() / 1'000'000;
        CO_TRY(co_await calls_.ask(admin::kNoteBackup, {name, seconds, options_.every_s}));
        co_return Result<void>();
    }

    Task<Result<void>> save(std::optional<Manifest> last) {
        if (has_journal_) {
            co_return co_await go_on_from(std::move(last));
        }
        note(fmt::format(
            "has no journal, so its backup is a full copy{}. For incremental ones, and a restore "
            "to any moment: distkv keyspace set {} journal=24h",
            is_active_ ? ", and of no single moment: each key is saved as it is when it is read"
                       : "",
            options_.keyspace));
        if (!is_active_) {  // To lend it a journal would need the other regions.
            CO_TRY(co_await calls_.set(options_.keyspace, std::string(kLentJournal)));
        }
        const Result<Manifest> made = co_await make_base();
        const Result<void> taken_back = co_await take_journal_back();
        co_return made ? taken_back : std::unexpected(made.error());
    }

    void note(const std::string& predicate) const {
        teller_.note(fmt::format("Keyspace {} {}", options_.keyspace, predicate));
    }

    void omit(ByteView part, ByteView key, ByteView reason) {
        const std::string what =
            fmt::format("{} {} ({})", part,
                        base::quoted(model::is_hidden(key) ? model::name_in(key) : key), reason);
        note("is saved without " + what + ".");
        if (facts_.omitted.size() < kOmittedMax) {
            facts_.omitted.push_back(what);
        }
    }

    // Stores the signatures of an audited keyspace beside its backup. The file is not sealed, so
    // that `distkv audit verify` can read it.
    Task<Result<void>> keep_anchor() {
        if (value_in(settings_, "audit") != "on") {
            co_return Result<void>();
        }
        const audit::Client client{calls_.world(), std::bind_front(&Calls::send, &calls_),
                                   options_.keyspace};
        const audit::Anchor anchor = CO_TRY(co_await audit::take_anchor(client));
        co_return archive_.place->put(fmt::format("keyspaces/{}/{}_audit.anchor", options_.keyspace,
                                                  time_in_name(client.world.wall_now())),
                                      admin::to_json(anchor).line() + '\n');
    }

    // Returns the backup to go on from, or nullopt if there is none that is whole. A wrong key is
    // an error instead, because all files of a place have the same key.
    Result<std::optional<Manifest>> last_backup() {
        const Folder folder = TRY(Folder::open(archive_, options_.keyspace));
        const std::vector<std::string> backups = folder.backups();
        if (!folder.check_has_newest()) {
            note("has lost its newest manifest. This run makes up for it.");
        }
        if (backups.empty()) {
            return std::nullopt;
        }
        Result<Manifest> last = folder.read(backups.back());
        owner_ = options_.takes_over ? "" : Facts::last_in(folder).cluster;
        const Result<void> whole =
            last ? folder.check_has_files(*last) : std::unexpected(last.error());
        if (!whole && whole.error().code == Errc::kCorrupt) {
            note("needs a new base: " + whole.error().detail + ".");
            return std::nullopt;
        }
        return TRY(std::move(last));
    }

    // Removes the journal only if it is still the lent one. The operator may have given the
    // keyspace a journal of its own meanwhile.
    Task<Result<void>> take_journal_back() {
        const Settings now = CO_TRY(co_await calls_.settings_of(options_.keyspace));
        if (std::ranges::count(now, kLentJournal) > 0) {
            CO_TRY(co_await calls_.set(options_.keyspace, std::string(kNoJournal)));
        }
        co_return Result<void>();
    }

    // Extends the last backup, and makes a new base if that is due. The old backup is then extended
    // once more, past the beginning of the new one, so that no moment lies between the two.
    Task<Result<void>> go_on_from(std::optional<Manifest> last) {
        CO_TRY(co_await extend(last));
        if (last && !options_.is_full) {
            if (last->journal_bytes + (last->files.size() * kCostOfAFile) >
                std::max(last->base_bytes, kJournalBytesFree)) {
                note("gets a new base: the changes have outgrown the old one.");
            } else if (!facts_.omitted.empty()) {
                note("gets a new base: the old one is not whole.");
            } else if (facts_.is_outdated || (facts_.is_from_old_node && !has_old_node_)) {
                note("gets a new base: the old one has other children, or is of release 1.0.");
            } else if (last->from.physical() < options_.oldest) {
                note("gets a new base: the old one is older than --keep.");
            } else {
                co_return Result<void>();
            }
        }
        std::optional<Manifest> next = CO_TRY(co_await make_base());
        if (last) {
            CO_TRY(co_await extend(last));
            // A restore takes the backup that reaches furthest. That should be the new one, since
            // the old one may be damaged.
            CO_TRY(co_await extend(next));
        }
        co_return Result<void>();
    }

    // Adds the latest changes to a backup. Leaves nullopt if it cannot go on, so that the caller
    // makes a new base. For an active keyspace any error counts as that, because its backup follows
    // one region, which may be down.
    Task<Result<void>> extend(std::optional<Manifest>& backup) {
        if (!backup || backup->cursor.empty()) {
            backup.reset();
            co_return Result<void>();
        }
        Result<Manifest> longer = co_await copy(*std::exchange(backup, std::nullopt));
        if (longer) {
            backup = *std::move(longer);
        } else if (const Errc code = longer.error().code; code == Errc::kSessionLost) {
            note(is_active_ ? "needs a new base: a region has left it, or has lost data."
                            : "needs a new base: its region may have lost changes that its backup "
                              "has.");
        } else if (code == Errc::kInvalid || code == Errc::kNotFound || is_active_) {
            note("needs a new base: " + longer.error().detail + ".");
        } else {
            co_return std::unexpected(longer.error());
        }
        co_return Result<void>();
    }

    Task<Result<Manifest>> make_base() {
        saved_.is_full = true;
        const bool is_blurred = (is_active_ && !has_journal_) || is_ahead_;
        for (int attempt = 1;; ++attempt) {
            Manifest empty{.keyspace = options_.keyspace, .is_blurred = is_blurred};
            Result<Manifest> made = co_await copy(std::move(empty));
            if (made || made.error().code != Errc::kSessionLost || attempt == kBaseAttemptsMax) {
                co_return made;
            }
            note("is read again: a failover may have lost what was read.");
        }
    }

    // Returns a stamp that no earlier write is above. The backup is complete once the journal's
    // mark has passed it.
    //
    // After a wrong clock, the stamps of one partition may be far ahead of the others'. The mark
    // would then not pass them for a long time, and only a scan finds those writes. In that case
    // this sets `is_ahead_`, and fails.
    Task<Result<Hlc>> newest_stamp(const admin::CopiesClient& copies) {
        const service::NamedKeys none;
        const Hlc newest = CO_TRY(co_await copies.read(none)).now;
        if (newest.physical() <= calls_.world().wall_now() + kAheadFrom) {
            co_return newest;
        }
        const Result<service::CopyPage> page = co_await copies.read("now");
        if (page && page->mark && newest <= page->mark->ahead_by(kStalledAfter)) {
            co_return newest;
        }
        is_ahead_ = true;
        co_return fail(Errc::kRetry,
                       "its timestamps are ahead until {}, so only a copy of no "
                       "single moment is saved; see `distkv cluster status`",
                       newest);
    }

    // Whether the keyspace is still changing from active to primary. That change waits for a dead
    // region, and the keyspace has no journal until it has ended.
    Task<Result<bool>> is_still_active() {
        const auto details =
            CO_TRY(co_await calls_.ask(admin::kDescribeKeyspace, {options_.keyspace}));
        if (details.keyspace.changing > 0) {
            note("is still active in part, so this backup is of no single moment.");
        }
        co_return details.keyspace.changing > 0;
    }

    // Adds all that was written before now. A manifest without a cursor gets its base first.
    Task<Result<Manifest>> copy(Manifest before) {
        World& world = calls_.world();
        const admin::CopiesClient copies = calls_.copies(options_.keyspace);
        const std::uint64_t stored_before = before.stored_bytes;
        const Hlc until_before = before.until;
        facts_ = Facts::of(before);
        facts_.is_from_old_node |= has_old_node_ && before.cursor.empty();
        lacking_packs_.clear();
        Writer writer(archive_, std::move(before), world.wall_now(), world.rng().next());
        Manifest& manifest = writer.manifest();
        std::optional<Hlc> began;
        if (!manifest.is_blurred) {
            began = CO_TRY(co_await newest_stamp(copies));
        }
        const char* const start = is_ahead_ ? "scan" : "snapshot";
        for (MonoTime due = world.mono_now() + kStalledAfter;;) {
            const auto from = manifest.cursor.empty() ? start : manifest.cursor;
            const service::CopyPage page = CO_TRY(co_await copies.read(from, kPageWait));
            if (!page.has_journal && !manifest.is_blurred && manifest.cursor.empty()) {
                manifest.is_blurred = CO_TRY(co_await is_still_active());
            }
            if (page.has_journal == manifest.is_blurred) {
                co_return fail(Errc::kRetry, "its mode or journal is changing; try again");
            }
            began = began.value_or(page.now);
            due = page.cursor == manifest.cursor ? due : world.mono_now() + kStalledAfter;
            CO_TRY(take(page, *began, writer));
            if (manifest.is_blurred ? page.scanned_slots == model::kSlots : page.mark >= began) {
                break;
            }
            if (world.mono_now() > due) {
                co_return fail(Errc::kRetry,
                               "a partition has stood still for a minute; see `distkv "
                               "cluster status` and `distkv txn list`");
            }
        }
        facts_.note_children(CO_TRY(co_await children()), until_before);
        facts_.identity = identity_in(manifest.cursor, {});
        manifest.settings = settings_;
        manifest.settings.push_back(facts_.as_setting());
        manifest.cursor = has_journal_ && !manifest.is_blurred ? manifest.cursor : "";
        CO_TRY(writer.finish());
        saved_.until = manifest.until;
        saved_.stored_bytes += manifest.stored_bytes - stored_before;
        has_all_until_ = manifest.is_blurred ? *began : manifest.until;
        co_return std::move(manifest);
    }

    Task<Result<std::vector<Reference>>> children() {
        std::vector<Reference> all;
        const auto present = CO_TRY(co_await children_of(calls_, options_.keyspace));
        for (const admin::ChildWords& child : present) {
            std::string identity = co_await identify(calls_, archive_, facts_.cluster, child);
            all.push_back({child.name, std::move(identity), child.settings});
        }
        co_return all;
    }

    Result<void> take(const model::Change& change, Writer& writer) {
        if (!model::is_copied(change.key) ||
            (MUTANT(backup_omits_hidden_keys) && model::is_hidden(change.key))) {
            return change.begins_backlog() ? writer.add(change) : Result<void>();
        }
        if (change.event == service::kOmittedEvent) {
            omit("key", change.key, change.value.value_or(""));
            return {};
        }
        if (change.event.contains(commands::kRestoreStateEvent)) {
            return fail(Errc::kInvalid, "a restore has written siblings or escrow counters");
        }
        if (commands::lacks_siblings(change)) {
            omit("the siblings of key", change.key,
                 "they are too large; only what GET shows is saved");
        }
        const commands::Archived archived = commands::archived_in(change);
        if (archived.version > 0 && !lacking_packs_.contains(archived.pack)) {
            if (const Result<void> here = packs_.need(archived.pack); !here) {
                lacking_packs_.insert(archived.pack);
                omit("the archived events of", change.key, here.error().detail);
            }
        }
        return writer.add(change);
    }

    Result<void> take(const service::CopyPage& page, Hlc began, Writer& writer) {
        facts_.cluster = cluster_in(page.cursor);
        is_in_anothers_place_ = !owner_.empty() && owner_ != facts_.cluster;
        if (is_in_anothers_place_) {
            return fail(
                Errc::kInvalid,

                "the place has backups of keyspace {} from another cluster; give each cluster "
                "a place of its own, or add --take-over once if this one replaces the other",
                options_.keyspace);
        }
        for (const model::Change& change : page.changes) {
            TRY(take(change, writer));
        }
        Manifest& manifest = writer.manifest();
        manifest.cursor = page.cursor;
        if (manifest.is_blurred) {
            manifest.from = manifest.until = page.now;
        } else if (page.mark) {
            manifest.from = manifest.from == Hlc{} ? *page.mark : manifest.from;
            manifest.until = *page.mark;
        }
        if (!page.mark) {
            teller_.progress(manifest.keyspace + ": slots read", page.scanned_slots, model::kSlots);
        } else if (page.mark < began) {
            const auto since_base = [&](Hlc stamp) {
                return (stamp.micros() - manifest.from.micros()) / 1'000'000;
            };
            teller_.progress(manifest.keyspace + ": seconds of the journal", since_base(*page.mark),
                             since_base(began));
        }
        return {};
    }

    Calls& calls_;
    const Archive& archive_;
    const RunOptions options_;
    const Reporter& teller_;
    Settings settings_;
    bool has_old_node_ = false;  // Release 1.0 leaves escrow counters out, and does not say so.
    Facts facts_;                // Of the backup that is being written, or was written last.
    PackKeeper packs_{archive_, options_.events_from};
    std::set<std::string> lacking_packs_;  // Those that `facts_` has named.
    std::string owner_;                    // The cluster of the last backup. Empty: any may go on.
    bool is_in_anothers_place_ = false;
    bool is_active_ = false;
    bool is_ahead_ = false;     // See newest_stamp().
    bool has_journal_ = false;  // One of its own.
    Saved saved_{.keyspace = options_.keyspace};
    Hlc has_all_until_;
};

Task<Result<void>> run_for(Calls& calls, const Archive& archive, RunOptions options,
                           const Reporter& reporter, Outcome& outcome) {
    KeyspaceRun one(calls, archive, options, reporter);
    if (const Result<void> whole = co_await one.add_to(outcome); !whole) {
        if (one.is_in_anothers_place()) {
            // Failing the whole run also keeps it from pruning the other cluster's backups.
            co_return whole;
        }
        outcome.lacks += fmt::format("{}keyspace {}: {}", outcome.lacks.empty() ? "" : "; ",
                                     options.keyspace, whole.error().detail);
    }
    co_return Result<void>();
}

Task<Result<void>> run_for_family(Calls& calls, const Archive& archive, RunOptions options,
                                  const Reporter& reporter, Outcome& outcome) {
    CO_TRY(co_await run_for(calls, archive, options, reporter, outcome));
    if (options.takes_children) {
        const auto children = CO_TRY(co_await children_of(calls, options.keyspace));
        for (const admin::ChildWords& child : children) {
            options.keyspace = child.name;
            CO_TRY(co_await run_for(calls, archive, options, reporter, outcome));
        }
    }
    co_return Result<void>();
}

// Backs up all keyspaces, and then writes the cluster's manifest. Its plain list of names, which
// release 1.0 reads, has only the keyspaces that do have a backup here.
Task<Result<void>> run_for_cluster(Calls& calls, const Archive& archive, RunOptions options,
                                   const Reporter& reporter, Outcome& outcome) {
    const Folder folder = CO_TRY(Folder::open(archive, {}));
    if (const std::vector<std::string> backups = folder.backups(); !backups.empty()) {
        if (auto last = folder.read(backups.back()); !last && last.error().code != Errc::kCorrupt) {
            co_return std::unexpected(last.error());
        }
    }
    admin::HttpQuestion question{.target = std::string(admin::kReadSharedSettings.path)};
    Bytes shared = CO_TRY(co_await calls.send(std::move(question))).body;
    Manifest manifest{.shared = std::move(shared)};
    const admin::KeyspaceList list = CO_TRY(co_await calls.ask(admin::kListKeyspaces, {false}));
    const auto status = CO_TRY(co_await calls.ask(admin::kClusterStatus, {}));
    Facts facts{.cluster = status.cluster.id};
    std::set<std::string> views;  // A restore builds them again.
    const auto listed = CO_TRY(co_await calls.ask(admin::kListViews, {}));
    for (const admin::ViewInfo& view : listed.views) {
        views.insert(view.definition.name);
        manifest.settings.push_back(admin::to_json(view.definition).line());
    }
    for (const admin::KeyspaceInfo& keyspace : list.keyspaces) {
        if (keyspace.state == "dropping" || keyspace.name.starts_with("_orphans.") ||
            keyspace.name.starts_with("_view.") || views.contains(keyspace.name)) {
            continue;
        }
        std::string allow = keyspace.policy.text("allow");
        std::erase(allow, ' ');
        const std::string parent = keyspace.policy.text("parent");
        const bool is_child = !keyspace.policy.text("prefix").empty();
        const bool is_wanted = !is_child || options.takes_children;
        const Result<void> fits = archive.check_pin(allow);
        const admin::ChildWords words{keyspace.name, {"allow=" + allow}, keyspace.id};
        const std::string identity = co_await identify(calls, archive, facts.cluster, words);
        facts.keyspaces.push_back({keyspace.name,
                                   identity,
                                   {"parent=" + parent, "allow=" + allow},
                                   0,
                                   !is_wanted || !fits});
        // A parent that is saved here is not whole without its child, so the child's run must fail.
        const bool is_needed = is_child && std::ranges::count(manifest.keyspaces, parent) > 0;
        if (is_wanted && !fits && options.skips_pinned && !is_needed) {
            reporter.note(
                fmt::format("Keyspace {} is left out: {}.", keyspace.name, fits.error().detail));
        } else if (is_wanted) {
            options.keyspace = keyspace.name;
            CO_TRY(co_await run_for(calls, archive, options, reporter, outcome));
            const Folder its = CO_TRY(Folder::open(archive, keyspace.name));
            if (fits && Facts::last_in(its).identity == identity) {
                manifest.keyspaces.push_back(keyspace.name);
            }
        }
    }
    manifest.cursor = admin::to_json(facts).line();
    for (const Saved& saved : outcome.saved) {
        manifest.from = manifest.until = std::max(manifest.until, saved.until);
    }
    Writer writer(archive, std::move(manifest), {}, calls.world().rng().next());
    co_return outcome.saved.empty() ? Result<void>() : writer.finish();
}

}  // namespace

Task<Result<Outcome>> run(Calls& calls, const Archive& archive, RunOptions options,
                          const Reporter& reporter) {
    Outcome outcome;
    const auto save = options.keyspace.empty() ? run_for_cluster : run_for_family;
    CO_TRY(co_await save(calls, archive, std::move(options), reporter, outcome));
    if (outcome.saved.empty()) {
        co_return fail(Errc::kInvalid, outcome.lacks);
    }
    co_return outcome;
}

}  // namespace distkv::backup
