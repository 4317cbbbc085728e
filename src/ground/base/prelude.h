// What nearly every file of DistKV uses: the commonest parts of the standard library, and the few
// things that our code adds to the language (Result, CHECK, ids, limits, formats, planted bugs).
//
// Every header outside this list includes the prelude, directly or through another of our headers.
// So no file names any of these again, and its own list of includes shows what is special about it:
// the modules and libraries that it works with. tools/lint/tidy.py checks that.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <charconv>
#include <chrono>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <ostream>
#include <ranges>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <variant>
#include <vector>

#include "base/bytes.h"
#include "base/check.h"
#include "base/codec.h"
#include "base/digits.h"
#include "base/fields.h"
#include "base/id.h"
#include "base/limits.h"
#include "base/mutant.h"
#include "base/result.h"

// All modules write these without their namespace.
namespace distkv {
using base::Bytes;
using base::ByteView;
using base::Errc;
using base::Error;
using base::fail;
using base::GroupId;
using base::NodeId;
using base::Result;
using namespace std::chrono_literals;  // 5ms, 30s
}  // namespace distkv
