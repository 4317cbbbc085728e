// The only way of a question to a partition: a client's request, a scan, or a step of a
// transaction. A *retrying call* is one question with all its attempts. Private to the module.
//
//     submit() ─► check, name ─► route ─► send ─► take ─► record in the session ─► the caller
//                                  ▲        │       │
//                                  │        │       └─► failed: pause ─┐
//                                  └────────│──────────────────────────┘
//                                           └─► to this reactor, another reactor, or another node
//
// An attempt on this node has no task and no timer of its own. Otherwise a pipeline of sixteen
// writes would keep a hundred coroutine frames until the disk has synced. A read from memory even
// ends before submit() returns.
#pragma once

#include <list>
#include <memory_resource>

#include "coordinator/coordinator.h"
#include "coordinator/outstanding.h"

namespace distkv::coordinator {

inline constexpr std::string_view kNoAnswerInTime = "the deadline passed before an answer";

class RetryingCalls;

class RetryingCall {
public:
    RetryingCall(RetryingCalls& calls, std::shared_ptr<Trip> trip, SlotId slot, time::Budget budget,
                 std::size_t number);
    ~RetryingCall();
    RetryingCall(const RetryingCall&) = delete;
    RetryingCall& operator=(const RetryingCall&) = delete;

    // Its trip has come back from another reactor.
    void take_back();

private:
    friend class RetryingCalls;

    // From one attempt to the next.
    void begin();
    Task<void> await_stamp();
    void name(Hlc stamp);
    void set_out();
    void attempt(MonoTime now);
    Result<Route> route_home();
    [[nodiscard]] Result<Route> route_without_level(KeyspaceId keyspace) const;
    void follow_split();
    void name_previous_message();
    void check_home(MonoTime now);
    NodeId pick();
    void take(Result<Answered>&& answer);
    void record(const Answered& answer) const;
    void explain(model::Span span, const Result<Answered>& answer);
    Task<void> try_again(Duration took);
    bool avoids_copying();
    void give_up();
    void end(Result<Answered>&& answer);

    // One attempt.
    void hold(std::shared_ptr<Trip> trip);
    void send(NodeId node, MonoTime now);
    void send_by_channel(base::ReactorId to);
    void leave_channel();
    void time_out();
    void take_local(NodeId leader);
    Task<void> call(world::Address to, Duration timeout);
    Result<Answered> read_answer(const Result<Bytes>& bytes);

    RetryingCalls& calls_;
    Coordinator& owner_;
    Router& router_ = owner_.router_;
    Sessions& sessions_ = owner_.sessions_;
    World& world_;
    const SlotId slot_;
    const time::Budget budget_;
    const std::size_t number_;

    // The question. The two pointers lead into the trip.
    std::shared_ptr<Trip> trip_;
    model::Request* request_ = nullptr;  // Null for other questions.
    model::Context* context_ = nullptr;  // Null for a question without a level.
    model::Level level_ = {};            // As it was asked.
    bool writes_ = false;
    bool owns_id_ = false;    // It has made the request's id, so no other call has sent that.
    bool is_single_ = false;  // Its caller has chosen the node, and wants no second attempt.
    bool came_with_branch_ = false;
    bool needs_homes_ = false;  // One command reads a snapshot of several partitions.

    // What the context points to. It stays here while the trip is in a reactor channel.
    model::SessionToken* session_ = nullptr;
    model::Certificate* certificate_ = nullptr;
    model::Explanation* explanation_ = nullptr;
    // Other calls of the caller run meanwhile, so a request collects its steps apart from theirs.
    model::Explanation* whole_ = nullptr;
    model::Explanation steps_;
    std::size_t steps_explained_ = 0;  // Those of earlier attempts.

    // The latest attempt.
    GroupId home_;  // In an active keyspace the client's own branch counts as the home.
    Route where_;
    NodeId node_;
    std::uint64_t admitted_ = 0;  // See Sessions::admit().
    bool is_nearby_ = false;      // Else it goes to the home.
    bool is_at_follower_ = false;
    MonoTime sent_;
    MonoTime due_ = MonoTime::max();  // Set only while it waits on this node.

    // What the failed attempts have left.
    int failures_ = 0;
    Error last_{Errc::kRetry, {}};
    std::set<GroupId> copying_;
    std::optional<MonoTime> home_asked_at_;
    std::map<NodeId, Duration> used_;  // By each node, with the pauses before.
    MonoTime used_until_;
    Backoff backoff_{world_.rng()};

    // These are last, so they end before what they use.
    std::optional<LocalAttempt> local_;
    world::Scope task_{world_.scheduler()};
};

// The calls of one caller, such as the requests of a pipeline. They share a timer and a reading
// of the clocks, so submit them all before waiting. Destroying this cancels them.
class RetryingCalls {
public:
    // It is called once for each call, perhaps within submit(). It must not wait.
    using ReplyTo = std::function<void(std::size_t number, Result<Answered>&&)>;

    // The memory for `expected` calls is allocated at once.
    RetryingCalls(Coordinator& owner, std::size_t expected, ReplyTo reply_to)
        : owner_(owner), reply_to_(std::move(reply_to)), memory_(expected * kListedCallBytes) {}

    // Tries the trip's question at the slot's partition, until it is answered or the budget is
    // spent. `number` is for ReplyTo.
    void submit(std::shared_ptr<Trip> trip, SlotId slot, time::Budget budget,
                std::size_t number = 0);
    // Makes one attempt at that node. The caller has routed the question.
    void submit_to(NodeId node, GroupId group, std::shared_ptr<Trip> trip, time::Budget budget);

    // Returns when all calls have ended. This function holds the timer of their attempts on this
    // node, so the caller must await it, or those attempts never time out.
    Task<void> join();

private:
    friend class RetryingCall;
    static constexpr std::size_t kListedCallBytes = sizeof(RetryingCall) + (2 * sizeof(void*));

    Result<Hlc> stamp();
    Task<Result<void>> await_change();

    Coordinator& owner_;
    World& world_ = owner_.parts_.world;
    ReplyTo reply_to_;
    MonoTime began_ = world_.mono_now();
    bool has_read_clock_ = false;
    std::optional<Outstanding> first_;  // The first write's number keeps all later answers, too.
    std::size_t open_ = 0;              // The calls that have not ended.
    world::Signal changed_{world_.scheduler()};
    std::pmr::monotonic_buffer_resource memory_;
    std::pmr::list<RetryingCall> all_{&memory_};
};

}  // namespace distkv::coordinator
