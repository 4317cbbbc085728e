// When a client last wrote to each slot. A read needs only the writes to its own slot. A write
// elsewhere, whose answer told the client nothing, may still be on its way.
#pragma once

#include "model/key_name.h"
#include "time/hlc.h"

namespace distkv::resp {

class OwnWrites {
public:
    void add(SlotId slot, Hlc at) {
        Hlc& last = last_[slot.value % kPlaces];
        last = std::max(last, at);
        latest_ = std::max(latest_, at);
    }
    // Slots share buckets, so a read may wait for more than it needs, but never for less.
    [[nodiscard]] Hlc of(SlotId slot) const { return last_[slot.value % kPlaces]; }
    [[nodiscard]] Hlc latest() const { return latest_; }

private:
    static constexpr std::size_t kPlaces = 64;
    std::array<Hlc, kPlaces> last_{};
    Hlc latest_;
};

}  // namespace distkv::resp
