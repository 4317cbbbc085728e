#include "model/explanation.h"

#include <utility>

#include "base/fields.h"
#include "base/format.h"
#include "time/duration_text.h"

namespace distkv::model {

void Explanation::add(const Explanation& others) {
    for (const Step& step : others.steps_) {
        add(step);
    }
}

std::uint64_t micros_since(time::MonoTime began, time::MonoTime now) {
    return static_cast<std::uint64_t>(
        std::chrono::duration_cast<std::chrono::microseconds>(now - began).count());
}

std::string to_string(const Step& step) {
    const std::string took = time::to_text(std::chrono::microseconds(step.took_us));
    const auto by_replica = [&](std::string_view what) {
        return fmt::format("partition: node {}, group {}: {} ({})", step.node, step.group, what,
                           took);
    };
    const auto by_driver = [&](std::string_view what) {
        return fmt::format("transaction: node {}, group {}: {} ({})", step.node, step.group, what,
                           took);
    };
    const std::string partitions =
        fmt::format("{} partition{}", step.count, step.count == 1 ? "" : "s");
    switch (step.kind) {
        case StepKind::kAsked:
            return fmt::format("coordinator: node {} asked node {} for group {}{}{} ({})",
                               step.node, step.asked, step.group, step.error.empty() ? "" : ": ",
                               step.error, took);
        case StepKind::kConfirmedLeader:
            return by_replica("confirmed that it is still the leader");
        case StepKind::kAskedMajority:
            return by_replica("caught up with a majority of its group");
        case StepKind::kCaughtUp:
            return by_replica("caught up with the client's session");
        case StepKind::kFoundInMemory:
            return fmt::format("memory: node {} found the keys in memory ({})", step.node, took);
        case StepKind::kFoundInStore:
            return fmt::format("store: node {} read the keys from the store ({})", step.node, took);
        case StepKind::kRead:
            return by_replica("read the applied state");
        case StepKind::kCommitted:
            return by_replica(fmt::format(
                "committed entry {} of term {}; a majority has it on disk", step.index, step.term));
        case StepKind::kReplicated:
            return by_replica("waited for another region to acknowledge the write");
        case StepKind::kLoadedKeys:
            return by_replica("loaded keys from disk");
        case StepKind::kAwaitedWrite:
            return by_replica("waited for an earlier write");
        case StepKind::kAwaitedCeiling:
            return by_replica("waited for the group to raise its timestamp ceiling");
        case StepKind::kAwaitedClock:
            return by_replica("waited for the node to raise its clock ceiling");
        case StepKind::kAwaitedStandby:
            return by_replica("waited for the standby to acknowledge the value");
        case StepKind::kCommitWait:
            return by_replica("waited until true time had passed the stamp");
        case StepKind::kYielded:
            return by_replica("yielded to other requests");
        case StepKind::kAwaitedLock:
            return by_replica("waited for the lock of a transaction");
        case StepKind::kQueued:
            return by_driver(fmt::format("began an attempt, in a convoy of {}", step.count));
        case StepKind::kFetched:
            return by_driver(fmt::format("locked and fetched keys of {}", partitions));
        case StepKind::kPrepared:
            return by_driver(fmt::format("prepared {}", partitions));
        case StepKind::kDecided:
            return by_driver("committed the decision");
        case StepKind::kAborted:
            return by_driver("aborted the attempt: " + step.error);
    }
    std::unreachable();
}

void fields(auto& f, base::Like<std::vector<Step>> auto& steps) {
    constexpr std::size_t kErrorBytesMax = 1024;
    f.version(1);
    f.list(steps, Explanation::kStepsMax, "step", [](auto& f, auto& step) {
        f.choice(step.kind, StepKind::kAborted, "kind of step");
        f(step.node, step.group, step.asked);
        f.clipped(step.error, kErrorBytesMax, "error");
        f(step.index, step.term, step.took_us, step.at);
        if (step.kind >= StepKind::kQueued) {
            f(step.count);
        }
    });
}

base::Bytes encode(const Explanation& explanation) {
    return base::to_bytes(explanation.steps());
}

base::Result<Explanation> decode_explanation(base::ByteView bytes) {
    auto steps = TRY(base::from_bytes<std::vector<Step>>(bytes));
    Explanation explanation;
    for (Step& step : steps) {
        explanation.add(std::move(step));
    }
    return explanation;
}

}  // namespace distkv::model
