// A *manifest* is one whole backup: a base, and all that later runs have added to it. A run writes
// it last and under a new name, so a run that is killed leaves every backup as it was.
#pragma once

#include "time/hlc.h"

namespace distkv::backup {

struct Manifest {
    // A file holds encoded model::Changes, in the order that service/copies.h describes.
    struct File {
        std::string name;
        Bytes digest;    // The end of its seal.
        Hlc first = {};  // The stamp of its first change; 0 if that is of the scan.

        bool operator==(const File&) const = default;
    };

    std::string keyspace;  // Empty: it has the cluster's own part, and no files.
    // Every moment from `from` to `until`, both included, can be restored.
    Hlc from = {};
    Hlc until = {};
    // A *blurred* backup is of no single moment, because there was no journal to bring its keys to
    // one. They were read at different moments, the last of them at `from`, which is also `until`.
    bool is_blurred = false;
    std::string cursor = {};                 // Where the next run goes on. Empty: it cannot.
    std::vector<std::string> settings = {};  // "history=24h". Of the cluster: its views.
    std::vector<File> files = {};
    std::uint64_t base_bytes = 0;  // Both as they are before packing.
    std::uint64_t journal_bytes = 0;
    std::uint64_t stored_bytes = 0;

    std::vector<std::string> keyspaces = {};  // Of the cluster.
    Bytes shared = {};                        // See admin::kReadSharedSettings.

    bool operator==(const Manifest&) const = default;
};

Bytes encode(const Manifest& manifest);
Result<Manifest> decode_manifest(ByteView bytes);

// Whether a name is safe as one part of a path. A name from a manifest must not be able to lead out
// of its folder.
bool is_plain_name(ByteView name);

// "20261120T101500.123456Z". These sort as the times do.
std::string time_in_name(WallTime time);

}  // namespace distkv::backup
