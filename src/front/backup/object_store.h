// Where backups are kept: a directory, or a bucket of S3. Files are small, and are written whole.
// Every call blocks. That does no harm, because they run in the program `distkv` and not in a node.
#pragma once

#include "base/prelude.h"

namespace distkv::backup {

// No file is larger than this, packed or unpacked. It leaves room for the largest change at the end
// of a file of the usual size.
inline constexpr std::size_t kFileBytesMax = std::size_t{32} << 20;

class ObjectStore {
public:
    ObjectStore() = default;
    virtual ~ObjectStore() = default;
    ObjectStore(const ObjectStore&) = delete;
    ObjectStore& operator=(const ObjectStore&) = delete;

    // The file appears whole or not at all, and is durable on success.
    virtual Result<void> put(const std::string& path, Bytes bytes) = 0;
    virtual Result<Bytes> get(const std::string& path) = 0;
    // Succeeds if there is no such file.
    virtual Result<void> remove(const std::string& path) = 0;
    // Returns the names in a folder, sorted; none if it does not exist. Folders end in '/'.
    virtual Result<std::vector<std::string>> list(const std::string& folder) = 0;
};

// The first put() makes the directory, but not the one above it.
std::unique_ptr<ObjectStore> directory_store(std::string path);

inline constexpr std::string_view kS3Scheme = "s3://";
// `url` is "s3://bucket/prefix". `variable` returns an AWS_* variable, or "" if it is not set.
// `note` gets a sentence now and then while S3 does not answer, on another thread.
Result<std::unique_ptr<ObjectStore>> s3_store(
    std::string_view url, const std::function<std::string(const char*)>& variable,
    std::function<void(const std::string&)> note);

}  // namespace distkv::backup
