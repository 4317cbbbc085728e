#include "backup/restore.h"

#include "admin/api/regions.h"
#include "backup/creation.h"
#include "backup/facts.h"
#include "backup/plan.h"
#include "backup/settings.h"
#include "commands/copies/pieces.h"
#include "world/scope.h"

namespace distkv::backup {

using admin::Calls;
using admin::Settings;
using admin::value_in;

namespace {

constexpr std::size_t kBatchBytes = std::size_t{1} << 20;
constexpr std::size_t kBatchStepsMax = 8192;
// After this many steps the restore yields, so that the batch which is being sent makes progress.
constexpr std::uint64_t kStepsAtOnce = 256;
constexpr std::uint64_t kFilled = std::uint64_t{1} << 52;  // The position after the last step.

// The restore of one keyspace. Clients cannot use it from run() until open().
class KeyspaceRestore {
public:
    KeyspaceRestore(Calls& calls, Plan plan, std::string name, bool is_of_cluster,
                    const Reporter& reporter)
        : calls_(calls),
          copies_(calls.copies(name)),
          plan_(std::move(plan)),
          name_(std::move(name)),
          is_of_cluster_(is_of_cluster),
          teller_(reporter) {}

    [[nodiscard]] const std::string& name() const { return name_; }
    [[nodiscard]] const Plan& plan() const { return plan_; }

    // Checks the keyspace and the backup's files, and changes nothing. `parent` is set if this is a
    // child that is restored as a part of its parent.
    Task<Result<void>> check(const KeyspaceRestore* parent = nullptr) {
        parent_ = parent;
        const State state = CO_TRY(co_await inspect());
        was_begun_ = state == State::kBegun;
        model::Prefixes prefixes;
        if (was_begun_ || state == State::kEmpty) {
            const auto words = CO_TRY(co_await calls_.ask(admin::kGetKeyspaceSettings, {name_}));
            prefixes.own = value_in(words.settings, "prefix");
            for (const auto& child : words.children.value_or(std::vector<admin::ChildWords>())) {
                prefixes.ceded.push_back(value_in(child.settings, "prefix"));
            }
        }
        co_return plan_.examine(teller_, prefixes);
    }

    // Creates a child whose keys are not restored. It stays closed, so that writes to its prefix
    // are refused, and do not end up in the parent. Returns what the operator must know about it.
    Task<Result<std::string>> reserve() {
        Settings& settings = plan_.manifest.settings;
        const Result<Settings> present = co_await calls_.settings_of(name_);
        if (present && is_the_child(*present)) {
            co_return "it stays as it is";
        }
        const std::string pin = value_in(settings, "allow");
        std::string advice = "its prefix is closed until you restore or drop it";
        Result<void> made = co_await create();
        if (!made && made.error().code == Errc::kInvalid && pin != "any") {
            settings = without(std::move(settings), {"allow"});
            advice += ", and this cluster cannot pin it to " + pin;
            made = co_await create();
        }
        if (!made && made.error().code == Errc::kInvalid && pin == "any") {
            co_return "the parent takes its prefix, since " + made.error().detail;
        }
        CO_TRY(made);
        co_return advice;
    }

    Task<Result<Restored>> run() {
        const State state = CO_TRY(co_await inspect());
        was_done_ = state == State::kDone;
        if (was_done_) {
            note("was restored from this backup before, and stays as it is.");
            co_return Restored{name_, plan_.moment};
        }
        note(fmt::format("is closed to clients until it is restored to {}.{}", plan_.moment,
                         state == State::kBegun ? " An earlier restore goes on." : ""));
        if (state == State::kAbsent) {
            CO_TRY(co_await create());
        } else if (state == State::kEmpty) {
            CO_TRY(co_await close());
        }
        const Settings& settings = plan_.manifest.settings;
        if (is_of_cluster_ && state != State::kAbsent) {
            CO_TRY(co_await settle(with(settings, {"regions", "home", "replication"})));
        }
        CO_TRY(co_await fill());
        for (const std::string& what : Facts::of(plan_.manifest).omitted) {
            note("was saved without " + what + ".");
        }
        if (!plan_.counters.empty()) {
            note(
                "has escrow counters. Restored ones forget all sales after the backup. Take those "
                "off by BCOUNTER DECRBY, or their units are sold again. Existing ones are kept.");
        }
        if (plan_.has_sequences) {
            note(
                "has sequences. They go on from the restored moment, so the numbers that they gave "
                "out after it are given out again.");
        }
        co_return Restored{name_, plan_.moment};
    }

    // Applies the settings that do not place the keyspace. They come after the fill, because a
    // memory limit would evict keys during it, and a journal would store them a second time.
    Task<Result<void>> give_settings() {
        World& world = calls_.world();
        for (const auto due = world.mono_now() + 1min; !was_done_ && plan_.begins_as_primary();) {
            const Result<void> set = co_await calls_.set(name_, "mode=active");
            if (set || world.mono_now() > due) {
                CO_TRY(set);
                break;
            }
            co_await world.sleep_for(200ms);  // A child is still opening.
        }
        if (was_done_) {
            co_return Result<void>();
        }
        Settings rest = without(plan_.manifest.settings,
                                {"partitions", "regions", "home", "replication", "access", "allow",
                                 "parent", "prefix", kFactsSetting});
        co_return co_await settle(std::move(rest));
    }

    // Opens the keyspace to clients. The fill of an active keyspace has gone to one region only, so
    // this then waits until the region of the node that is asked has it too.
    Task<Result<void>> open() {
        if (was_done_) {
            co_return Result<void>();
        }
        CO_TRY(co_await calls_.set(name_, "access=readwrite"));
        World& world = calls_.world();
        for (const auto due = world.mono_now() + 1min;
             plan_.mode() == "active" && world.mono_now() < due; co_await world.sleep_for(100ms)) {
            if (CO_TRY(co_await copies_.fill_cursor()).position == kFilled) {
                break;
            }
        }
        co_return Result<void>();
    }

private:
    enum class State : std::uint8_t { kAbsent, kEmpty, kBegun, kDone };

    void note(const std::string& predicate) const {
        teller_.note(fmt::format("Keyspace {} {}", name_, predicate));
    }
    [[nodiscard]] std::unexpected<Error> refuse(const std::string& predicate) const {
        return fail(Errc::kInvalid, "keyspace {} {}", name_, predicate);
    }
    [[nodiscard]] bool is_the_child(const Settings& present) const {
        return std::ranges::is_permutation(with(present, {"parent", "prefix"}),
                                           with(plan_.manifest.settings, {"parent", "prefix"}));
    }

    Task<Result<State>> inspect() {
        const Result<Settings> settings = co_await calls_.settings_of(name_);
        if (!settings && settings.error().code == Errc::kNotFound) {
            co_return State::kAbsent;
        }
        access_ = value_in(CO_TRY(settings), "access");
        if (parent_ != nullptr && !is_the_child(*settings)) {
            co_return refuse("exists, but is not that child of " + parent_->name_ +
                             "; drop it, or choose other names by --as");
        }
        CO_TRY(co_await check_pin_holds(calls_, name_, *settings, plan_.manifest.settings));
        const commands::FillCursor cursor = CO_TRY(co_await copies_.fill_cursor());
        const bool is_ours = cursor.run == plan_.run();
        if (is_ours && access_ == "closed") {
            co_return State::kBegun;
        }
        // A restore removes old cursors only from a primary keyspace without escrow counters.
        auto is_vacant = cursor.run == 0 ? copies_.is_flushed() : copies_.is_empty();
        const bool is_empty = CO_TRY(co_await std::move(is_vacant));
        if (is_empty && (cursor.run == 0 || plan_.mode() != "active")) {
            if (value_in(*settings, "mode") != plan_.mode() && !plan_.begins_as_primary()) {
                co_return refuse(fmt::format(
                    "needs the mode of the backup; first: distkv keyspace set {} mode={}", name_,
                    plan_.mode()));
            }
            co_return State::kEmpty;
        }
        if (is_ours && cursor.position == kFilled) {
            if (is_of_cluster_ || (parent_ != nullptr && parent_->was_begun_)) {
                co_return State::kDone;
            }
            co_return refuse("was restored from this backup before; --as names another");
        }
        co_return refuse(cursor.run != 0 && access_ == "closed"
                             ? "has a part of another restore or import; go on with that by its "
                               "--moment, or drop the keyspace"
                             : "is not empty, and a restore overwrites nothing; restore it with "
                               "--keyspace and --as under another name, or drop it");
    }

    // Closes an existing keyspace to clients, and checks again that it is empty: a client may have
    // written since inspect().
    Task<Result<void>> close() {
        const std::string before = access_;
        CO_TRY(co_await calls_.set(name_, "access=closed"));
        if (!CO_TRY(co_await copies_.is_flushed())) {
            CO_TRY(co_await calls_.set(name_, "access=" + before));
            co_return refuse("was written meanwhile, and stays as it was");
        }
        const bool has_counters = !CO_TRY(co_await copies_.is_empty());
        if (plan_.mode() == "active" || has_counters) {
            co_return Result<void>();
        }
        co_return co_await copies_.empty();
    }

    // Creates the keyspace, closed. This cluster may lack the regions of the backup, or the room
    // for so many partitions, and then it does without those settings. It never does without the
    // pin. A child that is restored under another name becomes a keyspace of its own.
    Task<Result<void>> create() {
        Settings settings = with(plan_.manifest.settings, Names(std::begin(admin::kPlacingSettings),
                                                                std::end(admin::kPlacingSettings)));
        if (plan_.begins_as_primary()) {
            settings = without(std::move(settings), {"mode"});
        }
        if (name_ != plan_.manifest.keyspace) {
            settings = without(std::move(settings), {"parent", "prefix"});
        }
        settings.emplace_back("access=closed");
        // A user who may not list the regions gets the home of the backup.
        if (const auto all = co_await calls_.ask(admin::kListRegions, {});
            all && avoid_dead_home(*all, settings)) {
            note("gets another home, because that of the backup is down.");
        }
        const Creation creation(calls_, name_, plan_.mode());
        const Result<void> made = co_await creation.create_with(settings);
        if (!made && made.error().code == Errc::kInvalid &&
            (made.error().detail.contains("parent") || made.error().detail.contains("prefix"))) {
            co_return refuse("cannot be a child here, and --as would restore it alone: " +
                             made.error().detail);
        }
        if (!made && made.error().code == Errc::kInvalid) {
            const std::vector<LeftOut> lacking =
                CO_TRY(co_await creation.create_with_less(std::move(settings), made.error()));
            for (const LeftOut& one : lacking) {
                note_left_out(one.word, one.why);
            }
        } else {
            CO_TRY(made);
        }
        // This waits until the node knows the keyspace.
        CO_TRY(co_await calls_.settings_of(name_));
        co_return Result<void>();
    }

    // A refusal may begin with the name of the setting, which the note has already.
    void note_left_out(std::string_view word, std::string_view why) {
        const std::string name = std::string(word.substr(0, word.find('='))) + ": ";
        why.remove_prefix(why.starts_with(name) ? name.size() : 0);
        note(fmt::format("does without {:.60}: {}.", word, why));
    }

    // Sets each of the wanted settings that differs. One that the cluster refuses is only noted,
    // because the keys matter more than a setting.
    Task<Result<void>> settle(Settings wanted) {
        const Settings present = CO_TRY(co_await calls_.settings_of(name_));
        for (const std::string& word : wanted) {
            if (std::ranges::count(present, word) > 0) {
                continue;
            }
            if (const Result<void> set = co_await calls_.set(name_, word); !set) {
                if (as_refusal(set.error()).error().code != Errc::kInvalid) {
                    co_return set;
                }
                note_left_out(word, set.error().detail);
            }
        }
        co_return Result<void>();
    }

    // Writes the keys, going on after the last step of an earlier attempt. It reads the next batch
    // from the files while the cluster takes the previous one.
    Task<Result<void>> fill() {
        const commands::FillCursor cursor = CO_TRY(co_await copies_.fill_cursor());
        commands::Fill batch{.run = plan_.run(), .from = cursor.position};
        const std::string what = name_ + ": files restored";
        Reader reader(plan_.folder, plan_.manifest, plan_.moment);
        std::size_t bytes = 0;
        Result<void> sent;
        const auto send = [&](commands::Fill full) -> Task<void> {
            sent = co_await copies_.fill(full);
        };
        world::Scope sending(calls_.world().scheduler());
        for (std::uint64_t number = 1; batch.from < kFilled; ++number) {
            if (number % kStepsAtOnce == 0) {
                co_await calls_.world().yield();
            }
            const std::optional<model::Change> change = CO_TRY(reader.next());
            if (change && number > batch.from && plan_.applies(*change, number)) {
                batch.steps.push_back({number, commands::write_piece(*change)});
                bytes += change->key.size() + batch.steps.back().words.back().size();
            }
            if (!change || bytes >= kBatchBytes || batch.steps.size() == kBatchStepsMax) {
                batch.until = change ? number : kFilled;
                co_await sending.join();
                CO_TRY(sent);
                sending.spawn("fill", send(std::exchange(batch, {batch.run, batch.until})));
                bytes = 0;
                teller_.progress(what, reader.files_begun(), plan_.manifest.files.size());
            }
        }
        co_await sending.join();
        co_return sent;
    }

    Calls& calls_;
    const admin::CopiesClient copies_;
    Plan plan_;
    const std::string name_;
    const bool is_of_cluster_;  // Then a keyspace that exists also gets the regions of the backup.
    const Reporter& teller_;
    std::string access_;  // As inspect() has found it.
    const KeyspaceRestore* parent_ = nullptr;
    bool was_begun_ = false;  // By an earlier restore.
    bool was_done_ = false;   // An earlier restore has opened it.
};

// The keyspaces of one restore. Each parent comes before its children.
struct WholeRestore {
    Calls& calls;
    Catalog catalog;
    Pins pins;
    const RestoreOptions& options;
    const Reporter& reporter;
    bool is_cluster = false;
    // The keyspaces of a cluster's backup. Its users have their rights under these names.
    std::vector<Reference> of_cluster = {};
    std::deque<KeyspaceRestore> each = {};
    std::deque<KeyspaceRestore> without_keys = {};  // Children that are only reserved.
    std::set<std::string> taken = {};               // Identities that have been handled already.
    RestoreOutcome outcome = {};

    void lack(const std::string& what) {
        outcome.lacks += (outcome.lacks.empty() ? "" : "; ") + what;
    }
    [[nodiscard]] bool has_any(const auto& fits) const {
        return std::ranges::any_of(each, fits) || std::ranges::any_of(without_keys, fits);
    }

    Result<Plan> plan_for(const std::string& keyspace, const std::optional<std::string>& identity) {
        Plan plan = TRY(catalog.choose(keyspace, identity, options.moment));
        if (!options.as.empty()) {  // The clients of the original must not write to a copy.
            plan.manifest.settings = without(std::move(plan.manifest.settings), {"database"});
        }
        if (options.moment && plan.moment != options.moment) {
            reporter.note(fmt::format(
                "Keyspace {} had no journal, so the copy before that moment is taken.", keyspace));
        }
        return plan;
    }

    // A pin also covers the keys from before it, so the plan gets the newest one that is known. The
    // cluster knows best. If it cannot tell, a keyspace with the same name may be the same one.
    Task<Result<void>> take_later_pin(Plan& plan, std::string name, std::string identity) {
        pins.note(plan.manifest);
        const std::string saved = value_in(plan.manifest.settings, "allow");
        std::optional<std::string> pin = CO_TRY(co_await present_pin(calls, identity));
        pin = pin ? pin : pins.after(identity, plan.manifest.until);
        if (!pin && !is_pin(saved)) {
            const Result<Settings> namesake = co_await calls.settings_of(name);
            pin = value_in(namesake.value_or(Settings()), "allow");
        }
        if (pin && is_pin(*pin) && *pin != saved) {
            replace_setting(plan.manifest.settings, "allow", *pin);
            reporter.note(fmt::format("Keyspace {} gets allow={}, which is newer than its backup.",
                                      name, *pin));
        }
        co_return Result<void>();
    }

    // Turns the plan into that of a child with this name and parent. Returns false if the child
    // must be left out, because one that is planned already has an overlapping prefix.
    bool adopt(Plan& plan, const std::string& name, const std::string& parent) const {
        plan.manifest.keyspace = name;
        replace_setting(plan.manifest.settings, "parent", parent);
        if (has_any([&](const KeyspaceRestore& one) { return one.plan().overlaps(plan); })) {
            reporter.note(fmt::format("Child {} is left out: a later one has its prefix.", name));
            return false;
        }
        return true;
    }

    // Adds a keyspace and its children to the restore, and checks them. It changes nothing.
    Task<Result<void>> add(std::string name, Plan plan) {
        const Facts facts = Facts::of(plan.manifest);
        CO_TRY(co_await take_later_pin(plan, plan.manifest.keyspace, facts.identity));
        KeyspaceRestore& parent =
            each.emplace_back(calls, std::move(plan), name, is_cluster, reporter);
        CO_TRY(co_await parent.check());
        if (!is_cluster && options.as.empty()) {
            CO_TRY(co_await check_lone_child(calls, name, parent.plan().manifest.settings));
        }
        for (const Reference& child : facts.children | std::views::reverse) {
            if (child.after_us < parent.plan().moment.micros()) {
                CO_TRY(co_await add_child(parent, child));
            }
        }
        co_return Result<void>();
    }

    // A keyspace without any backup is only reported as lacking. But if it was saved, and has no
    // backup for the moment that was asked for, the whole restore fails before it has changed
    // anything.
    Task<Result<void>> add_of_cluster(const Reference& keyspace, bool was_saved) {
        if (keyspace.is_left_out || !taken.insert(keyspace.identity).second) {
            co_return Result<void>();  // Its parent may have brought it.
        }
        Result<Plan> found = plan_for(keyspace.name, keyspace.identity);
        if (!found && found.error().code == Errc::kNotFound && !(options.moment && was_saved)) {
            lack(found.error().detail);
            co_return Result<void>();
        }
        Plan plan = CO_TRY(std::move(found));
        const std::string parent = value_in(keyspace.settings, "parent");
        const bool is_child = !value_in(plan.manifest.settings, "prefix").empty();
        if (is_child && !std::ranges::contains(each, parent, &KeyspaceRestore::name)) {
            lack(fmt::format("child {} is left out with its parent", keyspace.name));
        } else if (!is_child || adopt(plan, keyspace.name, parent)) {
            CO_TRY(co_await add(keyspace.name, std::move(plan)));
        }
        co_return Result<void>();
    }

    // Chooses the name of a child. A child that the cluster's backup does not know must not get the
    // name of a keyspace that it does know, since users have rights under that name.
    Task<std::string> name_for(const KeyspaceRestore& parent, const Reference& child) {
        if (auto present = co_await child_with_prefix(calls, parent.name(), child.settings)) {
            co_return *std::move(present);
        }
        const auto known = std::ranges::find(of_cluster, child.identity, &Reference::identity);
        if (known != of_cluster.end()) {
            co_return known->name;
        }
        const std::string front = parent.name() + '.';
        std::string name =
            (parent.name() == parent.plan().manifest.keyspace ? "" : front) + child.name;
        while (std::ranges::contains(of_cluster, name, &Reference::name) ||
               has_any([&](const KeyspaceRestore& one) { return one.name() == name; })) {
            name.insert(0, front);
        }
        co_return name;
    }

    Task<Result<void>> add_child(const KeyspaceRestore& parent, const Reference& child) {
        Result<Plan> found = options.takes_children ? plan_for(child.name, child.identity)
                                                    : fail(Errc::kNotFound, "");
        if (!found && found.error().code != Errc::kNotFound) {
            co_return std::unexpected(found.error());
        }
        const bool is_saved = found.has_value();
        Plan plan = is_saved ? *std::move(found)
                             : Plan{parent.plan().folder, {.settings = child.settings}, {}};
        taken.insert(child.identity);
        const std::string name = co_await name_for(parent, child);
        if (!adopt(plan, name, parent.name())) {
            co_return Result<void>();
        }
        CO_TRY(co_await take_later_pin(plan, child.name, child.identity));
        (is_saved ? each : without_keys)
            .emplace_back(calls, std::move(plan), name, is_cluster, reporter);
        if (is_saved) {
            co_return co_await each.back().check(&parent);
        }
        co_return Result<void>();
    }

    Task<Result<RestoreOutcome>> run() {
        for (KeyspaceRestore& one : each) {
            outcome.restored.push_back(CO_TRY(co_await one.run()));
        }
        for (KeyspaceRestore& child : without_keys) {
            const std::string advice = CO_TRY(co_await child.reserve());
            if (options.takes_children) {
                lack(fmt::format("this place has no backup of child {} for that moment, so {}",
                                 child.name(), advice));
            } else {
                reporter.note(fmt::format("Child {} is left out, so {}.", child.name(), advice));
            }
        }
        for (KeyspaceRestore& one : each) {
            CO_TRY(co_await one.give_settings());
        }
        // A parent that opened before its child exists would take the child's keys. It opens last,
        // so a restore that is killed here can be run again.
        for (KeyspaceRestore& one : std::views::reverse(each)) {
            CO_TRY(co_await one.open());
        }
        co_return outcome;
    }
};

}  // namespace

Task<Result<RestoreOutcome>> restore(Calls& calls, const Archive& archive, RestoreOptions options,
                                     const Reporter& reporter) {
    const Manifest whole = CO_TRY(what_to_restore(archive, options));
    Catalog catalog = CO_TRY(Catalog::open(archive));
    Pins pins = CO_TRY(Pins::in(archive, options.moment));
    WholeRestore all{calls,   std::move(catalog), std::move(pins),
                     options, reporter,           !whole.shared.empty()};
    if (all.is_cluster) {
        all.of_cluster = CO_TRY(all.catalog.keyspaces_of(whole));
        for (const Reference& one : all.of_cluster) {
            CO_TRY(
                co_await all.add_of_cluster(one, std::ranges::contains(whole.keyspaces, one.name)));
        }
        if (!options.moment) {
            all.catalog.tell_of_later(whole, all.taken, reporter);
        }
        CO_TRY(co_await add_shared(calls, whole.shared, reporter));
    } else {
        const std::string& name = whole.keyspaces.front();
        Plan plan = CO_TRY(all.plan_for(name, std::nullopt));
        CO_TRY(co_await all.add(options.as.empty() ? name : options.as, std::move(plan)));
    }
    const RestoreOutcome outcome = CO_TRY(co_await all.run());
    for (std::size_t i = 0; all.is_cluster && i < whole.settings.size(); ++i) {
        CO_TRY(co_await add_view(calls, whole.settings[i], reporter));
    }
    co_return outcome;
}

}  // namespace distkv::backup
