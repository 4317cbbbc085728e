// Reasons why a node should lead nothing for now. While it has one, its groups move to leaders that
// have none; they come back afterwards. Each probe carries the node's excuses.
#pragma once

#include <cstdint>

namespace distkv::control {

// Each is one bit on the wire, so a number must never be reused.
enum class Excuse : std::uint8_t {
    kLeaves = 0,     // It is about to stop.
    kNoRoom = 1,     // Its disk is nearly full.
    kDiskHangs = 2,  // Its disk finishes no write. It still sends probes, but hears nothing.
    kDiskFull = 3,   // Beside kNoRoom: it refuses even the directory's entries.
};

class Excuses {
public:
    Excuses() = default;
    explicit Excuses(std::uint64_t bits) : bits_(bits) {}

    // Also counts excuses that this version does not know.
    [[nodiscard]] bool any() const { return bits_ != 0; }
    [[nodiscard]] bool has(Excuse why) const { return (bits_ & bit(why)) != 0; }
    void set(Excuse why, bool holds) { bits_ = holds ? bits_ | bit(why) : bits_ & ~bit(why); }

    [[nodiscard]] std::uint64_t bits() const { return bits_; }
    bool operator==(const Excuses&) const = default;

private:
    static constexpr std::uint64_t bit(Excuse why) {
        return std::uint64_t{1} << static_cast<unsigned>(why);
    }
    std::uint64_t bits_ = 0;
};

}  // namespace distkv::control
