#include "audit/routes.h"
#include "base/log.h"
#include "commands/active/cells.h"
#include "commands/copies/pieces.h"
#include "commands/plan.h"
#include "geo/light.h"
#include "model/slot.h"
#include "service/conflict_search.h"
#include "time/causality.h"
#include "time/text.h"
#include "wire/json.h"

namespace distkv::audit {

using model::RegionId;

namespace {

constexpr Duration kTraceReadsFor = std::chrono::seconds(3);
constexpr std::size_t kTracedValueBytes = 64;

std::string for_people(ByteView bytes) {
    const ByteView start = bytes.substr(0, kTracedValueBytes);
    return (wire::is_text(start) ? std::string(start) : base::quoted(start)) +
           (start.size() < bytes.size() ? "..." : "");
}

std::string element_text(ByteView name, ByteView value) {
    return fmt::format("{}{}{}", name, name.empty() || value.empty() ? "" : "=", value);
}

std::string value_text(const model::Change& change) {
    std::string text = commands::shown_text(change).value_or("");
    const bool is_list = commands::type_name(change.type) == "list";  // Its names only sort.
    for (const commands::ShownElement& element : commands::shown_elements(change)) {
        text += (text.empty() ? "" : " ") + std::string(element.is_removed ? "-" : "") +
                element_text(is_list ? "" : element.name,
                             element.values.empty() ? "" : element.values.back());
    }
    return for_people(text);
}

Result<void> check_bounds(const TraceKeys& request) {
    if (request.keys.empty() || request.keys.size() > kTracedKeysMax || request.limit == 0 ||
        request.limit > kTracedWritesMax || (!request.cone.empty() && request.cone.size() != 2)) {
        return fail(Errc::kInvalid,
                    "a trace has 1 to {} keys, a limit of 1 to {}, and two writes for a cone",
                    kTracedKeysMax, kTracedWritesMax);
    }
    return {};
}

class Tracer {
public:
    Tracer(const admin::Parts& parts, Notary& notary, KeyspaceId id, TraceKeys request)
        : parts_(parts), notary_(notary), id_(id), request_(std::move(request)) {}

    Task<Result<Trace>> run() {
        const service::Journal journal = CO_TRY(cluster_.topology().journal_of(id_));
        const directory::Keyspace keyspace = *parts_.state().find(id_);
        if (keyspace.access == model::Access::kClosed) {
            co_return fail(Errc::kInvalid, "the keyspace has access=closed");
        }
        since_ = CO_TRY(time::parse_past(request_.since, parts_.world.wall_now()));
        has_one_order_ = rules_of(journal.mode).has_one_order;
        world::Scope reading(parts_.world.scheduler());
        if (!has_one_order_) {
            notes_.insert(
                "An active keyspace has no order of writes. These writes are still part of the "
                "key's value, or in the conflict log. Their clients are not known, and a cause "
                "only if it was replaced.");
            for (const RegionId region : keyspace.regions) {
                reading.spawn("trace", attempt(name_of(region), read_region(region)));
            }
        } else {
            CO_TRY(journal.is_kept);
            notes_.insert(
                "Only the latest cause is known: the last write that a session had made or seen. "
                "So writes that show as concurrent may be linked through other keys.");
            for (const std::string& key : std::set(request_.keys.begin(), request_.keys.end())) {
                reading.spawn("trace", attempt(for_people(key), read_key(key)));
            }
        }
        const std::size_t begun = reading.size();
        co_await reading.join();
        if (failures_.size() >= (has_one_order_ ? 1 : begun)) {
            co_return fail(Errc::kRetry, failures_.front());
        }
        notes_.insert(failures_.begin(), failures_.end());
        co_return finish();
    }

private:
    struct Origin {  // Identifies a write. All changes of one transaction have the same origin.
        Hlc at;
        RegionId home;
        Hlc cause = {};
        std::string client = {};
        RegionId client_region = {};

        auto operator<=>(const Origin&) const = default;
    };
    struct Effects {
        std::vector<TracedChange> changes;
        model::RegionStamps seen;  // Only in an active keyspace.
    };
    using Write = std::pair<Origin, Effects>;

    // ---- Gathering

    Task<void> attempt(std::string what, Task<Result<void>> reading) {
        if (const Result<void> done = co_await std::move(reading); !done) {
            failures_.push_back(fmt::format("Could not read {}: {}", what, done.error().detail));
        }
    }

    // In an active keyspace the same change may be read from several regions and from the conflict
    // log. It is listed once.
    void add(const Origin& origin, TracedChange change, const model::VersionVector& seen = {}) {
        if (origin.at <= since_) {
            return;
        }
        Effects& effects = writes_[origin];
        effects.seen.add_writes(seen);
        const auto same = std::ranges::find_if(effects.changes, [&](const TracedChange& one) {
            return one.key == change.key && one.value == change.value;
        });
        if (same == effects.changes.end() && effects.changes.size() < kTracedKeysMax) {
            effects.changes.push_back(std::move(change));
        } else if (same != effects.changes.end() && change.event.starts_with("lost")) {
            same->event = change.event;
        }
        if (writes_.size() > request_.limit) {
            writes_.erase(writes_.begin());
            notes_.insert("There are earlier writes; raise the limit.");
        }
    }

    Task<Result<void>> read_key(std::string key) {
        for (Hlc after = since_;;) {
            const auto home = parts_.state().branch_of(id_, model::slot_of(key));
            const NodeId leader = home ? parts_.probes.leader_of(*home) : NodeId{};
            if (leader == NodeId{}) {
                co_return fail(Errc::kRetry, "its partition has no leader; try again");
            }
            const directory::Branch branch = *parts_.state().find(*home);
            const auto page = CO_TRY(co_await notary_.page_of({leader, *home}, after, key));
            for (const model::Change& one : page.changes) {
                add({one.at, stamped_in(branch, one.at), one.cause, one.client, one.client_region},
                    {key, one.event, value_text(one)});
            }
            after = page.until;
            if (page.is_gap) {
                notes_.insert(fmt::format("The journal of {} lacks changes up to {}.",
                                          for_people(key), to_string(after)));
            }
            if (!page.has_more) {
                co_return Result<void>();
            }
            if (due_.spent(parts_.world.mono_now())) {
                notes_.insert(
                    fmt::format("There was no time to read {} beyond {}; go on from there.",
                                for_people(key), to_string(after)));
                co_return Result<void>();
            }
        }
    }

    // Returns the region that stamped a write. The journal does not record that, but the directory
    // knows since when the present home has been the home. Returns 0 for an earlier write, and for
    // a group that spans regions.
    RegionId stamped_in(const directory::Branch& home, Hlc at) {
        const auto& regions = parts_.state().cluster().regions;
        if (regions.size() == 1) {
            return regions.begin()->first;
        }
        if (at <= home.after) {
            notes_.insert(
                "The home of writes before the last move, failover or split is not known.");
            return {};
        }
        return home.region;
    }

    // Reads the keys as one region has them. The leaders are checked first, because the coordinator
    // would otherwise answer from another region without saying so.
    Task<Result<void>> read_region(RegionId region) {
        for (const GroupId group : parts_.state().branches_in(id_, region)) {
            if (parts_.probes.leader_of(group) == NodeId{}) {
                co_return fail(Errc::kRetry, "the region is silent");
            }
        }
        const model::Context context{.keyspace = id_, .client = {.region = region}, .budget = due_};
        std::vector<model::Op> reads;
        std::ranges::transform(request_.keys, std::back_inserter(reads), commands::read_cells);
        const auto answers = co_await cluster_.keys().run_each(context, reads);
        for (std::size_t i = 0; i < reads.size(); ++i) {
            const auto cells = CO_TRY(commands::cells_in(CO_TRY(answers[i]).reply));
            for (const auto& [dot, seen, event, element, value] : cells.all) {
                add({dot.hlc, dot.origin.region},
                    {request_.keys[i], event, for_people(element_text(element, value))}, seen);
            }
            if (cells.lacks_elements) {
                notes_.insert(fmt::format("The elements of {} are too many to show.",
                                          for_people(request_.keys[i])));
            }
        }
        co_return co_await read_conflicts(context);
    }

    Task<Result<void>> read_conflicts(model::Context context) {
        const auto is_wanted = [this](const commands::Conflict& row) {
            return row.rule < commands::Conflict::Rule::kDiffers &&
                   std::ranges::count(request_.keys, row.key) > 0;
        };
        for (std::string from = commands::first_conflict_id(since_); !from.empty();) {
            service::ConflictSearch search{is_wanted, from};
            CO_TRY(co_await search.add_region(cluster_, context));
            for (const auto& [id, row] : search.found) {
                for (const auto& [side, event] :
                     {std::pair(row.loser, fmt::format("lost ({})", row.rule_name())),
                      {row.winner, "set"}}) {
                    add({side.dot.hlc, side.dot.origin.region},
                        {row.key, event, for_people(element_text(row.element, side.value))},
                        side.seen);
                }
            }
            from = search.next;
        }
        co_return Result<void>();
    }

    // ---- Ordering

    // Returns the direct causes of write `i`: the previous write of each of its keys, and the write
    // at its session's stamp. An active keyspace has no single order, so there the causes are the
    // last write of each region that it has seen.
    [[nodiscard]] std::vector<time::EventId> causes_of(const std::vector<Write>& all,
                                                       std::size_t i) const {
        const auto& [origin, effects] = all[i];
        std::set<std::pair<std::string_view, RegionId>> found;
        std::vector<time::EventId> causes;
        for (std::size_t k = all.size(); k-- > 0;) {
            const Origin& other = all[k].first;
            bool is_cause = k != i && other.at == origin.cause;
            const bool has_seen = k < i && (has_one_order_ || other.home == origin.home ||
                                            other.at <= effects.seen.of(other.home));
            for (const TracedChange& change : all[k].second.changes) {
                if (has_seen &&
                    std::ranges::count(effects.changes, change.key, &TracedChange::key) > 0) {
                    is_cause |=
                        found.emplace(change.key, has_one_order_ ? RegionId{} : other.home).second;
                }
            }
            if (is_cause) {
                causes.push_back({k});
            }
        }
        return causes;
    }

    Result<Trace> finish() {
        const std::vector<Write> all(writes_.begin(), writes_.end());
        std::vector<time::TracedEvent> events;
        for (std::size_t i = 0; i < all.size(); ++i) {
            events.push_back({{i}, {all[i].first.at, NodeId{i}}, causes_of(all, i)});
        }
        auto sorted = time::sort_by_causality(events);
        if (!sorted) {  // A write stamped before its cause has made a cycle; drop such edges.
            for (time::TracedEvent& event : events) {
                std::erase_if(event.parents, [&](time::EventId one) { return one > event.id; });
            }
            sorted = time::sort_by_causality(events);
        }
        const std::vector<time::OrderedEvent> order = TRY(std::move(sorted));
        Trace trace{.notes = {notes_.begin(), notes_.end()}};
        std::vector<std::uint64_t> numbers(all.size());
        for (const time::OrderedEvent& event : order) {
            const auto& [origin, effects] = all[event.index];
            numbers[event.index] = trace.writes.size() + 1;
            TracedWrite write{numbers[event.index],          to_string(origin.at),
                              name_of(origin.home),          for_people(origin.client),
                              name_of(origin.client_region), effects.changes};
            bool shows_cause = origin.cause == Hlc{};
            for (const time::EventId cause : events[event.index].parents | std::views::reverse) {
                write.causes.push_back(numbers[cause.value]);
                shows_cause = shows_cause || all[cause.value].first.at == origin.cause;
            }
            write.other_cause = shows_cause ? std::nullopt : std::optional(to_string(origin.cause));
            write.is_concurrent = event.concurrent_with_previous;
            write.is_before_its_cause = origin.cause >= origin.at;
            trace.writes.push_back(std::move(write));
        }
        if (!request_.cone.empty()) {
            const auto [first, second] = std::minmax(request_.cone[0], request_.cone[1]);
            if (first == 0 || first == second || second > all.size()) {
                return fail(Errc::kInvalid, "a cone needs two of the {} writes", all.size());
            }
            trace.cone =
                TRY(cone_of(all[order[first - 1].index].first, all[order[second - 1].index].first));
        }
        return trace;
    }

    // ---- The light cone

    [[nodiscard]] std::string name_of(RegionId id) const {
        const auto& regions = parts_.state().cluster().regions;
        return regions.contains(id) ? regions.at(id).name : "";
    }

    [[nodiscard]] Result<geo::Coordinates> place_of(RegionId id) const {
        const auto& regions = parts_.state().cluster().regions;
        if (!regions.contains(id)) {
            return fail(Errc::kInvalid, "a cone needs to know the regions of both writes");
        }
        return geo::locate(regions.at(id).at.empty() ? regions.at(id).name : regions.at(id).at);
    }

    // Decides whether the first write could have caused the second. News of it would have to reach
    // the second write's client, and that client's request would then have to reach its home. So
    // light must cover both legs in the time between the two stamps.
    [[nodiscard]] Result<Cone> cone_of(const Origin& first, const Origin& second) const {
        const std::optional<Duration> epsilon = parts_.clock.epsilon();
        if (!epsilon) {
            return Cone{"unknown", "this node's clock has no error bound; see `distkv clock`"};
        }
        const RegionId client =
            second.client_region == RegionId{} ? second.home : second.client_region;
        const geo::Coordinates there = TRY(place_of(client));
        const Duration light = geo::light_floor(TRY(place_of(first.home)), there) +
                               geo::light_floor(there, TRY(place_of(second.home)));
        const Duration apart = second.at.physical() - first.at.physical();
        const geo::Cone cone = apart + (2 * *epsilon) < light    ? geo::Cone::kSpacelike
                               : apart - (2 * *epsilon) >= light ? geo::Cone::kTimelike
                                                                 : geo::Cone::kUnknown;
        return Cone{
            std::string(geo::name_of(cone)),
            fmt::format("they are {} apart, give or take {}; light needs {} from {} to a "
                        "client in {} and on to {}",
                        time::to_text(apart), time::to_text(2 * *epsilon), time::to_text(light),
                        name_of(first.home), name_of(client), name_of(second.home))};
    }

    const admin::Parts& parts_;
    service::Cluster& cluster_ = parts_.service.cluster();
    Notary& notary_;
    const KeyspaceId id_;
    const TraceKeys request_;
    const time::Budget due_ = time::Budget::starting(parts_.world.mono_now(), kTraceReadsFor);
    Hlc since_;
    bool has_one_order_ = true;
    std::map<Origin, Effects> writes_;
    std::set<std::string> notes_;
    std::vector<std::string> failures_;
};

}  // namespace

Task<Result<Trace>> trace(const admin::Parts& parts, Notary& notary, KeyspaceId keyspace,
                          TraceKeys request) {
    CO_TRY(check_bounds(request));
    // The id of a selected database only stands in for its keyspace, so the directory lacks it.
    keyspace = CO_TRY(parts.service.cluster().topology().journal_of(keyspace)).keyspace;
    const KeyspaceId holder = parts.state().holder_of(keyspace, request.keys.front());
    for (const std::string& key : request.keys) {
        if (parts.state().holder_of(keyspace, key) != holder) {
            co_return fail(Errc::kInvalid,
                           "these keys lie under prefixes that have journals of their own; "
                           "trace those of one prefix at a time");
        }
    }
    Tracer tracer(parts, notary, holder, std::move(request));
    co_return co_await tracer.run();
}

}  // namespace distkv::audit
