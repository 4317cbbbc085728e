// Feeds the lines of a file to a lab. It numbers the lines and limits their count.
#pragma once

#include "raft_lab/lab.h"

namespace distkv::raft_lab {

inline constexpr std::size_t kLinesMax = 5000;

class Script {
public:
    // Runs the line. Returns false for a blank line or a comment. An error names the line.
    Result<bool> take(std::string_view line);

    [[nodiscard]] Lab& lab() { return lab_; }

private:
    Lab lab_;
    std::size_t line_ = 0;
};

}  // namespace distkv::raft_lab
