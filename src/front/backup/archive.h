// The files of a place (docs/decisions/0045-backups.md). None ever changes what it says.
//
//     keyspaces/NAME/FROM_UNTIL_RUN.manifest   those with the same FROM have the same base
//     keyspaces/NAME/BEGAN_RUN_NUMBER.data
//     keyspaces/NAME/FROM_UNTIL_RUN.done       an empty *receipt*, which follows its manifest
//     cluster/FROM_UNTIL_RUN.manifest
//     events/NAME.pack                         see commands/streams/archive.h; none is removed
#pragma once

#include "backup/manifest.h"
#include "backup/object_store.h"
#include "backup/seal.h"
#include "model/journal.h"

namespace distkv::backup {

struct Archive {
    std::unique_ptr<ObjectStore> place;
    std::optional<Key> key = {};
    // The region of the place, as the operator says with --region. Empty if that is not given.
    std::string region = {};

    // Fails unless the place may get the keys of a keyspace with that value of `allow`.
    [[nodiscard]] Result<void> check_pin(const std::string& allow) const;

    // Returns the names of the keyspaces that have a folder in the place.
    [[nodiscard]] Result<std::vector<std::string>> keyspaces() const;

    [[nodiscard]] Result<std::vector<std::string>> packs() const;  // Their names, sorted.
    [[nodiscard]] Result<Bytes> read_pack(const std::string& name) const;
    // Returns the name of the pack, once its file is durable and has been read back.
    [[nodiscard]] Result<std::string> write_pack(ByteView pack) const;
};

// The backups of one keyspace. It knows the names that were there when it was opened.
class Folder {
public:
    static constexpr ByteView kManifestEnd = ".manifest";
    static constexpr ByteView kDataEnd = ".data";
    static constexpr ByteView kReceiptEnd = ".done";

    // Without a keyspace it is the cluster's. The archive must outlive it.
    static Result<Folder> open(const Archive& archive, std::string keyspace);

    [[nodiscard]] const std::string& keyspace() const { return keyspace_; }
    [[nodiscard]] const std::vector<std::string>& names() const { return names_; }
    // Returns the name of the last manifest of each base, the oldest base first.
    [[nodiscard]] std::vector<std::string> backups() const;

    // Both fail with kCorrupt if the file is damaged, or is not the one that should be there.
    [[nodiscard]] Result<Manifest> read(const std::string& name) const;
    [[nodiscard]] Result<Bytes> read(const Manifest::File& file) const;
    // Finds out whether the newest manifest has been lost, so that a restore does not silently take
    // an older one. It fails with kCorrupt if there is a receipt for a backup that began no later
    // than `moment`, and that reached further than every manifest that is left.
    [[nodiscard]] Result<void> check_has_newest(Hlc moment = time::kHlcMax) const;
    // kCorrupt names the first file that is missing.
    [[nodiscard]] Result<void> check_has_files(const Manifest& manifest) const;

    [[nodiscard]] Result<void> remove(const std::string& name) const;

private:
    friend class Writer;
    Folder(const Archive& archive, std::string keyspace);

    [[nodiscard]] Result<Bytes> unsealed(const std::string& name, ByteView digest) const;

    const Archive* archive_;
    std::string keyspace_;
    std::string path_;
    std::vector<std::string> names_;
};

// Adds the changes of one run to a backup. They are no part of it until finish() has written the
// new manifest.
class Writer {
public:
    // `run` must be random. It keeps the names of this run's files apart from those of any other.
    Writer(const Archive& archive, Manifest manifest, WallTime now, std::uint64_t run);

    [[nodiscard]] Manifest& manifest() { return manifest_; }
    Result<void> add(const model::Change& change);
    Result<void> finish();

private:
    Result<void> end_file();
    [[nodiscard]] Result<void> put(const std::string& name, Bytes sealed) const;

    Folder folder_;
    Manifest manifest_;
    std::string began_;
    std::string run_;
    base::Encoder changes_;
    Hlc first_;
};

// Gives, in order, the changes that rebuild the keyspace as of a moment. It holds one file in
// memory at a time.
class Reader {
public:
    // The folder and the manifest must outlive it.
    Reader(const Folder& folder, const Manifest& manifest, Hlc moment)
        : folder_(folder), manifest_(manifest), moment_(moment) {}

    // Returns nullopt at the end.
    Result<std::optional<model::Change>> next();
    [[nodiscard]] std::size_t files_begun() const { return files_begun_; }

private:
    const Folder& folder_;
    const Manifest& manifest_;
    Hlc moment_;
    std::size_t files_begun_ = 0;
    Bytes file_;
    std::size_t offset_ = 0;
};

// The times in the name of a manifest, as time_in_name() writes them. from_in() also gives the
// time in the name of a data file.
ByteView from_in(ByteView name);
ByteView until_in(ByteView name);
std::string receipt_of(ByteView manifest);

// Long work reports its progress to the operator through this.
struct Reporter {
    std::function<void(const std::string& sentence)> note = [](const std::string&) {};
    // Called often. `what` is like "shop: slots read".
    std::function<void(const std::string& what, std::uint64_t done, std::uint64_t total)> progress =
        [](const std::string&, std::uint64_t, std::uint64_t) {};
};

}  // namespace distkv::backup
