// Searches the frames and the disks of a simulated planet for a marker, as an inspector would who
// trusts no code of the server.
#pragma once

#include "replication/packer.h"
#include "sim/planet.h"

namespace distkv::workloads {

class Customs {
public:
    // It also looks into what is compressed.
    bool is_in_frame(ByteView marker, ByteView frame);

    // Returns the name of a file that has it.
    static std::optional<std::string> find_on_disk(ByteView marker, const sim::Node& node);

private:
    replication::Packer packer_;
};

}  // namespace distkv::workloads
