// Each server follows the active keyspace of clients/merges.cc from a snapshot, and begins again
// whenever it hears LOST. Now and then it reads all rows of one of its replicas in that region.
//
//  - The changes up to the replica's last stamp, replayed, equal what those rows show.
//  - No mark lies within a backlog, where the region had only a part of some writes.
//  - After the healing, each feed goes on.
#include "commands/copies/pieces.h"
#include "commands/workspace.h"
#include "service/feed.h"
#include "workloads/support/merged_keyspace.h"
#include "workloads/support/operating.h"

namespace distkv::workloads {

using model::Change;

namespace {

// A key as a consumer has it. Siblings have no names, so they are numbered.
struct FedKey {
    std::uint8_t type = 0;
    model::MaybeBytes value = {};
    std::map<Bytes, std::pair<Bytes, std::uint64_t>> elements = {};
    std::optional<std::uint64_t> expires_ms = {};

    void apply(const Change& change) {
        if (change.is_whole) {
            *this = {};
        }
        type = change.type;
        value = change.value ? change.value : value;
        expires_ms = change.expires_ms;
        for (const Change::Element& one : change.elements) {
            const Bytes name = one.name.empty() ? std::to_string(elements.size()) : one.name;
            one.value ? void(elements[name] = {*one.value, one.expires_ms})
                      : void(elements.erase(name));
        }
        // The snapshot of a copy also has the one value that GET would make of the siblings.
        if (type == std::to_underlying(crdt::Type::kString) && !elements.empty()) {
            type = std::to_underlying(crdt::Type::kSiblings);
            value.reset();
        }
    }
    [[nodiscard]] std::string text() const {
        return fmt::format("type {}, value '{:.40}', {} elements, deadline {}", type,
                           value.value_or(""), elements.size(), expires_ms.value_or(0));
    }
    bool operator==(const FedKey&) const = default;
};
using FedKeys = std::map<Bytes, FedKey>;

Result<FedKeys> shown_by(const KeyStates& rows, const partition::GroupState& state) {
    FedKeys shown;
    for (const auto& [name, cells] : rows) {
        commands::WholeKeys source([&cells](ByteView) { return &cells; });
        commands::Workspace keys(source);
        keys.set_active({state.slots, state.origin, state.peers, state.merge});
        for (Bytes from; !model::is_hidden(name);) {
            auto piece = TRY(commands::piece_of(keys, *TRY(keys.open(name)), from, UINT64_MAX));
            shown[name].apply(piece.change.value_or(Change()));
            from = std::move(piece.next);
            if (from.empty()) {
                break;
            }
        }
    }
    return shown;
}

class MergedFeeds final : public MergingApplication {
public:
    explicit MergedFeeds(Testbed& bed) : MergingApplication(bed) {
        bed.on.replica.emplace_back([this](auto&, GroupId, const partition::Record& record) {
            const Hlc began = record.peering.backlog.began;
            if (record.peering.is_busy() && began != Hlc{}) {
                Hlc& last = backlogs_[{record.state.keyspace, record.state.origin.region}][began];
                last = std::max(last, record.seen.newest());
            }
        });
    }

    void start_on_server(world::Scope& tasks, node::Running& running) override {
        tasks.spawn("merged_feed", consume(running, consumers_[running.world.node()]));
    }

private:
    struct Sample {
        Hlc at;
        model::SlotRange slots;
        FedKeys keys;
    };
    struct Consumer {
        std::string cursor = "snapshot";
        model::RegionId region = {};
        std::vector<Change> changes = {};
        std::optional<Hlc> first_mark = {};
        std::optional<Sample> sample = {};
        Duration marked_at = {};
    };

    Task<void> consume(node::Running& running, Consumer& consumer) {
        for (;; co_await pause(running.world, 1500ms)) {
            const directory::State& state = running.directory.state();
            const auto id = state.keyspace_named(kMergedKeyspace);
            if (id && state.find(*id)->journal_ms > 0) {
                co_await read_on(running, *id, consumer);
                co_await take_sample(running, *id, consumer);
            } else if (id && running.directory.leads_in_term() != 0) {
                co_await submit(
                    running,
                    directory::set_policy(*id, *state.find(*id), &directory::Policy::journal_ms,
                                          directory::kForEver),
                    3s);
            }
        }
    }

    Task<void> read_on(node::Running& running, KeyspaceId id, Consumer& consumer) {
        last_errors_.try_emplace(running.world.node(), "it gets no mark");
        service::Feed feed(running.world, running.served,
                           {.context = {.keyspace = id}, .is_copy = true});
        if (!co_await feed.open(consumer.cursor) || !feed.cursor().has_journal) {
            co_return;
        }
        const std::size_t most = has_ended() ? 5000 : running.world.rng().between(1, 300);
        auto items = co_await feed.next(most, {});
        // A primary cursor may have slept through a whole active time, and then finds the fence.
        if (!items && (model::is_lost_in_failover(items.error()) ||
                       (changes_modes(run_) && items.error().detail.contains("journal lacks")))) {
            count("feeds of an active keyspace begun again");
            if (items.error().detail.contains("replaced its data")) {
                count("feeds of an active keyspace that have lost their trail");
            }
            consumer = {.marked_at = consumer.marked_at};
        }
        if (!items) {
            last_errors_[running.world.node()] = items.error().detail;
            co_return;
        }
        for (service::Feed::Item& item : *items) {
            judge_mark(item.after);
            consumer.changes.push_back(std::move(item.change));
        }
        judge_mark(feed.cursor());
        consumer.cursor = feed.cursor().text();
        consumer.region = feed.cursor().region;
        if (const auto mark = feed.cursor().mark()) {
            consumer.first_mark = consumer.first_mark.value_or(*mark);
            consumer.marked_at = bed_.now();
            if (consumer.sample && consumer.sample->at <= *mark) {
                compare(consumer, *std::exchange(consumer.sample, std::nullopt), running);
            }
        }
    }

    void judge_mark(const service::FeedCursor& cursor) {
        for (const auto& [began, last] : backlogs_[{cursor.keyspace, cursor.region}]) {
            if (began <= cursor.mark() && cursor.mark() <= last) {
                violate(fmt::format("a feed has a mark within a backlog: {}", *cursor.mark()));
            }
        }
    }

    Task<void> take_sample(node::Running& running, KeyspaceId id, Consumer& consumer) {
        if (consumer.sample || !consumer.first_mark) {
            co_return;
        }
        const directory::State& state = running.directory.state();
        const auto group =
            state.branch_of(id, {running.world.rng().below(model::kSlots)}, consumer.region);
        const partition::StoreMachine* const machine = group ? running.store.find(*group) : nullptr;
        if (machine == nullptr || !machine->is_exact() || !bed_.facts.corrupted_groups.empty()) {
            co_return;
        }
        const partition::Record record = machine->now();
        if (record.state.rules().merges && record.state.origin.region == consumer.region &&
            !record.peering.is_busy() && record.seen.newest() >= *consumer.first_mark) {
            if (const auto rows = co_await all_keys_of(running.store, record.state)) {
                consumer.sample = {record.seen.newest(), record.state.slots,
                                   shown_by(*rows, record.state).value()};
            }
        }
    }

    // A snapshot skips the keys that have expired, so only those count that are far from that.
    void compare(const Consumer& consumer, Sample sample, node::Running& running) {
        FedKeys fed;
        for (const Change& change : consumer.changes) {
            if (change.at <= sample.at && !model::is_hidden(change.key) &&
                sample.slots.from <= change.slot && change.slot < sample.slots.until) {
                fed[change.key].apply(change);
                sample.keys.try_emplace(change.key);
            }
        }
        const Hlc soon = std::max(sample.at, running.served.now()).ahead_by(2h);
        for (const auto& [name, shown] : sample.keys) {
            if (shown.expires_ms.value_or(UINT64_MAX) > soon.micros() / 1000 &&
                fed[name] != shown) {
                violate(
                    fmt::format("a replayed feed differs from its region in '{}' at {}: {}, not {}",
                                name, sample.at, fed[name].text(), shown.text()));
            }
        }
        count("keys of active feeds compared", sample.keys.size());
    }

    void check_at_end(bool all_healed) override {
        for (const auto& [node, error] : last_errors_) {
            if (all_healed && std::ranges::contains(serving_nodes(bed_), node) &&
                consumers_[node].marked_at < run_.length - 20s) {
                violate(fmt::format("the active feed of node {} stands still: {}", node, error));
            }
        }
    }

    std::map<NodeId, Consumer> consumers_;
    std::map<NodeId, std::string> last_errors_;
    // The last stamp of each backlog, by its first. Another active keyspace, like a restored copy,
    // has backlogs of its own, which do not concern this feed.
    std::map<std::pair<KeyspaceId, model::RegionId>, std::map<Hlc, Hlc>> backlogs_;
};

}  // namespace

std::unique_ptr<Workload> make_merged_feeds(Testbed& bed) {
    return std::make_unique<MergedFeeds>(bed);
}

}  // namespace distkv::workloads
