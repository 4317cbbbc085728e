#include "cli/text/progress.h"

#include "cli/text/format.h"

namespace distkv::cli {
namespace {

constexpr Duration kRedrawEvery = 200ms;
constexpr Duration kLineEvery = 30s;
constexpr std::uint64_t kBarWidth = 28;
constexpr std::size_t kLineWidth = 79;  // A line that wraps cannot be drawn over.

std::string minutes_seconds(Duration duration) {
    const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(duration).count();
    return fmt::format("{}m{:02}s", seconds / 60, seconds % 60);
}

}  // namespace

Progress::~Progress() {
    if (drawn_) {
        output_.err << "\r\x1b[K" << std::flush;
    }
}

bool Progress::is_due(Duration elapsed) {
    if (elapsed < next_) {
        return false;
    }
    next_ = elapsed + (output_.err_terminal ? kRedrawEvery : kLineEvery);
    return true;
}

void Progress::show(std::uint64_t done, Duration elapsed) {
    if (!is_due(elapsed)) {
        return;
    }
    std::string line =
        what_ + " " + grouped(done) + " of " + grouped(total_) + ", " + minutes_seconds(elapsed);
    if (done > 0 && done < total_) {
        const double left = static_cast<double>(elapsed.count()) *
                            static_cast<double>(total_ - done) / static_cast<double>(done);
        line += ", about " + minutes_seconds(Duration(static_cast<std::int64_t>(left))) + " left";
    }
    const std::uint64_t filled = total_ == 0 ? 0 : kBarWidth * done / total_;
    const std::string bar = std::string(filled, '#') + std::string(kBarWidth - filled, '.');
    draw(output_.err_terminal ? "[" + bar + "] " + line : line);
}

void Progress::say(std::string_view words, Duration elapsed) {
    if (is_due(elapsed)) {
        const std::string line = what_ + ", " + minutes_seconds(elapsed) + ": " + printable(words);
        draw(output_.err_terminal ? line.substr(0, kLineWidth) : line);
    }
}

void Progress::draw(const std::string& line) {
    if (!output_.err_terminal) {
        output_.err << line << std::endl;
        return;
    }
    output_.err << "\r\x1b[K" << line << std::flush;
    drawn_ = true;
}

namespace {

Duration since_boot() {
    return std::chrono::steady_clock::now().time_since_epoch();
}

}  // namespace

Stopwatch::Stopwatch() : began_(since_boot()) {}

Duration Stopwatch::elapsed() const {
    return since_boot() - began_;
}

}  // namespace distkv::cli
