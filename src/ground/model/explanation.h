// The steps of one request: each layer adds what it did, and when. A request carries an explanation
// only if it is explained or sampled. Steps are data; node/explain/waterfall.h puts them in words.
//
// The steps are a tree, parents first. Steps of one depth follow each other in time. Where parts of
// a request run side by side, only the part that ends last is kept: it decides how long all take.
#pragma once

#include "model/level.h"
#include "model/origin.h"
#include "time/hlc.h"
#include "time/instant.h"

namespace distkv::model {

enum class StepKind : std::uint8_t {
    kAsked,   // One attempt of the coordinator. It encloses the steps of the replica.
    kServed,  // The part of an attempt that ran on another node.
    kConfirmedLeader,
    kAskedMajority,
    kCaughtUp,
    kFoundInMemory,  // The buffer pool had all keys of a read.
    kFoundInStore,
    kChecked,  // These five are the steps of a write to one partition.
    kStamped,
    kAppended,
    kCommitted,
    kApplied,
    kReplicated,
    kLoadedKeys,
    kAwaitedWrite,
    kAwaitedCeiling,
    kAwaitedClock,
    kAwaitedStandby,
    kYielded,
    kAwaitedLock,
    kCommitWait,
    kQueued,  // These five are the steps of a transaction's driver.
    kFetched,
    kPrepared,
    kDecided,
    kAborted,
};

// Why an attempt went where it did.
enum class Choice : std::uint8_t {
    kHomeLeader,
    kHomeMajority,
    kNearest,
    kHomeAfterLag,  // The nearest branch could not meet the level.
    kDowngraded,    // It could not, or the home was silent, and the client takes any answer then.
    kActive,
};

// Microseconds of the monotonic clock.
struct Span {
    std::uint64_t from_us = 0;
    std::uint64_t until_us = 0;

    static Span of(MonoTime from, MonoTime until);
    [[nodiscard]] std::uint64_t micros() const {
        return until_us > from_us ? until_us - from_us : 0;
    }
    bool operator==(const Span&) const = default;
};

struct Step {
    StepKind kind = StepKind::kAsked;
    NodeId node = {};  // Where the step was taken.
    GroupId group = {};
    Span span = {};  // Empty for a step that was not timed.
    std::uint8_t depth = 0;
    Hlc at = {};                      // When it took effect; 0: it has no stamp.
    std::optional<Error> error = {};  // Its detail may name a key.
    // For kAsked, the parts that ran beside it. For kCommitted, the index of the entry. For a step
    // of a driver, its requests or partitions.
    std::uint64_t count = 0;
    std::uint64_t regions = 0;  // Bit n: region n acknowledged the write during this step.

    // For kAsked.
    NodeId asked = {};
    Choice choice = Choice::kHomeLeader;
    std::optional<std::uint64_t> age_us = {};  // As in Reply.

    bool operator==(const Step&) const = default;
};

// What the client has asked for, without its keys and values.
struct Subject {
    static constexpr std::size_t kCommandBytesMax = 32;

    std::string command;  // "SET"; empty if the request has not reached the cluster.
    bool writes = false;
    KeyspaceId keyspace = {};
    Level level = Level::kStrong;
    WriteLevel write_level = WriteLevel::kKeyspace;

    bool operator==(const Subject&) const = default;
};

struct Explanation {
    static constexpr std::size_t kStepsMax = 128;

    // Steps beyond kStepsMax are dropped; their time then counts for their parent.
    void add(Step step);
    void add(const Explanation& others);

    // Makes `parent` the parent of the steps from position `first` on.
    void enclose(std::size_t first, Step parent);

    // Adds the steps of another node, whose first step encloses the rest. The clocks of two nodes
    // cannot be compared, so this assumes that both directions of the call took equally long.
    void add_remote(Explanation others, Span call);

    // Adds a part of the request that has just ended. It replaces the steps that ran beside it.
    void add_part(Explanation part);

    Subject subject;
    std::vector<Step> steps;

    bool operator==(const Explanation&) const = default;
};

Bytes encode(const Explanation& explanation);
Result<Explanation> decode_explanation(ByteView bytes);

}  // namespace distkv::model
