// A sign of life for whatever takes over two seconds: on a terminal a bar that draws over itself,
// elsewhere a line now and then. Always on the error stream, so that results stay clean.
#pragma once

#include "cli/output.h"
#include "time/instant.h"

namespace distkv::cli {

class Progress {
public:
    Progress(const Output& output, std::string what, std::uint64_t total)
        : output_(output), what_(std::move(what)), total_(total) {}
    // Clears the bar.
    ~Progress();
    Progress(const Progress&) = delete;
    Progress& operator=(const Progress&) = delete;

    // Call it often; it draws only now and then.
    void show(std::uint64_t done, Duration elapsed);
    // Instead of show(), for work that is better told in words than by a count.
    void say(std::string_view words, Duration elapsed);

private:
    bool is_due(Duration elapsed);
    void draw(const std::string& line);

    const Output& output_;
    std::string what_;
    std::uint64_t total_;
    Duration next_ = Duration(2'000'000'000);
    bool drawn_ = false;
};

// How long something took on this machine; for reports and progress, never for decisions.
class Stopwatch {
public:
    Stopwatch();
    [[nodiscard]] Duration elapsed() const;

private:
    Duration began_;
};

}  // namespace distkv::cli
