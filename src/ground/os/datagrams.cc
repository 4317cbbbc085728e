#include "os/datagrams.h"

#include <sys/socket.h>
#include <sys/un.h>

#include "os/errno_text.h"
#include "os/fd.h"

namespace distkv::os {

Result<void> send_datagram(const std::string& path, std::string_view datagram) {
    sockaddr_un to{.sun_family = AF_UNIX, .sun_path = {}};
    if (path.copy(to.sun_path, sizeof to.sun_path) == sizeof to.sun_path) {
        return fail(Errc::kInvalid, errno_text(path, ENAMETOOLONG));
    }
    const Fd from(::socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    if (!from || ::sendto(from.get(), datagram.data(), datagram.size(), MSG_NOSIGNAL,
                          reinterpret_cast<const sockaddr*>(&to), sizeof to) < 0) {
        const int error = errno;
        return fail(Errc::kRetry, errno_text("cannot send to " + path, error));
    }
    return {};
}

}  // namespace distkv::os
