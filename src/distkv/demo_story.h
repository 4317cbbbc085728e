// Watches a simulated planet from outside, and prints a line whenever something happens to a city.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "distkv/output.h"
#include "sim/planet.h"

namespace distkv::distkv {

class DemoStory {
public:
    DemoStory(sim::Planet& planet, const Output& output);

    // Call it after every event. It prints only when something has changed.
    void look();

private:
    struct Seen {
        bool up = false;
        bool paused = false;
        bool frozen = false;
        std::uint64_t starts = 0;
        time::Duration error{};
    };
    [[nodiscard]] Seen see(const sim::Node& node) const;
    void tell(const sim::Node& node, const std::string& what, Tone tone);
    void compare(const sim::Node& node, const Seen& before, const Seen& now);

    sim::Planet& planet_;
    const Output& output_;
    std::vector<Seen> seen_;
    std::size_t lines_ = 0;
    bool healed_ = false;
};

}  // namespace distkv::distkv
