#include "model/explanation.h"

namespace distkv::model {

Span Span::of(MonoTime from, MonoTime until) {
    return {static_cast<std::uint64_t>(time::to_micros(from.time_since_epoch())),
            static_cast<std::uint64_t>(time::to_micros(until.time_since_epoch()))};
}

void Explanation::add(Step step) {
    if (steps.size() < kStepsMax) {
        steps.push_back(std::move(step));
    }
}

void Explanation::add(const Explanation& others) {
    for (const Step& step : others.steps) {
        add(step);
    }
}

void Explanation::enclose(std::size_t first, Step parent) {
    CHECK(first <= steps.size());
    for (Step& child : std::span(steps).subspan(first)) {
        ++child.depth;
    }
    steps.insert(steps.begin() + static_cast<std::ptrdiff_t>(first), std::move(parent));
    steps.resize(std::min(steps.size(), kStepsMax));
}

void Explanation::add_remote(Explanation others, Span call) {
    if (others.steps.empty()) {
        return;
    }
    const Span there = others.steps.front().span;
    const std::uint64_t from_us = call.from_us + (Span{there.micros(), call.micros()}.micros() / 2);
    const auto here = [&](std::uint64_t us) { return from_us + Span{there.from_us, us}.micros(); };
    for (Step& step : others.steps) {
        step.span = {here(step.span.from_us), here(step.span.until_us)};
        add(std::move(step));
    }
}

void Explanation::add_part(Explanation part) {
    if (part.steps.empty()) {
        return;
    }
    Step& first = part.steps.front();
    auto other = steps.begin();  // The first attempt of a part. All but its last have failed.
    bool has_ended = false;
    for (auto step = steps.begin(); step != steps.end(); ++step) {
        if (step->depth > 0) {
            continue;
        }
        other = std::exchange(has_ended, !step->error) ? step : other;
        if (step->span.until_us > first.span.from_us) {
            first.count = other->count + 1;
            steps.erase(other, steps.end());
            break;
        }
    }
    for (Step& step : part.steps) {
        add(std::move(step));
    }
}

void fields(auto& f, base::Like<Step> auto& step) {
    constexpr std::size_t kErrorBytesMax = 1024;
    f.choice(step.kind, StepKind::kAborted, "kind of step");
    f(step.node, step.group, step.span.from_us, step.span.until_us, step.depth, step.at);
    f.maybe(step.error, "error", [](auto& f, auto& error) {
        f.choice(error.code, Errc::kSessionLost, "code");
        f.clipped(error.detail, kErrorBytesMax, "detail");
    });
    f(step.count, step.regions, step.asked);
    f.choice(step.choice, Choice::kActive, "choice");
    f.maybe(step.age_us, "age");
}

void fields(auto& f, base::Like<Explanation> auto& explanation) {
    auto& subject = explanation.subject;
    f.version(3);
    f.clipped(subject.command, Subject::kCommandBytesMax, "command");
    f(subject.writes, subject.keyspace);
    f.choice(subject.level, kLastLevel, "level");
    f.choice(subject.write_level, WriteLevel::kStrong, "write level");
    f.list(explanation.steps, Explanation::kStepsMax, "step");
}

Bytes encode(const Explanation& explanation) {
    return base::to_bytes(explanation);
}

Result<Explanation> decode_explanation(ByteView bytes) {
    return base::from_bytes<Explanation>(bytes);
}

}  // namespace distkv::model
