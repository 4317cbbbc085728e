// Gathers the items for each peer in one frame. They leave at the next flush, or when the frame is
// full. A frame may be lost like any other.
#pragma once

#include "multiraft/frame.h"
#include "multiraft/fwd.h"
#include "world/network.h"

namespace distkv::multiraft {

class Outboxes {
public:
    explicit Outboxes(Context& host) : host_(host) {}

    // Drops the message if its receiver's address is unknown.
    void add(GroupId group, const raft::Message& message);
    void add(world::Address to, const Item& item);
    // Adds the item, and flushes that peer's frame.
    void send_now(world::Address to, const Item& item);
    void flush();

private:
    base::Encoder& frame_for(world::Address to, std::size_t bytes);
    void send(world::Address to, base::Encoder& frame);

    Context& host_;
    std::map<world::Address, base::Encoder> frames_;
};

}  // namespace distkv::multiraft
