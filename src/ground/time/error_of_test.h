// For tests: returns the error of a Result, or a placeholder if it unexpectedly succeeded.
#pragma once

#include "base/prelude.h"

namespace distkv::time {

template <class T>
Error error_of(const Result<T>& result) {
    return result ? Error{Errc::kUnknown, "there is no error"} : result.error();
}

}  // namespace distkv::time
