// After the run, an operator backs up each keyspace with its children, by the code of `distkv
// backup`, and restores it under another name. The copy must answer each read as the original does.
//
// The original is the only model, so no failover excuses a difference. Its keys may still expire,
// so it is read before and after, and the answers that have not changed are compared.
//
// An active keyspace with a journal is also saved amid the faults, through any server. Its last
// backup goes on from those, so its restore replays merges and backlogs.
//
// Status is judged too. If a node says that the cluster is healthy, its client can write to the
// keyspace. If it can, the backup and the restore succeed, even while a region is dead. Only stamps
// that are ahead of the time may keep a backup from succeeding, and status must then warn.
#include <numeric>

#include "admin/status/cluster_status.h"
#include "backup/restore.h"
#include "backup/run.h"
#include "workloads/support/merged_keyspace.h"
#include "workloads/support/operating.h"

namespace distkv::workloads {

using wire::RespValue;

namespace {

constexpr Duration kOperatorPatience = 40s;   // Longer than a node tries a request.
constexpr Duration kExpiriesDifferBy = 2s;    // Between two leaders whose clocks are right.
constexpr std::ptrdiff_t kReadsAtOnce = 100;  // Each may take a round trip to the home.

// What a client can see of a key K of each type.
constexpr std::pair<std::string_view, std::string_view> kReadsByType[] = {
    {"string", "GET K"},
    {"string", "SIBLINGS GET K"},
    {"hash", "HGETALL K"},
    {"set", "SMEMBERS K"},
    {"zset", "ZRANGE K 0 -1 WITHSCORES"},
    {"list", "LRANGE K 0 -1"},
    {"stream", "XRANGE K - +"},
    {"stream", "XINFO GROUPS K"},
    {"remove-wins-set", "RWSET MEMBERS K"},
    {"flag", "FLAG GET K"}};

class MemoryStore final : public backup::ObjectStore {
public:
    Result<void> put(const std::string& path, Bytes bytes) override {
        files_[path] = std::move(bytes);
        return {};
    }
    Result<Bytes> get(const std::string& path) override {
        if (!files_.contains(path)) {
            return fail(Errc::kNotFound, "there is no file " + path);
        }
        return files_.at(path);
    }
    Result<void> remove(const std::string& path) override {
        files_.erase(path);
        return {};
    }
    Result<Words> list(const std::string& folder) override {
        std::set<std::string> names;
        for (const auto& [path, bytes] : files_) {
            if (path.starts_with(folder)) {
                const std::size_t last = std::min(path.find('/', folder.size()), path.size());
                names.insert(path.substr(folder.size(), last + 1 - folder.size()));
            }
        }
        return Words(names.begin(), names.end());
    }

private:
    std::map<std::string, Bytes> files_;
};

// Leaves out what a restore need not keep: the order of unordered elements, and causal contexts.
std::string kept_part_of(const Words& read, const RespValue& reply) {
    const std::string& verb = read.front();
    if (verb != "HGETALL" && verb != "SMEMBERS" && verb != "RWSET" && verb != "SIBLINGS") {
        return to_string(reply);
    }
    const std::vector<RespValue>& items =
        verb == "SIBLINGS" ? reply.items.at(1).items : reply.items;
    std::multiset<std::string> sorted;
    for (std::size_t i = 0; i < items.size(); i += verb == "HGETALL" ? 2 : 1) {
        sorted.insert(to_string(items[i]) + (verb == "HGETALL" ? to_string(items.at(i + 1)) : ""));
    }
    return std::accumulate(sorted.begin(), sorted.end(), std::string());
}

// Returns the reads that an answer leads to, from a page of keys down to the lifetime of a field.
std::vector<Words> reads_after(const Words& read, const RespValue& reply) {
    std::vector<Words> reads;
    if (read[0] == "SCAN") {
        for (const RespValue& key : reply.items.at(1).items) {
            reads.push_back({"TYPE", key.text});
            reads.push_back({"PEXPIRETIME", key.text});
        }
        if (reply.items[0].text != "0") {
            reads.push_back({"SCAN", reply.items[0].text, "COUNT", "300"});
        }
    }
    for (const auto& [type, words] : kReadsByType) {
        if (read[0] == "TYPE" && reply.text == type) {
            std::ranges::replace(reads.emplace_back(split(words)), "K", read[1]);
        }
    }
    if (read[0] == "HGETALL" && !reply.items.empty()) {
        Words& lifetimes = reads.emplace_back(
            Words{"HPEXPIRETIME", read[1], "FIELDS", std::to_string(reply.items.size() / 2)});
        for (std::size_t i = 0; i < reply.items.size(); i += 2) {
            lifetimes.push_back(reply.items[i].text);
        }
        std::sort(lifetimes.begin() + 4, lifetimes.end());
    }
    return reads;
}

class Backups final : public Workload {
public:
    using Workload::Workload;

    void configure(NodeId node, node::AssemblyOptions& options) override {
        options.http.endpoint = http_endpoint_of(node);
    }

    void start_on_client(world::Scope& tasks, World& world) override {
        if (has_merged_journal(run_) && world.node().value == bed_.layout.servers + 1) {
            tasks.spawn("backup", save_at_times(world));
        }
    }

    void start_afterwards(world::Scope& tasks, World& world) override {
        const directory::State& state = *bed_.newest_directory();
        for (const auto& [id, keyspace] : state.contents().keyspaces) {
            if (keyspace.state != directory::KeyspaceState::kLive || !keyspace.view.empty() ||
                !keyspace.prefix.empty() || keyspace.name.starts_with('_') ||
                keyspace.access != model::Access::kReadWrite) {
                continue;
            }
            std::vector<NodeId> nodes = serving_nodes(bed_);
            std::erase_if(
                nodes, [&](NodeId node) { return !keyspace.pin.allows(state.find(node)->region); });
            if (!nodes.empty()) {
                tasks.spawn("backup",
                            judge(world, nodes[world.rng().below(nodes.size())], keyspace.name));
            }
        }
    }

private:
    using Answers = std::map<Words, std::string>;

    static admin::Calls calls_to(World& world, NodeId node) {
        return {world, [&world, node](admin::HttpQuestion question) {
                    question.endpoint = http_endpoint_of(node);
                    return admin::http_call(
                        world, std::move(question),
                        time::Budget::starting(world.mono_now(), kOperatorPatience));
                }};
    }

    // A crash of the client kills a run, and the files stay.
    Task<void> save_at_times(World& world) {
        const backup::Reporter reporter;
        const backup::RunOptions what{.keyspace = kMergedKeyspace};
        for (; bed_.now() < merges_end_at(run_); co_await pause(world, 15s)) {
            const directory::State* const state = bed_.newest_directory();
            const auto id = state == nullptr ? std::nullopt : state->keyspace_named(what.keyspace);
            if (id && state->find(*id)->journal_ms > 0) {
                admin::Calls calls = calls_to(world, any_server(bed_, world.rng()));
                const auto saved = co_await backup::run(calls, merged_archive_, what, reporter);
                bed_.counter("backups amid faults") += saved ? 1 : 0;
            }
        }
    }

    Task<void> judge(World& world, NodeId node, std::string keyspace) {
        const node::Running& running = *bed_.up.at(node);
        const admin::Verdict verdict =
            admin::verdict_on(admin::gather_status(running.directory.state(), running.probes));
        RespClient client(world);
        const Result<Answers> before = co_await write_and_read(client, node, keyspace);
        Result<void> done;
        if (before) {
            done = co_await copy_and_compare(world, client, node, keyspace, *before);
        } else {
            done = std::unexpected(before.error());
        }
        ++bed_.counter(done ? "backups compared" : "backups that failed as status had warned");
        if (!done && run_.story) {
            run_.story(fmt::format("no backup of {}: {}; status: {}", keyspace, done.error().detail,
                                   verdict.text));
        }
        if (!done && (verdict.healthy || (before && !verdict.text.contains("timestamps ahead")))) {
            bed_.violate(fmt::format(
                "keyspace {} cannot be {} through node {}: {}; status says: {}", keyspace,
                before ? "saved and restored" : "used", node, done.error().detail, verdict.text));
        }
    }

    Task<Result<Answers>> write_and_read(RespClient& client, NodeId node, std::string keyspace) {
        CO_TRY(co_await client.connect(bed_.layout.endpoints[node.value - 1], kOperatorPatience));
        CO_TRY(co_await client.ask(split("SELECT " + keyspace), kOperatorPatience));
        for (const char letter :
             std::string_view("abcdefgh")) {  // Each quarter of the slots has two.
            CO_TRY(co_await client.ask(split(fmt::format("SET {} 1 EX 9000", letter)),
                                       kOperatorPatience));
        }
        co_return co_await read_everything(client, keyspace);
    }

    // The backup goes on in the region of its base, which may lack what the client has just written
    // in another (seed 3409). A read of the client's session waits until a region has that.
    Task<Result<void>> await_merges(World& world, RespClient& client) {
        const RespValue token = CO_TRY(co_await client.ask(split("SESSION"), kOperatorPatience));
        const std::vector<Words> reads{
            {"SELECT", kMergedKeyspace}, {"SESSION", token.text}, {"DBSIZE"}};
        for (const NodeId node : serving_nodes(bed_)) {
            RespClient other(world);
            if (co_await other.connect(bed_.layout.endpoints[node.value - 1], kOperatorPatience)) {
                static_cast<void>(co_await other.ask_all(reads, kOperatorPatience));
            }
        }
        co_return Result<void>();
    }

    Task<Result<void>> copy_and_compare(World& world, RespClient& client, NodeId node,
                                        std::string keyspace, Answers before) {
        admin::Calls calls = calls_to(world, node);
        const backup::Archive empty{.place = std::make_unique<MemoryStore>(),
                                    .region = bed_.layout.regions.at(node)};
        const backup::Archive& archive = keyspace == kMergedKeyspace ? merged_archive_ : empty;
        const backup::Reporter reporter;
        const std::string copy = keyspace + "-again";
        const backup::RunOptions what{.keyspace = keyspace};
        if (keyspace == kMergedKeyspace) {
            CO_TRY(co_await await_merges(world, client));
        }
        const backup::Outcome saved = CO_TRY(co_await backup::run(calls, archive, what, reporter));
        // The clients of event streams archive events without a file that a backup could have.
        if (!saved.lacks.empty() && !saved.lacks.contains("lacks the archived events")) {
            co_return fail(Errc::kInvalid, saved.lacks);
        }
        const backup::RestoreOptions where{.keyspace = keyspace, .as = copy};
        CO_TRY(co_await backup::restore(calls, archive, where, reporter));
        bed_.counter("incremental backups restored") += saved.saved.at(0).is_full ? 0 : 1;
        Answers restored = CO_TRY(co_await read_everything(client, copy));
        co_await world.sleep_for(kExpiriesDifferBy);
        Answers after = CO_TRY(co_await read_everything(client, keyspace));
        // While a change to primary waits for a dead region, only the original has these commands.
        const directory::State& state = *bed_.newest_directory();
        if (state.find(*state.keyspace_named(keyspace))->changing > 0) {
            std::erase_if(before, [](const auto& at) {
                return at.first[0] == "BCOUNTER" || at.first[0] == "SIBLINGS";
            });
        }
        for (const auto& [read, answer] : restored) {
            if (read[0] == "TYPE") {
                before.try_emplace(read);  // The copy may have a key too many.
            }
        }
        for (const auto& [read, answer] : before) {
            if (after[read] == answer && restored[read] != answer) {
                bed_.violate(
                    fmt::format("a restore of {} answers {} {} .. {} with '{:.200}', not '{:.200}'",
                                keyspace, read[0], read[1], read.back(), restored[read], answer));
                break;
            }
            bed_.counter("answers of restores compared") += after[read] == answer ? 1 : 0;
        }
        co_return Result<void>();
    }

    // No scan lists an escrow counter, so the one of clients/escrow.cc is read by its name.
    static Task<Result<Answers>> read_everything(RespClient& client, std::string keyspace) {
        CO_TRY(co_await client.ask(split("SELECT " + keyspace), kOperatorPatience));
        Answers answers;
        std::vector<Words> next{split("SCAN 0 COUNT 300"), split("BCOUNTER GET stock")};
        while (!next.empty()) {
            const auto first = next.end() - std::min(std::ssize(next), kReadsAtOnce);
            const std::vector<Words> reads(first, next.end());
            next.erase(first, next.end());
            const Replies replies = co_await client.ask_all(reads, kOperatorPatience);
            for (std::size_t i = 0; i < reads.size(); ++i) {
                const bool is_scan = reads[i][0] == "SCAN";
                if (!replies[i] && !is_scan && outcome_of(replies[i]) == Outcome::kAnswered) {
                    answers[reads[i]] = split(replies[i].error().detail).at(0);
                    continue;
                }
                if (!replies[i]) {
                    co_return fail(Errc::kRetry, "{} {} in {}: {}", reads[i][0], reads[i][1],
                                   keyspace, replies[i].error().detail);
                }
                const RespValue& reply = *replies[i];
                std::ranges::move(reads_after(reads[i], reply), std::back_inserter(next));
                if (!is_scan) {
                    answers[reads[i]] = kept_part_of(reads[i], reply);
                }
            }
        }
        co_return answers;
    }

    const backup::Archive merged_archive_{.place = std::make_unique<MemoryStore>()};
};

}  // namespace

std::unique_ptr<Workload> make_backups(Testbed& bed) {
    return std::make_unique<Backups>(bed);
}

}  // namespace distkv::workloads
