#include "cli/dev/beacon.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <fstream>
#include <sstream>

namespace distkv::cli {
namespace {

// A name is "distkv-dev USER FIRST-ADDRESS ADDRESS REGION".
std::string beacon_prefix() {
    return fmt::format("distkv-dev {} ", ::geteuid());
}

}  // namespace

std::vector<os::Fd> announce_dev(const DevPlan& plan) {
    std::vector<os::Fd> sockets;
    for (const node::Settings& node : plan.nodes) {
        const std::string name =
            fmt::format("{}{} {} {}", beacon_prefix(), plan.nodes.front().advertise_resp,
                        node.advertise_resp, node.region);
        sockaddr_un at{.sun_family = AF_UNIX, .sun_path = {}};
        const std::size_t bytes = name.copy(at.sun_path + 1, sizeof at.sun_path - 1);
        os::Fd socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
        if (bytes == name.size() &&
            ::bind(socket.get(), reinterpret_cast<const sockaddr*>(&at),
                   static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + 1 + bytes)) == 0) {
            sockets.push_back(std::move(socket));
        }
    }
    return sockets;
}

Result<std::vector<RespNode>> find_dev() {
    const std::string prefix = " @" + beacon_prefix();
    std::map<std::string, std::vector<RespNode>> found;  // By the address of the first node.
    std::ifstream sockets("/proc/net/unix");
    for (std::string line; std::getline(sockets, line);) {
        if (const std::size_t at = line.find(prefix); at != std::string::npos) {
            std::string first;
            RespNode node;
            std::istringstream(line.substr(at + prefix.size())) >> first >> node.address >>
                node.region;
            found[first].push_back(node);
        }
    }
    if (found.size() > 1) {
        return fail(Errc::kInvalid,
                    "`distkv dev` runs more than once; choose with --at {} or --at {}",
                    found.begin()->first, found.rbegin()->first);
    }
    std::vector<RespNode> nodes = found.empty() ? std::vector<RespNode>() : found.begin()->second;
    std::ranges::sort(nodes, {}, &RespNode::address);
    return nodes;
}

}  // namespace distkv::cli
