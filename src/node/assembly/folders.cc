#include "node/assembly/folders.h"

#include <charconv>

#include "base/digits.h"
#include "base/format.h"
#include "base/limits.h"

namespace distkv::node {

using base::Errc;
using base::Result;
using world::Task;
using world::World;

namespace {

constexpr const char* kReactorsFile = "reactors";
constexpr std::size_t kFolderFileBytesMax = 128;

std::string owner_file(std::size_t reactor) {
    return world::folder_of({reactor}) + "owner";
}

Task<Result<std::string>> read_or(World& world, std::string path, std::string missing) {
    auto text = co_await world.disk().read_all(std::move(path), kFolderFileBytesMax);
    co_return text || text.error().code != Errc::kNotFound ? text : missing;
}

}  // namespace

// A folder counts even if the file does not know of it.
Task<Result<std::size_t>> count_folders(World& world) {
    const std::string text = CO_TRY(co_await read_or(world, kReactorsFile, "1"));
    std::size_t count = 0;
    std::from_chars(text.data(), text.data() + text.size(), count);
    if (count == 0 || count > base::limits::kReactorsMax) {
        co_return base::fail(Errc::kCorrupt,
                             "the file `reactors` in the data directory is damaged; it must hold "
                             "the number of folders reactor-N, plus one");
    }
    while (!CO_TRY(co_await read_or(world, owner_file(count), "")).empty()) {
        ++count;
    }
    co_return count;
}

Task<Result<void>> open_folders(World& world, directory::Incarnation owner) {
    const std::size_t had = CO_TRY(co_await count_folders(world));
    CHECK(had <= world.reactor_count());
    for (std::size_t reactor = 1; reactor < world.reactor_count(); ++reactor) {
        const std::string text = fmt::format(
            "{} {}\n", base::hex(base::Bytes(owner.bytes.begin(), owner.bytes.end())), reactor);
        if (reactor >= had) {
            CO_TRY(co_await world.disk().replace(owner_file(reactor), text));
        } else if (CO_TRY(co_await read_or(world, owner_file(reactor), "")) != text) {
            co_return base::fail(
                Errc::kInvalid,
                fmt::format("the folder {} of the data directory is missing, or is another one; "
                            "put it back, or empty the directory and join as a new node",
                            world::folder_of({reactor})));
        }
    }
    const std::string count = fmt::format("{}\n", world.reactor_count());
    if (CO_TRY(co_await read_or(world, kReactorsFile, "")) != count) {  // The disk may be full.
        CO_TRY(co_await world.disk().replace(kReactorsFile, count));
    }
    co_return Result<void>();
}

Task<Result<void>> give_up_folders(World& world, std::size_t keep) {
    CO_TRY(co_await world.disk().replace(kReactorsFile, fmt::format("{}\n", keep)));
    for (std::size_t reactor = world.reactor_count(); reactor-- > keep;) {
        CO_TRY(co_await world.disk().replace(owner_file(reactor), ""));
    }
    co_return Result<void>();
}

}  // namespace distkv::node
