#include "model/explanation.h"

#include <utility>

#include "base/fields.h"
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

std::string to_string(const Explanation::Step& step) {
    return step.layer + ": " + step.what + " (" +
           time::to_text(std::chrono::microseconds(step.took_us)) + ")";
}

void fields(auto& f, base::Like<std::vector<Explanation::Step>> auto& steps) {
    constexpr std::size_t kTextBytesMax = 1024;
    f.version(1);
    f.list(steps, Explanation::kStepsMax, "step", [](auto& f, auto& step) {
        f.clipped(step.layer, kTextBytesMax, "layer");
        f.clipped(step.what, kTextBytesMax, "what");
        f.field(step.took_us, "microseconds");
        f.field(step.at, "stamp");
    });
}

base::Bytes encode(const Explanation& explanation) {
    return base::to_bytes(explanation.steps());
}

base::Result<Explanation> decode_explanation(base::ByteView bytes) {
    auto steps = TRY(base::from_bytes<std::vector<Explanation::Step>>(bytes));
    Explanation explanation;
    for (Explanation::Step& step : steps) {
        explanation.add(std::move(step));
    }
    return explanation;
}

}  // namespace distkv::model
