// Where a verb writes, and what that place can show. Verbs never touch std::cout, so that tests see
// every byte.
#pragma once

#include <iosfwd>

#include "wire/json.h"

namespace distkv::cli {

enum class Tone : std::uint8_t { kPlain, kBold, kFaint, kGood, kWarn, kBad };

struct Output {
    std::ostream& out;           // Results.
    std::ostream& err;           // Progress and complaints.
    bool out_colours = false;    // Only a terminal has them.
    bool err_terminal = false;   // A line can be drawn over.
    std::istream* in = nullptr;  // What the file "-" reads; null: nothing.
    bool json = false;           // Programs read the results, so errors go there too.
    bool in_terminal = false;    // A person is there, who can answer a question.

    // Returns the text in that tone, if `out` has colours.
    [[nodiscard]] std::string paint(std::string_view text, Tone tone) const;
    void print_json(const wire::Json& answer) const;  // As one line, where results go.
};

// Asks "Continue?" if a person is there. Returns whether the answer is yes.
bool person_agrees(const Output& output);

// What the shell sees.
enum class Exit : std::uint8_t {
    kFine = 0,
    kRefused = 1,   // A violation, a budget that cannot be kept, a clock that cannot be trusted,
                    // an answer that could not be written.
    kBadUsage = 2,  // The command line, or a file it names, is wrong.
    // Only `cluster status` and `doctor` have these. To them, kRefused means "could not ask".
    kDegraded = 3,
    kCannotWrite = 4,
};

// "distkv: <what was wrong; what is expected>", on one line: control bytes, which a name or a
// file may hold, do not reach the terminal. With --json {"error":"..."}, where results go.
Exit complain(const Output& output, Exit code, std::string_view what);

}  // namespace distkv::cli
