#include "cli/read_file.h"

#include <sys/stat.h>

#include <fstream>

namespace distkv::cli {

Result<std::string> read_config_file(const std::string& path) {
    using base::limits::kConfigBytesMax;
    // A pipe or a device may never end, or never begin.
    struct stat about{};
    if (::stat(path.c_str(), &about) != 0) {
        return fail(Errc::kNotFound, "cannot read " + path + "; there is no such file");
    }
    if (!S_ISREG(about.st_mode)) {
        return fail(Errc::kNotFound,
                    "cannot read " + path + "; it is a folder, a pipe or a device, not a file");
    }
    std::ifstream file(path, std::ios::binary);
    std::string text(kConfigBytesMax + 1, '\0');
    file.read(text.data(), static_cast<std::streamsize>(text.size()));
    if (file.bad() || (file.fail() && !file.eof())) {
        return fail(Errc::kNotFound, "cannot read " + path + "; check its permissions");
    }
    text.resize(static_cast<std::size_t>(file.gcount()));
    if (text.size() > kConfigBytesMax) {
        return fail(Errc::kInvalid, path + " is larger than 1 MiB; use a smaller file");
    }
    return text;
}

}  // namespace distkv::cli
