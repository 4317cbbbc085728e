// How long something took on this machine; for reports and progress, never for decisions.
#pragma once

#include "time/instant.h"

namespace distkv::cli {

class Stopwatch {
public:
    Stopwatch();
    [[nodiscard]] Duration elapsed() const;

private:
    Duration began_;
};

}  // namespace distkv::cli
