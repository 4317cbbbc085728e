// Files that tests read, and those whose text a test makes: stories and pages.
#pragma once

#include <cstdlib>
#include <fstream>
#include <sstream>

#include <gtest/gtest.h>

#include "base/prelude.h"

namespace distkv::base {

// Returns an empty text if the file cannot be read.
inline std::string file_text(const std::string& path) {
    std::ostringstream text;
    text << std::ifstream(path).rdbuf();
    return text.str();
}

// With DISTKV_REWRITE=1 it writes the file instead.
inline void expect_file_holds(const std::string& path, const std::string& fresh) {
    if (std::getenv("DISTKV_REWRITE") != nullptr) {
        std::ofstream(path) << fresh;
    } else {
        EXPECT_EQ(file_text(path), fresh) << path << ": ./dev rewrite refreshes it";
    }
}

}  // namespace distkv::base
