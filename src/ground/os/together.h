// Nodes of one process that stop together: only one of them can receive the process's stop signals,
// and when one fails, the others are of no use. A node that joins after stop() is asked to stop at
// once.
#pragma once

#include <mutex>

#include "base/prelude.h"

namespace distkv::os {

class Node;

class Together {
public:
    Together() = default;
    Together(const Together&) = delete;
    Together& operator=(const Together&) = delete;

    // Any thread.
    void stop();
    [[nodiscard]] bool is_stopped() const;

private:
    friend class Node;
    void enter(Node& node);
    void leave(Node& node);

    mutable std::mutex mutex_;
    std::set<Node*> nodes_;
    bool stopped_ = false;
};

}  // namespace distkv::os
