// Runs a command line as a shell would, and captures its output and exit code.
#pragma once

#include <sstream>

#include "cli/command_line.h"

namespace distkv::cli {

struct Ran {
    Exit code;
    std::string out;
    std::string err;

    // Without its newline.
    [[nodiscard]] std::string last_line() const {
        const std::string body = out.empty() ? out : out.substr(0, out.size() - 1);
        return body.substr(body.rfind('\n') + 1);
    }
};

// `in` is what the file "-" reads.
inline Ran run_words(std::vector<std::string> words, std::istream* in = nullptr) {
    std::ostringstream out;
    std::ostringstream err;
    const Exit code = run_command_line(std::move(words), {.out = out, .err = err, .in = in});
    return {code, out.str(), err.str()};
}

// Splits the line at blanks.
inline Ran run_line(const std::string& line) {
    std::istringstream in(line);
    std::vector<std::string> words;
    for (std::string word; in >> word;) {
        words.push_back(word);
    }
    return run_words(std::move(words));
}

}  // namespace distkv::cli
