// Precompiled once per preset: what most files include anyway. Measured: 44 s of processor time
// become 24 s for the libraries base, time, world and sim. Not our headers: they change.
// `./dev tidy` reads touched files without it, so that a forgotten #include shows.
#include <algorithm>
#include <array>
#include <chrono>
#include <coroutine>
#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include <fmt/core.h>
