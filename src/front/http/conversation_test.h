// An HTTP server on the simulated planet, and clients that talk to it.
#pragma once

#include "http/server.h"
#include "memory_cluster/memory_cluster.h"
#include "memory_cluster/memory_regions.h"
#include "wire/http/http_message.h"

namespace distkv::http {

class HttpClient {
public:
    explicit HttpClient(std::unique_ptr<world::Stream> stream) : stream_(std::move(stream)) {}

    Task<void> send(Bytes bytes);

    // Returns the next answer: its status, a line for each field, and the body. Fields that all
    // answers have are left out. Returns "closed" if there is no answer.
    Task<std::string> answer(bool head_only = false);
    Task<int> status();

    // Sends a request such as "GET /a" with these fields and body, and returns answer().
    Task<std::string> ask(std::string line, std::string fields = "", std::string body = "");

    // Returns all bytes until the other side closes.
    Task<Bytes> rest();
    void hang_up() { stream_.reset(); }

private:
    std::unique_ptr<world::Stream> stream_;
    wire::HttpResponseDecoder decoder_;
};

struct HttpStage {
    World& world;
    memory_cluster::MemoryCluster& cluster;
    memory_cluster::MemoryRegions& regions;
    service::Service& service;
    HttpServer& server;
    std::string& waits_for;  // What /health reports as missing.
    std::string& warning;    // The warning in /health.

    Task<HttpClient> connect();
};
using HttpStory = std::function<Task<void>(HttpStage& stage)>;

// Runs the story to its end.
void play_http(const HttpStory& story, service::Server::Options options = {});

}  // namespace distkv::http
