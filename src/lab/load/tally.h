// Counts the results of a run's operations.
//
// An operation without an answer counts in the latencies, with the time until it was given up.
// Leaving it out would hide the stalls that matter most.
#pragma once

#include "load/latencies.h"
#include "load/recipe.h"
#include "time/instant.h"

namespace distkv::load {

class Tally {
public:
    struct Kind {
        std::uint64_t done = 0;
        Latencies latencies;  // Errors are left out, because they may be quick.
        Duration worst{};

        void waited(Duration latency);
    };

    void done(Action action, Duration latency);
    void found_nothing() { ++nothing_; }
    void error(ByteView said);
    void unknown(Action action, Duration waited);  // It was sent, and got no answer.
    void unsent(Action action, Duration waited);   // It was never sent.

    [[nodiscard]] const Kind& of(Action action) const {
        return kinds_[static_cast<std::size_t>(action)];
    }
    [[nodiscard]] std::uint64_t done() const;
    [[nodiscard]] std::uint64_t nothing() const { return nothing_; }  // Reads of missing keys.
    [[nodiscard]] std::uint64_t unknown() const { return unknown_; }
    [[nodiscard]] std::uint64_t unsent() const { return unsent_; }
    [[nodiscard]] std::uint64_t errors() const;

    // Errors by their first word: "LOADING", "ERR".
    using Words = std::map<std::string, std::uint64_t, std::less<>>;
    [[nodiscard]] const Words& errors_by_word() const { return errors_; }
    [[nodiscard]] const std::string& first_error() const { return first_error_; }

private:
    Kind& at(Action action) { return kinds_[static_cast<std::size_t>(action)]; }

    std::array<Kind, kActions> kinds_;
    Words errors_;
    std::string first_error_;
    std::uint64_t nothing_ = 0;
    std::uint64_t unknown_ = 0;
    std::uint64_t unsent_ = 0;
};

}  // namespace distkv::load
