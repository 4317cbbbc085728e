// Where the readable past of a partition begins. The row is written with the batch that removes
// older versions, so that after a crash no read goes where versions are missing.
//
//     record: version u8 1, version vector
#pragma once

#include "model/version_vector.h"

namespace distkv::storage {

Bytes encode_threshold(const model::VersionVector& collected);
Result<model::VersionVector> decode_threshold(ByteView bytes);

}  // namespace distkv::storage
