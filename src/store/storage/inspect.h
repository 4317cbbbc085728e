// Inspects every row of a store for an operator: counts the rows by kind, and reports invalid ones.
// Rows come in order, from any engine.
#pragma once

#include "model/version_vector.h"
#include "storage/version_key.h"

namespace distkv::storage {

struct SpaceCensus {
    std::uint64_t keys = 0;  // Keys that have any row.
    std::uint64_t cells = 0;
    std::uint64_t versions = 0;
    std::uint64_t gone = 0;  // Tombstones: versions that only say what is gone.
    std::uint64_t summaries = 0;
    std::uint64_t bytes = 0;  // The size of names and values, before compression.
};

class Inspection {
public:
    static constexpr std::size_t kProblemsMax = 100;

    void row(ByteView key, ByteView value);

    [[nodiscard]] const std::map<std::uint64_t, SpaceCensus>& spaces() const { return spaces_; }
    [[nodiscard]] const std::map<std::uint64_t, model::VersionVector>& collected() const {
        return collected_;
    }

    // One sentence each, naming the row; the first hundred.
    [[nodiscard]] const std::vector<std::string>& problems() const { return problems_; }
    [[nodiscard]] std::uint64_t problems_found() const { return problems_found_; }

private:
    Result<void> look(ByteView key, ByteView value);
    Result<void> own_record(ByteView key, ByteView value);
    Result<void> version(VersionKey key, ByteView value, SpaceCensus& census);

    std::map<std::uint64_t, SpaceCensus> spaces_;
    std::map<std::uint64_t, model::VersionVector> collected_;
    std::vector<std::string> problems_;
    std::uint64_t problems_found_ = 0;
    std::optional<VersionKey> last_;
};

}  // namespace distkv::storage
