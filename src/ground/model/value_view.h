// A view of a value in memory. It is valid until anything is written or loaded.
#pragma once

#include "model/origin.h"

namespace distkv::model {

struct ValueView {
    ByteView bytes;
    Dot version;
    bool is_missing = false;  // Then the version's stamp is no earlier than the key's removal.
};

}  // namespace distkv::model
