// Clients in all regions of the active keyspace change the ranks of a few hashes, delete them, and
// give their names to other types. One client creates an index of the ranks under that load. At the
// end the index must equal its source.
#include "admin/api/views.h"
#include "workloads/support/merged_keyspace.h"
#include "workloads/support/operating.h"
#include "workloads/support/replayed.h"

namespace distkv::workloads {

namespace {

constexpr std::uint64_t kRatedKeys = 24;
constexpr std::string_view kRatings[] = {
    "HSET K rank N", "HSET K rank N", "HINCRBY K rank N", "HINCRBY K rank N", "HSET K other N",
    "HDEL K rank",   "DEL K",         "SET K N"};

class MergedIndex final : public MergingApplication {
public:
    using MergingApplication::MergingApplication;

    void start_on_client(world::Scope& tasks, World& world) override {
        tasks.spawn("rater", rate(world));
        tasks.spawn("indexer", create_and_compare(world));
    }

private:
    static std::string rated(std::uint64_t number) { return fmt::format("rated:{}", number); }

    Task<void> rate(World& world) {
        base::Rng& rng = world.rng();
        for (RespClient client(world); !has_ended(); co_await pause(world, 600ms)) {
            std::vector<Words> write{split(kRatings[rng.below(std::size(kRatings))])};
            write[0][1] = rated(rng.below(kRatedKeys));
            std::ranges::replace(write[0], "N", std::to_string(rng.below(100)));
            if (co_await enter(client, rng.next())) {
                static_cast<void>(co_await ask(client, write));
            }
        }
    }

    Task<void> create_and_compare(World& world) {
        const admin::ViewDefinition index{"ratings", kMergedKeyspace, "rated:*", {},
                                          {},        "rank",          false,     1};
        for (co_await pause(world, 40s); !is_created_; co_await pause(world, 2s)) {
            const auto said =
                co_await call_node(world, any_server(bed_, world.rng()), admin::kCreateView, index);
            is_created_ = is_created_ || said || said.error().detail.contains("already exists");
        }
        for (co_await until_settled(world); !is_compared_; co_await pause(world, 500ms)) {
            co_await compare(world);
        }
    }

    Task<void> compare(World& world) {
        std::vector<Words> reads{split("INDEX ratings - + COUNT 1000")};
        for (std::uint64_t i = 0; i < kRatedKeys; ++i) {
            reads.push_back({"HGET", rated(i), "rank"});
        }
        const std::vector<NodeId> nodes = serving_nodes(bed_);
        RespClient client(world);
        if (!co_await enter(client, nodes.at(world.rng().below(nodes.size())).value - 1)) {
            co_return;
        }
        const Replies found = co_await ask(client, reads);
        std::multimap<std::string, std::string> source;
        for (std::size_t i = 0; i < found.size(); ++i) {
            if (!found[i] && !found[i].error().detail.starts_with("WRONGTYPE")) {
                trouble_ = found[i].error().detail;
                co_return;
            }
            if (i > 0 && found[i] && !found[i]->text.empty()) {
                source.emplace(reads[i][1], found[i]->text);
            }
        }
        decltype(source) indexed;
        for (const wire::RespValue& each : member_of(*found[0], "keys").items) {
            indexed.emplace(member_of(each, "key").text, member_of(each, "term").text);
        }
        if (indexed != source) {
            violate(fmt::format("an index differs from its active source: it has {} keys of {}",
                                indexed.size(), source.size()));
        }
        count("keys of an active index compared", source.size());
        is_compared_ = true;
    }

    // A cluster that forms only after half of the run never gets the source (merges.cc).
    void check_at_end(bool all_healed) override {
        const directory::State* const state = bed_.newest_directory();
        const bool lacks_source = state != nullptr && !state->keyspace_named(kMergedKeyspace);
        if (all_healed && !is_compared_ && !lacks_source) {
            violate("the index of an active keyspace does not answer: " + trouble_);
        }
    }

    bool is_created_ = false;
    bool is_compared_ = false;
    std::string trouble_ = "it was not created";
};

}  // namespace

std::unique_ptr<Workload> make_merged_index(Testbed& bed) {
    return std::make_unique<MergedIndex>(bed);
}

}  // namespace distkv::workloads
