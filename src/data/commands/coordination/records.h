// Decodes the record in a hidden key. A restore may have written any bytes there, and then all
// replicas have the same ones. So the error is kInvalid, which is final; after kCorrupt a
// coordinator would try other replicas until its timeout.
#pragma once

#include "commands/words.h"

namespace distkv::commands {

template <class Record, class Each = base::ByFields>
Result<Record> decode_hidden_record(ByteView bytes, Each each = {}) {
    Result<Record> record = base::from_bytes<Record>(bytes, {}, each);
    if (!record) {
        return refuse(
            "ERR the record of this name is damaged, or was written by a newer version; "
            "use another name, or restore an unchanged backup");
    }
    return record;
}

}  // namespace distkv::commands
