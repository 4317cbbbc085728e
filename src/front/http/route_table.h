// The table of routes, in order. It finds the route for a request.
#pragma once

#include <expected>

#include "http/route.h"

namespace distkv::http {

class HttpRoutes {
public:
    // Adds those that list the table itself: "/" for people, "/v1" and "/openapi.json" for
    // programs.
    explicit HttpRoutes(std::vector<HttpRoute> routes);
    HttpRoutes(const HttpRoutes&) = delete;
    HttpRoutes& operator=(const HttpRoutes&) = delete;

    // Returns the route; or a problem that names the path's methods, the nearest paths, or a
    // parameter that is unknown or repeated.
    [[nodiscard]] std::expected<const HttpRoute*, HttpReply> find(
        ByteView method, const wire::HttpTarget& target) const;

    [[nodiscard]] Bytes text() const;
    [[nodiscard]] wire::Json json() const;
    [[nodiscard]] wire::Json openapi() const;

private:
    struct Entry {
        HttpRoute route;
        std::vector<Bytes> segments;
    };
    [[nodiscard]] Bytes nearest(const wire::HttpTarget& target) const;

    std::vector<Entry> entries_;
};

}  // namespace distkv::http
