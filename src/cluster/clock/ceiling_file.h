// The durable ceiling of a clock, on disk in three copies, so that a damaged copy loses nothing.
//
//     byte version, 1 | 8 bytes ceiling (HLC word) | 4 bytes CRC-32C of the nine before
//
// A ceiling counts as durable once all copies hold it. After a crash between them, the highest
// one is taken: too high costs nothing, too low would let the clock go back.
//
// The ceiling rises every second. Replacing a file each time would write four times as much as
// overwriting it, and be most of what an idle node writes. So the copies are overwritten in place,
// one after the other, as long as all are known to be whole. A write that fails may destroy its
// copy, which is why there is a third: two then remain. Release 1.0 knows only the first two.
#pragma once

#include "time/hlc.h"
#include "world/world.h"

namespace distkv::clock {

class CeilingFile {
public:
    // `name`: the file's name without the ending of the copy.
    CeilingFile(World& world, const std::string& name);

    // Returns zero if no copy exists. Fails with kCorrupt if none can be read: it is then
    // unknown how far the clock had come, and the node must not stamp.
    Task<Result<Hlc>> load();

    // On an error each copy may hold either ceiling; the old one still counts.
    Task<Result<void>> save(Hlc ceiling);

private:
    Task<Result<Hlc>> load_copy(std::string path);
    Task<Result<void>> overwrite(std::string path, Bytes bytes);

    World& world_;
    std::string copies_[3];
    bool are_whole_ = false;  // The last save() of this start has succeeded.
};

Bytes encode_ceiling(Hlc ceiling);
Result<Hlc> decode_ceiling(ByteView bytes);

}  // namespace distkv::clock
