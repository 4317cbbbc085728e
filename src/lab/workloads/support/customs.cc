#include "workloads/support/customs.h"

namespace distkv::workloads {

// What is compressed always ends its frame.
bool Customs::is_in_frame(ByteView marker, ByteView frame) {
    const std::size_t packed = frame.find("\x01\x28\xb5\x2f\xfd");  // Then comes zstd's header.
    return frame.contains(marker) ||
           (packed != ByteView::npos &&
            packer_.unpack(frame.substr(packed)).value_or("").contains(marker));
}

std::optional<std::string> Customs::find_on_disk(ByteView marker, const sim::Node& node) {
    for (const auto& [name, bytes] : node.disk().back_up()) {
        if (bytes.contains(marker)) {
            return name;
        }
    }
    return std::nullopt;
}

}  // namespace distkv::workloads
