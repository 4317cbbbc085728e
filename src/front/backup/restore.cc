#include "backup/restore.h"

#include <algorithm>
#include <deque>
#include <ranges>
#include <set>

#include "admin/api/regions.h"
#include "backup/creation.h"
#include "backup/facts.h"
#include "backup/plan.h"
#include "backup/settings.h"
#include "backup/upkeep.h"
#include "base/format.h"
#include "commands/copies/pieces.h"
#include "service/feed.h"
#include "world/scope.h"

namespace distkv::backup {

using admin::Calls;
using admin::Settings;
using admin::value_in;
using namespace std::chrono_literals;

namespace {

constexpr std::size_t kBatchBytes = std::size_t{1} << 20;
constexpr std::size_t kBatchStepsMax = 8192;
constexpr std::uint64_t kStepsAtOnce = 256;  // Then the batch that is being sent has a turn.
constexpr std::uint64_t kFilled = std::uint64_t{1} << 52;  // The position after the last step.

// The restore of one keyspace. Clients cannot use it from run() until open().
class KeyspaceRestore {
public:
    KeyspaceRestore(Calls& calls, Plan plan, std::string name, bool is_of_cluster,
                    const Teller& teller)
        : calls_(calls),
          copies_(calls.copies(name)),
          plan_(std::move(plan)),
          name_(std::move(name)),
          is_of_cluster_(is_of_cluster),
          teller_(teller) {}

    [[nodiscard]] const std::string& name() const { return name_; }
    [[nodiscard]] const Plan& plan() const { return plan_; }

    // Changes nothing. `parent` is set if this child is restored for its sake.
    Task<Result<void>> check(const KeyspaceRestore* parent = nullptr) {
        parent_ = parent;
        was_begun_ = CO_TRY(co_await inspect()) == State::kBegun;
        co_return plan_.examine(teller_);
    }

    // For a child that gets no keys. It is created closed, so the parent does not take its prefix.
    // Returns what the operator must know.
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
        if (plan_.has_counters) {
            note(
                "has escrow counters. Restored ones forget all sales after the backup. Take those "
                "off by BCOUNTER DECRBY, or their units are sold again. Existing ones are kept.");
        }
        co_return Restored{name_, plan_.moment};
    }

    // These come last: a limit would evict during the fill, and a journal would double it.
    Task<Result<void>> give_settings() {
        world::World& world = calls_.world();
        for (const auto due = world.mono_now() + 1min; !was_done_ && begins_as_primary();) {
            const Result<void> set = co_await calls_.set(name_, "mode=active");
            if (set || world.mono_now() > due) {
                CO_TRY(set);
                break;
            }
            co_await world.sleep_for(200ms);  // A child is still opening.
        }
        Settings rest = without(plan_.manifest.settings,
                                {"partitions", "regions", "home", "replication", "access", "allow",
                                 "parent", "prefix", kFactsSetting});
        if (was_done_) {
            co_return Result<void>();
        }
        co_return co_await settle(std::move(rest));
    }

    // One region of an active keyspace has taken the fill. It waits until the node's own has it
    // too.
    Task<Result<void>> open() {
        if (was_done_) {
            co_return Result<void>();
        }
        CO_TRY(co_await calls_.set(name_, "access=readwrite"));
        world::World& world = calls_.world();
        for (const auto due = world.mono_now() + 1min; mode() == "active" && world.mono_now() < due;
             co_await world.sleep_for(100ms)) {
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
    [[nodiscard]] std::unexpected<base::Error> refuse(const std::string& predicate) const {
        return base::fail(Errc::kInvalid, fmt::format("keyspace {} {}", name_, predicate));
    }
    [[nodiscard]] std::string mode() const { return value_in(plan_.manifest.settings, "mode"); }

    // An active keyspace can get no child. So a parent is primary until give_settings().
    [[nodiscard]] bool begins_as_primary() const {
        return mode() == "active" && !Facts::of(plan_.manifest).children.empty();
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
        CO_TRY(co_await check_pin(value_in(*settings, "allow")));
        const commands::FillCursor cursor = CO_TRY(co_await copies_.fill_cursor());
        const bool is_ours = cursor.run == plan_.run();
        if (is_ours && access_ == "closed") {
            co_return State::kBegun;
        }
        // A restore removes old cursors only from a primary keyspace without escrow counters.
        auto is_vacant = cursor.run == 0 ? copies_.is_flushed() : copies_.is_empty();
        const bool is_empty = CO_TRY(co_await std::move(is_vacant));
        if (is_empty && (cursor.run == 0 || mode() != "active")) {
            if (value_in(*settings, "mode") != mode() && !begins_as_primary()) {
                co_return refuse(fmt::format(
                    "needs the mode of the backup; first: distkv keyspace set {} mode={}", name_,
                    mode()));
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

    // A cluster that has no region of the backup's pin has other names for them. There, any pin
    // that the operator has set will do.
    Task<Result<void>> check_pin(std::string allow) {
        const std::string pin = value_in(plan_.manifest.settings, "allow");
        if (pin.empty() || pin == "any") {
            co_return Result<void>();
        }
        const admin::RegionList all = CO_TRY(co_await calls_.ask(admin::kListRegions, {}));
        bool knows_the_pin = false;
        bool is_wider = false;
        for (const auto& region : all.regions) {
            knows_the_pin = knows_the_pin || lists(pin, region.name);
            is_wider = is_wider || (lists(allow, region.name) && !lists(pin, region.name));
        }
        if (allow == "any" || (knows_the_pin && is_wider)) {
            co_return refuse(fmt::format(
                "has allow={}, and the backup is pinned to {}; first pin it within those regions",
                allow, pin));
        }
        co_return Result<void>();
    }

    // A client may have written between the first look and the closing.
    Task<Result<void>> close() {
        const std::string before = access_;
        CO_TRY(co_await calls_.set(name_, "access=closed"));
        if (!CO_TRY(co_await copies_.is_flushed())) {
            CO_TRY(co_await calls_.set(name_, "access=" + before));
            co_return refuse("was written meanwhile, and stays as it was");
        }
        const bool has_counters = !CO_TRY(co_await copies_.is_empty());
        if (mode() == "active" || has_counters) {
            co_return Result<void>();
        }
        co_return co_await copies_.empty();
    }

    // This cluster may lack the regions, or the room for so many partitions. It never does without
    // the pin. Under another name, a child is a keyspace of its own.
    Task<Result<void>> create() {
        Settings settings = with(plan_.manifest.settings, Names(std::begin(admin::kPlacingSettings),
                                                                std::end(admin::kPlacingSettings)));
        if (begins_as_primary()) {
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
        const Creation creation(calls_, name_, mode());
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
        CO_TRY(co_await calls_.settings_of(name_));  // The node knows it then.
        co_return Result<void>();
    }

    // A refusal may begin with the name of the setting, which the note has already.
    void note_left_out(std::string_view word, std::string_view why) {
        const std::string name = std::string(word.substr(0, word.find('='))) + ": ";
        why.remove_prefix(why.starts_with(name) ? name.size() : 0);
        note(fmt::format("does without {:.60}: {}.", word, why));
    }

    // The keys matter more than a setting that this cluster cannot have.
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

    // It reads the next batch while the cluster takes one.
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
    const Teller& teller_;
    std::string access_;  // As inspect() has found it.
    const KeyspaceRestore* parent_ = nullptr;
    bool was_begun_ = false;  // By an earlier restore.
    bool was_done_ = false;   // An earlier restore has opened it.
};

// The keyspaces of one restore. Each parent comes before its children.
struct WholeRestore {
    Calls& calls;
    const Archive& archive;
    const RestoreOptions& options;
    const Teller& teller;
    bool is_cluster = false;
    // When the users of a cluster were saved. Their rights go by the names of that moment.
    std::optional<time::Hlc> named_at = {};
    std::deque<KeyspaceRestore> each = {};
    std::deque<KeyspaceRestore> without_keys = {};  // Children that are only reserved.
    std::set<std::string> taken = {};  // Those of both lists, by their names in the backup.

    Result<Plan> plan_for(const std::string& keyspace) const {
        Plan plan =
            TRY(Plan::choose(TRY(folders_of(archive, keyspace)).front(), options.moment, named_at));
        if (!options.as.empty()) {  // The clients of the original must not write to a copy.
            plan.manifest.settings = without(std::move(plan.manifest.settings), {"database"});
        }
        if (options.moment && plan.moment != options.moment) {
            teller.note(fmt::format(
                "Keyspace {} had no journal, so the copy before that moment is taken.", keyspace));
        }
        return plan;
    }

    // Changes nothing.
    Task<Result<void>> add(std::string keyspace) {
        if (!taken.insert(keyspace).second) {
            co_return Result<void>();  // Its parent has brought it.
        }
        if (is_cluster && !options.moment && has_only_later(archive, keyspace, *named_at)) {
            co_return Result<void>();  // tell_of_later() names it.
        }
        Plan plan = CO_TRY(plan_for(keyspace));
        // The parent's backup may be newer than the cluster's, and know the child by another name.
        const auto is_heir = [&](const auto& one) { return one.plan().overlaps(plan); };
        if (std::ranges::any_of(each, is_heir) || std::ranges::any_of(without_keys, is_heir)) {
            teller.note(fmt::format("Child {} is left out: a later one has its prefix.", keyspace));
            co_return Result<void>();
        }
        const Facts facts = Facts::of(plan.manifest);
        KeyspaceRestore& parent = each.emplace_back(
            calls, std::move(plan), options.as.empty() ? keyspace : options.as, is_cluster, teller);
        CO_TRY(co_await parent.check());
        if (const Settings& settings = parent.plan().manifest.settings;
            !is_cluster && options.as.empty() && !taken.contains(value_in(settings, "parent"))) {
            CO_TRY(co_await check_lone_child(calls, keyspace, settings));
        }
        for (const Facts::Child& child : facts.children) {
            if (child.after_us < parent.plan().moment.micros()) {
                CO_TRY(co_await add_child(parent, child));
            }
        }
        co_return Result<void>();
    }

    // The child may have been renamed since the backup. Its prefix tells which it is.
    Task<std::string> name_for(const KeyspaceRestore& parent, const Facts::Child& child) {
        const auto present = co_await children_of(calls, parent.name());
        for (std::size_t i = 0; present && i < present->size(); ++i) {
            if (with((*present)[i].settings, {"prefix"}) == with(child.settings, {"prefix"})) {
                co_return (*present)[i].name;
            }
        }
        co_return parent.name() == parent.plan().manifest.keyspace
            ? child.name
            : parent.name() + '.' + child.name;
    }

    Task<Result<void>> add_child(const KeyspaceRestore& parent, const Facts::Child& child) {
        Result<Plan> found =
            options.takes_children ? plan_for(child.name) : base::fail(Errc::kNotFound, "");
        if (!found && found.error().code != Errc::kNotFound) {
            co_return std::unexpected(found.error());
        }
        const bool is_saved = found && is_backup_of(archive, found->manifest, child, parent.plan());
        Plan plan = is_saved ? *std::move(found)
                             : Plan{parent.plan().folder, {.settings = child.settings}, {}};
        taken.insert(child.name);
        const std::string name = co_await name_for(parent, child);
        plan.manifest.keyspace = name;
        replace_setting(plan.manifest.settings, "parent", parent.name());
        // The child's backup may be from before a pin that has kept it out of this place since.
        if (const std::string pin = value_in(child.settings, "allow");
            pin != "any" && plan.manifest.until < parent.plan().manifest.until) {
            replace_setting(plan.manifest.settings, "allow", pin);
        }
        (is_saved ? each : without_keys)
            .emplace_back(calls, std::move(plan), name, is_cluster, teller);
        if (is_saved) {
            co_return co_await each.back().check(&parent);
        }
        co_return Result<void>();
    }

    Task<Result<RestoreOutcome>> run() {
        RestoreOutcome outcome;
        for (KeyspaceRestore& one : each) {
            outcome.restored.push_back(CO_TRY(co_await one.run()));
        }
        for (KeyspaceRestore& child : without_keys) {
            const std::string advice = CO_TRY(co_await child.reserve());
            if (options.takes_children) {
                outcome.lacks +=
                    fmt::format("{}this place has no backup of child {} for that moment, so {}",
                                outcome.lacks.empty() ? "" : "; ", child.name(), advice);
            } else {
                teller.note(fmt::format("Child {} is left out, so {}.", child.name(), advice));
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
                                     const Teller& teller) {
    const Manifest whole = CO_TRY(what_to_restore(archive, options));
    WholeRestore all{calls, archive, options, teller, !whole.shared.empty()};
    all.named_at = all.is_cluster ? std::optional(whole.until) : std::nullopt;
    for (const std::string& keyspace : whole.keyspaces) {
        CO_TRY(co_await all.add(keyspace));
    }
    if (all.is_cluster) {
        if (!options.moment) {
            CO_TRY(tell_of_later(archive, whole, all.taken, teller));
        }
        CO_TRY(co_await add_shared(calls, whole.shared, teller));
    }
    const RestoreOutcome outcome = CO_TRY(co_await all.run());
    for (std::size_t i = 0; all.is_cluster && i < whole.settings.size(); ++i) {
        CO_TRY(co_await add_view(calls, whole.settings[i], teller));
    }
    co_return outcome;
}

}  // namespace distkv::backup
