// How operators change the cluster over HTTP. Their JSON becomes a command for the directory, and
// the answer says whether that has changed anything: {"changed":true}.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "control/directory_client.h"
#include "http/route.h"
#include "wire/json.h"

namespace distkv::node {

class ClusterChange {
public:
    // The arguments must outlive this object and the handlers that it makes.
    ClusterChange(world::World& world, control::DirectoryClient& directory)
        : world_(world), directory_(directory) {}

    [[nodiscard]] const directory::State& state() const { return directory_.state(); }

    // Returns whether state() has become current within that time.
    world::Task<bool> catch_up(time::Duration within) const {
        co_return (co_await directory_.catch_up(time::Budget::starting(world_.mono_now(), within)))
            .has_value();
    }

    // Decide returns the commands that the newest directory calls for. An error becomes the answer.
    using Commands = std::vector<directory::Command>;
    using Decide = std::function<base::Result<Commands>(const http::HttpTurn&)>;
    world::Task<http::HttpReply> make(const http::HttpTurn& turn, const Decide& decide) const;

    // Like Decide, for one command that the JSON body describes.
    using Describe = std::function<base::Result<directory::Command>(const http::HttpTurn&,
                                                                    const wire::Json& body)>;
    [[nodiscard]] std::function<world::Task<http::HttpReply>(const http::HttpTurn&)> handler_for(
        Describe describe) const;
    [[nodiscard]] std::function<world::Task<http::HttpReply>(const http::HttpTurn&)> as_named(
        Decide decide) const;

private:
    world::World& world_;
    control::DirectoryClient& directory_;
};

inline constexpr std::size_t kChangeBytesMax = std::size_t{16} << 10;

// These read a member of an object; the error names the one that is missing or wrong.
base::Result<std::uint64_t> number_in(const wire::Json& body, std::string_view name,
                                      std::optional<std::uint64_t> otherwise);
base::Result<std::string> text_in(const wire::Json& body, std::string_view name);

// Refuses members with other names than these, and suggests the nearest.
base::Result<void> check_names(const wire::Json& body, const std::vector<std::string>& known);

// Returns kNotFound, with a suggestion, if there is no such keyspace.
base::Result<directory::KeyspaceId> find_keyspace(const directory::State& state,
                                                  std::string_view name);

}  // namespace distkv::node
