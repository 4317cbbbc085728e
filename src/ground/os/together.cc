#include "os/together.h"

#include "os/node.h"

namespace distkv::os {

void Together::stop() {
    const std::scoped_lock lock(mutex_);
    stopped_ = true;
    for (Node* node : nodes_) {
        node->stop();
    }
}

bool Together::is_stopped() const {
    const std::scoped_lock lock(mutex_);
    return stopped_;
}

void Together::enter(Node& node) {
    const std::scoped_lock lock(mutex_);
    nodes_.insert(&node);
    if (stopped_) {
        node.stop();
    }
}

void Together::leave(Node& node) {
    const std::scoped_lock lock(mutex_);
    nodes_.erase(&node);
}

}  // namespace distkv::os
