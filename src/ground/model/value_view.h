// A view of a value in memory. It is valid until anything is written or loaded.
#pragma once

#include "base/bytes.h"
#include "model/origin.h"

namespace distkv::model {

struct ValueView {
    base::ByteView bytes;
    Dot version;
};

}  // namespace distkv::model
