// Fakes for fuzzing sessions: a client that replays given bytes, a cluster that gives arbitrary
// answers of the right kind, and an otherwise empty world.
#pragma once

#include "service/cluster.h"
#include "world/world.h"

namespace distkv::memory_cluster {

using model::OpReply;

// A world with nothing but a clock, which advances when all tasks wait.
class EmptyWorld : public World {
public:
    EmptyWorld()
        : World({.node = {1}, .seed = 1, .log = base::Log(base::LogLevel::kOff, [](auto) {})}) {}

    MonoTime mono_now() override { return now_; }
    WallTime wall_now() override { return WallTime(now_.time_since_epoch()); }
    world::Network& network() override { nothing(); }
    world::Streams& streams() override { nothing(); }
    world::Disk& disk() override { nothing(); }
    world::Reactors& reactors() override { nothing(); }
    void start_blocking(BlockingWork /*work*/) override { nothing(); }

    void run() {
        for (;;) {
            while (scheduler().run_one()) {
            }
            const auto due = scheduler().next_due();
            if (!due) {
                return;
            }
            now_ = std::max(now_, *due);
            scheduler().fire_timers(now_);
        }
    }

private:
    [[noreturn]] static void nothing() {
        base::check_failed("there is nothing else", "", __FILE__, __LINE__);
    }
    MonoTime now_{std::chrono::hours(1)};
};

class Recorded : public world::Stream {
public:
    Recorded(ByteView input, std::size_t piece, std::size_t write_bytes_max)
        : input_(input), piece_(piece), write_bytes_max_(write_bytes_max) {}

    Task<Result<Bytes>> read(std::size_t bytes_max) override {
        const ByteView piece = input_.substr(0, std::min(piece_, bytes_max));
        input_.remove_prefix(piece.size());
        co_return Bytes(piece);
    }
    Task<Result<void>> write(Bytes bytes) override {
        CHECK(bytes.size() <= write_bytes_max_);
        output += bytes;
        co_return Result<void>();
    }
    Task<Result<void>> finish() override { co_return Result<void>(); }
    [[nodiscard]] std::string peer() const override { return "peer:1"; }

    Bytes output;

private:
    ByteView input_;
    std::size_t piece_;
    std::size_t write_bytes_max_;
};

// Answers of the right kind, which depend on the key.
struct AnyAnswer {
    std::size_t size;

    OpReply operator()(const model::Look&) const {
        return {.answer = model::KeyInfo{.type = static_cast<std::uint8_t>(size % 13),
                                         .expires_ms = static_cast<std::int64_t>(size)}};
    }
    // A call writes its own reply, which the session passes on.
    OpReply operator()(const model::Call& /*call*/) const {
        return {.answer = model::MaybeBytes(":" + std::to_string(size) + "\r\n")};
    }
    template <class Action>
    OpReply operator()(const Action&) const {
        using A = Action;
        if constexpr (std::is_same_v<A, model::GetLength> || std::is_same_v<A, model::Append> ||
                      std::is_same_v<A, model::SetRange> || std::is_same_v<A, model::Increment> ||
                      std::is_same_v<A, model::Remove> || std::is_same_v<A, model::Expire> ||
                      std::is_same_v<A, model::GetTimeLeft>) {
            return {.answer = static_cast<std::int64_t>(size)};
        } else {
            return {.answer = size % 2 == 0 ? model::MaybeBytes(Bytes(size % 100, 'v'))
                                            : model::MaybeBytes(),
                    .did_nothing = size % 3 == 0};
        }
    }
};

class AnyCluster : public service::Cluster,
                   public service::Keys,
                   public service::Scans,
                   public service::Topology {
public:
    explicit AnyCluster(World& world) : world_(world) {}

    service::Keys& keys() override { return *this; }
    service::Scans& scans() override { return *this; }
    service::Topology& topology() override { return *this; }

    Task<Result<model::Reply>> run(model::Context /*context*/, std::vector<model::Op> ops,
                                   std::vector<model::Watched> watched) override {
        co_await world_.sleep_for(std::chrono::milliseconds(1));
        model::Reply reply{.watched_changed =
                               !watched.empty() && watched.front().key.size() % 2 == 1};
        for (const model::Op& op : ops) {
            reply.answers.push_back(answer(op));
        }
        if (ops.size() % 7 == 6) {
            co_return fail(Errc::kUnknown, "seven");
        }
        co_return reply;
    }
    Task<std::vector<Result<model::Done>>> run_each(model::Context /*context*/,
                                                    std::span<const model::Op> ops) override {
        std::vector<Result<model::Done>> results;
        for (const model::Op& op : ops) {
            if (refuses(op)) {
                results.emplace_back(fail(Errc::kUnknown, "seven"));
            } else {
                results.emplace_back(model::Done{answer(op), {}, {}});
            }
        }
        co_return results;
    }
    Task<Result<model::PastPage>> versions(model::Context /*context*/, Bytes key, Hlc until,
                                           std::uint64_t versions_max) override {
        model::PastPage page{.kept_from = until, .goes_on = key.size() % 2 == 0};
        page.versions.resize(std::min<std::size_t>(versions_max, key.size()));
        co_return page;
    }
    Task<Result<service::ScanPage>> scan(model::Context /*context*/,
                                         service::ScanFrom from) override {
        co_return service::ScanPage{.next = from.cursor < 3 ? from.cursor + 1 : 0,
                                    .keys = {{.key = "abc", .type = 1}, {.key = "b", .type = 99}},
                                    .at = {}};
    }
    Task<Result<Hlc>> walk_keys(model::Context /*context*/, TakeKey take) override {
        CO_TRY(take("abc"));
        co_return Hlc{};
    }
    Task<Result<model::KeyCount>> count_keys(model::Context /*context*/) override {
        co_return model::KeyCount{.keys = 7, .at = {}};
    }
    Task<Result<Hlc>> flush(model::Context /*context*/) override { co_return Hlc{}; }
    std::vector<model::SlotRange> partitions(KeyspaceId /*keyspace*/) override { return {}; }
    Task<Result<model::EventPage>> listen(model::EventQuery /*query*/) override {
        CHECK(false, "a cluster without partitions was listened to");
    }
    Result<service::Keyspace> find_keyspace(ByteView name) override {
        if (name.size() > 8) {
            return fail(Errc::kNotFound, "no such keyspace");
        }
        return service::Keyspace{.id = {1}, .name = Bytes(name)};
    }
    model::MemoryLimit limit_of(KeyspaceId /*keyspace*/) override { return {}; }
    Task<Result<void>> set_limit(KeyspaceId /*keyspace*/, service::LimitChange /*change*/,
                                 time::Budget /*budget*/) override {
        co_return Result<void>();
    }
    std::uint64_t copies_certain(KeyspaceId /*keyspace*/) override { return 1; }
    Result<std::vector<service::ServedSlots>> slot_map(KeyspaceId /*keyspace*/) override {
        return std::vector<service::ServedSlots>{
            {.slots = {.from = {0}, .until = {16384}},
             .members = {{.id = {1}, .host = "host", .port = 1}},
             .led = true}};
    }
    std::optional<service::Member> led_elsewhere(KeyspaceId /*keyspace*/,
                                                 SlotId /*slot*/) override {
        return std::nullopt;
    }
    service::NodeFacts facts() override { return {.id = {1}, .version = "any", .members = 1}; }
    const model::SharedSettings& settings() override { return settings_; }
    Task<Result<void>> change_settings(std::vector<model::SettingChange> changes,
                                       time::Budget /*budget*/) override {
        co_return settings_.change(changes);
    }
    Task<Result<model::ProposalId>> new_id() override { co_return model::ProposalId(); }
    base::ClusterId id() override { return {7}; }
    const model::Losses& losses() override {
        static const model::Losses none;
        return none;
    }
    Hlc now() override { return Hlc::at(world_.wall_now()); }
    std::string region_of(NodeId /*node*/) override { return "here"; }
    Result<service::Region> find_region(ByteView name) override {
        return name.size() % 2 == 0
                   ? Result<service::Region>(service::Region{.id = {1}, .name = "here"})
                   : fail(Errc::kInvalid, "no such region");
    }
    service::Region region_of_client(ByteView /*address*/) override { return {}; }

private:
    static bool refuses(const model::Op& op) { return op.key.size() % 7 == 6; }
    static OpReply answer(const model::Op& op) {
        OpReply reply = std::visit(AnyAnswer{op.key.size()}, op.action);
        const std::uint64_t version =
            op.key.size() % 13;  // 0 means a missing key, as in AnyAnswer.
        reply.version = {{version << 12U}, {{version}, version}};
        return reply;
    }
    World& world_;
    model::SharedSettings settings_;
};

}  // namespace distkv::memory_cluster
