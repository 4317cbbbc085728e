// An interactive transaction, from BEGIN to COMMIT. Its commands see the keys as of one moment, and
// its own writes. It takes no locks, and others see nothing of it before the commit. So dropping it
// is a rollback.
#pragma once

#include "model/request.h"
#include "world/task.h"

namespace distkv::service {

// What must be unchanged at the commit.
enum class Isolation : std::uint8_t {
    kSnapshot,      // The keys that its writing commands have used.
    kSerializable,  // All keys that it has used.
};

class Snapshot {
public:
    Snapshot() = default;
    virtual ~Snapshot() = default;
    Snapshot(const Snapshot&) = delete;
    Snapshot& operator=(const Snapshot&) = delete;

    // Runs the operations of one command. After an error, it must not be used any more.
    virtual Task<Result<model::Reply>> run(std::vector<model::Op> ops, time::Budget budget) = 0;

    // Returns the stamp of the commit. A conflict is kInvalid, with a text that begins CONFLICT.
    virtual Task<Result<Hlc>> commit(model::Context context, Isolation isolation) = 0;

    // Returns about how much memory it holds.
    [[nodiscard]] virtual std::size_t bytes() const = 0;
};

}  // namespace distkv::service
