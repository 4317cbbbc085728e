#include "node/explain/waterfall.h"

#include "base/version.h"
#include "directory/pins.h"
#include "directory/region_names.h"
#include "time/text.h"

namespace distkv::node {

namespace {

using admin::WaterfallStep;
using model::Choice;
using model::Span;
using model::Step;
using model::StepKind;

std::string micros_text(std::uint64_t micros) {
    constexpr std::uint64_t kMicrosMax = std::uint64_t{1} << 50;  // More would overflow.
    return time::to_text(std::chrono::microseconds(std::min(micros, kMicrosMax)));
}

std::string count_text(std::uint64_t count, std::string_view noun) {
    return fmt::format("{} {}{}", count, noun, count == 1 ? "" : "s");
}

std::string company_text(std::uint64_t requests) {
    return requests > 1 ? ", together with " + count_text(requests - 1, "other request") : "";
}

std::string failure_text(const Error& error) {
    if (!error.detail.empty()) {
        return error.detail;
    }
    return error.code == Errc::kRedirect  ? "it is not the leader, or it lags"
           : error.code == Errc::kRetry   ? "nothing happened, and a retry may succeed"
           : error.code == Errc::kUnknown ? "no answer came, so the outcome is unknown"
                                          : std::string(name_of(error.code));
}

std::string_view reason_for(Choice choice, bool writes) {
    switch (choice) {
        case Choice::kHomeLeader:
            return writes ? "only the leader of the home takes writes"
                          : "only the leader of the home is sure to know all writes";
        case Choice::kHomeMajority:
            return "a majority of the home knows all writes";
        case Choice::kNearest:
            return "the level lets the nearest replica answer";
        case Choice::kHomeAfterLag:
            return "the nearest region cannot meet the level, so the home answers";
        case Choice::kDowngraded:
            return "the level cannot be met, and the client takes an eventual answer then";
        case Choice::kActive:
            return "in an active keyspace each region serves its own clients";
    }
    std::unreachable();
}

// Returns the layer, the decision and the reason for a step of a replica or a transaction.
WaterfallStep words_for(const Step& step) {
    switch (step.kind) {
        case StepKind::kAsked:
        case StepKind::kServed:
            return {"partition", "ran the request"};
        case StepKind::kConfirmedLeader:
            return {"raft", "confirmed that it still leads", "by its lease, or else by heartbeats"};
        case StepKind::kAskedMajority:
            return {"raft", "caught up with a majority", "this replica does not lead"};
        case StepKind::kCaughtUp:
            return {"consistency", "compared its state with the client's session",
                    "a replica that lags waits briefly"};
        case StepKind::kFoundInMemory:
            return {"store", "found the keys in memory"};
        case StepKind::kFoundInStore:
            return {"store", "read the keys from the store", "the buffer pool did not have them"};
        case StepKind::kChecked:
            return {"conflict", "found none", "no lock and no earlier attempt is in its way"};
        case StepKind::kStamped:
            return {"timestamp", "gave the write its timestamp",
                    "later than all that the partition and the client have seen"};
        case StepKind::kAppended:
            return {"transaction", "ran as one log entry, without locks",
                    "all keys lie in one partition"};
        case StepKind::kApplied:
            return {"store", "applied the entry", "the log has it, so the store need not sync"};
        case StepKind::kCommitted:
            return {"raft", fmt::format("committed entry {}", step.count),
                    "a majority has synced it to its log"};
        case StepKind::kReplicated:
            return {"regions", "waited for other regions", "the write must outlive its region"};
        case StepKind::kLoadedKeys:
            return {"store", "loaded keys from disk", "they were in no cache"};
        case StepKind::kAwaitedWrite:
            return {"conflict", "waited for an earlier write", "it was not committed yet"};
        case StepKind::kAwaitedCeiling:
            return {"timestamp", "waited for the replicas to reserve more timestamps",
                    "no later leader may use a timestamp before this answer"};
        case StepKind::kAwaitedClock:
            return {"timestamp", "waited for the node to reserve more timestamps on its disk",
                    "no timestamp may come twice after a restart"};
        case StepKind::kAwaitedStandby:
            return {"regions", "waited for the standby to have the value",
                    "a read shows nothing that a failover could lose"};
        case StepKind::kYielded:
            return {"partition", "let other requests go first", "this one takes long"};
        case StepKind::kAwaitedLock:
            return {"conflict", "waited for a lock", "a transaction holds a key"};
        case StepKind::kCommitWait:
            return {"timestamp", "waited until true time had passed the timestamp",
                    "commit_wait=true"};
        case StepKind::kQueued:
            return {"transaction", "began a two-phase commit" + company_text(step.count),
                    "the keys lie in several partitions"};
        case StepKind::kFetched:
            return {"conflict", "locked and fetched keys of " + count_text(step.count, "partition"),
                    "no other write may come between"};
        case StepKind::kPrepared:
            return {"transaction", "prepared " + count_text(step.count, "partition"),
                    "each must be able to finish after a crash"};
        case StepKind::kDecided:
            return {"transaction", "committed the decision", "all partitions are prepared"};
        case StepKind::kAborted:
            return {"conflict", "aborted the attempt", step.error ? failure_text(*step.error) : ""};
    }
    std::unreachable();
}

class WaterfallBuilder {
public:
    WaterfallBuilder(const KeptRequest& request, const directory::State& directory, double share)
        : request_(request),
          subject_(request.how.subject),
          steps_(request.how.steps),
          directory_(directory),
          share_(share) {}

    admin::Waterfall build() && {
        Level top{.left = request_.span};
        add_front(top);
        add_steps(top, 0);
        add(top, {"reply", request_.error ? "answered with an error" : "answered the client"},
            request_.node, top.left);
        const directory::Keyspace* const keyspace = directory_.find(subject_.keyspace);
        admin::Waterfall all{.id = hex_of(request_.id),
                             .command = subject_.command,
                             .keyspace = keyspace == nullptr ? "" : keyspace->name,
                             .region = name_of(region_of(request_.node)),
                             .node = request_.node,
                             .began = time::to_string(request_.began.physical()),
                             .kept = request_.why,
                             .error = request_.error,
                             .total_us = request_.span.micros()};
        for (const WaterfallStep& row : rows_) {
            all.light_us += row.light_us;
        }
        all.steps = std::move(rows_);
        return all;
    }

private:
    // The rows of one depth, while they are added.
    struct Level {
        Span left;  // The part of the parent's time that earlier rows have not used.
        std::optional<std::size_t> parent = {};
    };

    // Adds a row whose span is clipped to the time that is left. Returns the level for its
    // children.
    Level add(Level& level, WaterfallStep row, NodeId node, Span span = {}, Hlc at = {}) {
        const std::uint64_t end = std::max(level.left.from_us, level.left.until_us);
        span.from_us = std::clamp(span.from_us, level.left.from_us, end);
        span.until_us = std::clamp(span.until_us, span.from_us, end);
        if (!level.parent) {  // A top-level row has no parent to absorb a gap before it.
            span.from_us = level.left.from_us;
        }
        level.left.from_us = span.until_us;
        row.node = node;
        row.region = name_of(region_of(node));
        row.start_us = span.from_us - request_.span.from_us;
        row.took_us = row.own_us = span.micros();
        row.stamp = at == Hlc{} ? std::nullopt : std::optional(to_string(at));
        if (level.parent) {
            row.depth = rows_[*level.parent].depth + 1;
            rows_[*level.parent].own_us -= row.took_us;
        }
        rows_.push_back(std::move(row));
        return {span, rows_.size() - 1};
    }

    void add_front(Level& top) {
        if (request_.cache != service::ClientCache::kNotKnown) {
            add(top,
                subject_.writes
                    ? WaterfallStep{"cache", "passed the client's cache", "it is a write"}
                : request_.cache == service::ClientCache::kNone
                    ? WaterfallStep{"cache", "no client cache", "the client tracks no keys"}
                    : WaterfallStep{"cache", "missed the client's cache", "a hit sends no request"},
                request_.node);
        }
        const directory::Keyspace* const keyspace = directory_.find(subject_.keyspace);
        if (keyspace == nullptr) {
            return;
        }
        const bool by_level = !subject_.writes || subject_.level == model::Level::kNone;
        const bool is_default = by_level ? subject_.level == keyspace->level
                                         : subject_.write_level == model::WriteLevel::kKeyspace;
        const std::string level =
            by_level ? fmt::format("the level is {}", model::name_of(subject_.level))
            : subject_.write_level == model::WriteLevel::kQuorum ? "a majority of the home suffices"
            : is_default ? "the write needs a majority, and any standbys"
                         : "the write needs a second region";
        add(top,
            {"consistency", level,
             is_default ? fmt::format("the default of the keyspace '{}'", keyspace->name)
                        : "the client or its session asks for it"},
            request_.node);
    }

    // Adds the steps of that depth which come next, with all that lies within them.
    void add_steps(Level& level, std::size_t depth) {
        while (next_ < steps_.size() && steps_[next_].depth >= depth) {
            const Step& step = steps_[next_++];
            if (step.kind == StepKind::kAsked) {
                add_attempt(level, step);
            } else if (step.kind == StepKind::kServed) {
                add_partition(level, step, step.node);
            } else if (step.kind == StepKind::kApplied) {
                add_applied(level, step);
            } else {
                add_plain(level, step);
            }
        }
    }

    void add_attempt(Level& level, const Step& step) {
        attempt_ = &step;
        const bool is_here = step.asked == step.node;
        std::string chosen = is_here ? "chose this node"
                                     : fmt::format("chose node {} in {}", step.asked,
                                                   name_of(region_of(step.asked)));
        if (step.count > 0) {
            chosen += fmt::format(", for the slowest of {} parts", step.count + 1);
        }
        add(level, {"router", chosen, std::string(reason_for(step.choice, subject_.writes))},
            step.node, {level.left.from_us, step.span.from_us});
        if (is_here) {
            add_partition(level, step, step.node);
            return;
        }
        Level within = add(
            level,
            {"network", fmt::format("called node {}{}", step.asked, step.error ? " in vain" : ""),
             step.error ? failure_text(*step.error) : "there and back"},
            step.node, step.span);
        add_steps(within, step.depth + 1U);
        set_light(within, step.error ? 0 : round_trip(step.node, region_of(step.asked)));
    }

    void add_partition(Level& level, const Step& step, NodeId node) {
        const Step& attempt = attempt_ == nullptr ? step : *attempt_;
        WaterfallStep row{"partition", fmt::format("Raft group {} {} the request", step.group,
                                                   step.error ? "failed" : "ran")};
        if (step.error) {
            row.reason = failure_text(*step.error);
        } else if (const directory::Branch* const branch = directory_.find(step.group)) {
            row.reason = fmt::format("it has the slots {} to {}", branch->slots.from.value,
                                     branch->slots.until.value - 1);
            if (attempt.age_us.value_or(0) > 0) {
                row.reason += ", at most " + micros_text(*attempt.age_us) + " behind";
            }
        }
        Level within = add(level, std::move(row), node, step.span, attempt.at);
        add_steps(within, step.depth + 1U);
    }

    // A write that waits for no other region has no step for that, but the reader should learn it.
    void add_applied(Level& level, const Step& step) {
        add_plain(level, step);
        const directory::Branch* const branch = directory_.find(step.group);
        const bool waits = next_ < steps_.size() && steps_[next_].kind == StepKind::kReplicated;
        if (!waits && !attempt_failed() && branch != nullptr &&
            directory_.find(branch->keyspace)->regions.size() > 1) {
            add(level, {"regions", "did not wait for other regions", "they get the write later"},
                step.node);
        }
    }

    void add_plain(Level& level, const Step& step) {
        WaterfallStep row = words_for(step);
        const directory::Branch* const branch = directory_.find(step.group);
        if (step.kind == StepKind::kChecked && branch != nullptr && branch->rules().merges) {
            row.reason = "writes of other regions merge with it later";
        }
        std::uint64_t light_us = 0;
        std::vector<model::RegionId> regions;
        for (const auto& [id, region] : directory_.cluster().regions) {
            if ((step.regions >> id.value & 1U) != 0) {
                regions.push_back(id);
                light_us = std::max(light_us, round_trip(step.node, id));
            }
        }
        if (!regions.empty()) {
            row.decision += "; acknowledged by " + directory::list_of(directory_, regions);
        }
        if (row.layer == "raft" ||
            (row.layer == "transaction" && step.kind != StepKind::kAppended)) {
            light_us = std::max(light_us, to_majority(step));
        }
        // The span of an abort covers the whole attempt; add() clips what earlier steps have used.
        set_light(add(level, std::move(row), step.node, step.span, step.at), light_us);
    }

    // Records how much of a row's time light needs for the distance. A step that took less than
    // that has not crossed the distance: it was served under a lease, or the regions are not where
    // their names say. Its share is then 0.
    void set_light(const Level& within, std::uint64_t light_us) {
        WaterfallStep& row = rows_[*within.parent];
        row.light_us = light_us <= row.own_us ? light_us : 0;
    }

    [[nodiscard]] std::uint64_t round_trip(NodeId from, model::RegionId to) const {
        const auto& regions = directory_.cluster().regions;
        if (!regions.contains(region_of(from)) || !regions.contains(to)) {
            return 0;
        }
        const auto way = directory::light_floor(regions.at(region_of(from)), regions.at(to));
        return static_cast<std::uint64_t>(
            2 * share_ * static_cast<double>(time::to_micros(way.value_or(Duration()))));
    }

    // Returns the round trip of light to the nearest majority of the group's voters. It is 0 unless
    // the partition is global, since only then do the voters span regions.
    [[nodiscard]] std::uint64_t to_majority(const Step& step) const {
        std::vector<std::uint64_t> trips;
        if (const directory::Branch* const branch = directory_.find(step.group)) {
            for (const auto& [id, replica] : branch->replicas) {
                if (replica.role == directory::Role::kVoter) {
                    trips.push_back(round_trip(step.node, region_of(replica.node)));
                }
            }
        }
        std::ranges::sort(trips);
        return trips.empty() || step.kind == StepKind::kQueued ? 0 : trips[trips.size() / 2];
    }

    [[nodiscard]] bool attempt_failed() const { return attempt_ != nullptr && attempt_->error; }
    [[nodiscard]] model::RegionId region_of(NodeId node) const {
        const directory::Member* const member = directory_.find(node);
        return member == nullptr ? model::RegionId() : member->region;
    }
    [[nodiscard]] std::string name_of(model::RegionId region) const {
        const auto& regions = directory_.cluster().regions;
        return regions.contains(region) ? regions.at(region).name : "";
    }

    const KeptRequest& request_;
    const model::Subject& subject_;
    const std::vector<Step>& steps_;
    const directory::State& directory_;
    double share_;
    std::size_t next_ = 0;           // In `steps_`.
    const Step* attempt_ = nullptr;  // The latest.
    std::vector<WaterfallStep> rows_;
};

std::string time_text(std::uint64_t micros, std::uint64_t light_us) {
    return micros_text(micros) + (light_us == 0 ? "" : ", of which light " + micros_text(light_us));
}

}  // namespace

admin::Waterfall waterfall_of(const KeptRequest& request, const directory::State& directory,
                              double distance_share) {
    return WaterfallBuilder(request, directory, distance_share).build();
}

std::vector<std::string> lines_of(const admin::Waterfall& waterfall) {
    std::vector<std::string> lines;
    for (const WaterfallStep& step : waterfall.steps) {
        lines.push_back(fmt::format(
            "{}{}, node {} in {}: {}{}{}{} ({})", std::string(2 * step.depth, ' '), step.layer,
            step.node, step.region, step.decision, step.reason.empty() ? "" : ": ", step.reason,
            step.stamp ? "; timestamp " + *step.stamp : "", time_text(step.own_us, step.light_us)));
    }
    lines.push_back("total: " + time_text(waterfall.total_us, waterfall.light_us));
    if (waterfall.error) {
        lines.push_back("answer: " + *waterfall.error);
    }
    return lines;
}

// ---- As spans of OpenTelemetry

namespace {

using wire::Json;

// The numbers of opentelemetry/proto/trace/v1/trace.proto.
constexpr std::uint64_t kSpanKindInternal = 1;
constexpr std::uint64_t kSpanKindServer = 2;
constexpr std::uint64_t kStatusCodeError = 2;

Json attribute(const char* key, std::string_view text) {
    return Json::Object{{"key", key}, {"value", Json::Object{{"stringValue", text}}}};
}

// OTLP's JSON encodes 64-bit numbers as strings.
Json attribute(const char* key, std::uint64_t number) {
    return Json::Object{{"key", key},
                        {"value", Json::Object{{"intValue", std::to_string(number)}}}};
}

Json list_of_one(Json::Object item) {
    Json::Array list;
    list.emplace_back(std::move(item));
    return list;
}

}  // namespace

void add_spans(const KeptRequest& request, const admin::Waterfall& waterfall, Json::Array& spans) {
    const std::string trace = hex_of(request.parent ? request.parent->trace : request.id);
    // Halved, so that no id wraps to 0, which means none.
    std::uint64_t last_id = request.id[1] / 2;
    const auto span = [&](std::uint64_t parent, std::uint64_t start_us, std::uint64_t took_us) {
        const std::uint64_t from_us = request.began.micros() + start_us;
        return Json::Object{{"traceId", trace},
                            {"spanId", fmt::format("{:016x}", ++last_id)},
                            {"parentSpanId", parent == 0 ? "" : fmt::format("{:016x}", parent)},
                            {"startTimeUnixNano", std::to_string(1000 * from_us)},
                            {"endTimeUnixNano", std::to_string(1000 * (from_us + took_us))}};
    };
    Json::Object root = span(request.parent ? request.parent->span : 0, 0, waterfall.total_us);
    root.emplace_back("name", waterfall.command + " " + waterfall.keyspace);
    root.emplace_back("kind", kSpanKindServer);
    root.emplace_back("attributes", Json::Array{attribute("db.system.name", "distkv"),
                                                attribute("db.operation.name", waterfall.command),
                                                attribute("db.namespace", waterfall.keyspace),
                                                attribute("distkv.request", waterfall.id),
                                                attribute("distkv.light_us", waterfall.light_us)});
    if (waterfall.error) {
        root.emplace_back("status",
                          Json::Object{{"code", kStatusCodeError}, {"message", *waterfall.error}});
    }
    spans.emplace_back(std::move(root));
    std::vector<std::uint64_t> parents = {last_id};  // By depth.
    for (const admin::WaterfallStep& step : waterfall.steps) {
        parents.resize(step.depth + 1);
        Json::Object one = span(parents.back(), step.start_us, step.took_us);
        parents.push_back(last_id);
        one.emplace_back("name", step.layer);
        one.emplace_back("kind", kSpanKindInternal);
        one.emplace_back("attributes",
                         Json::Array{attribute("distkv.decision", step.decision),
                                     attribute("distkv.reason", step.reason),
                                     attribute("distkv.node", step.node.value),
                                     attribute("distkv.region", step.region),
                                     attribute("distkv.stamp", step.stamp.value_or("")),
                                     attribute("distkv.light_us", step.light_us)});
        spans.emplace_back(std::move(one));
    }
}

std::string otlp_body(Json::Array spans, NodeId node, const std::string& region) {
    const Json::Array resource{
        attribute("service.name", "distkv"), attribute("service.version", base::kVersion),
        attribute("service.instance.id", to_string(node)), attribute("cloud.region", region)};
    Json scopes =
        list_of_one({{"scope", Json::Object{{"name", "distkv"}}}, {"spans", std::move(spans)}});
    Json resources = list_of_one(
        {{"resource", Json::Object{{"attributes", resource}}}, {"scopeSpans", std::move(scopes)}});
    return Json(Json::Object{{"resourceSpans", std::move(resources)}}).line();
}

}  // namespace distkv::node
