// A RESP server on the simulated planet, and clients that talk to it in typed lines.
#pragma once

#include "memory_cluster/memory_cluster.h"
#include "resp/server.h"
#include "wire/resp/resp_reply.h"

namespace distkv::resp {

class Client {
public:
    explicit Client(std::unique_ptr<world::Stream> stream) : stream_(std::move(stream)) {}

    // Sends a line as a person would type it, and returns the reply as one line.
    Task<std::string> ask(std::string line);

    Task<void> send(Bytes bytes);
    // Returns the next reply, or "closed" if there is none.
    Task<std::string> reply();
    Task<wire::RespValue> value();
    // Returns all bytes until the other side closes.
    Task<Bytes> rest();
    void hang_up() { stream_.reset(); }

private:
    std::unique_ptr<world::Stream> stream_;
    wire::RespReplyDecoder decoder_;
};

struct Stage {
    World& world;
    memory_cluster::MemoryCluster& cluster;
    RespService& service;
    RespServer& server;

    Task<Client> connect();
};
using Story = std::function<Task<void>(Stage& stage)>;

// Runs the story to its end.
void play(const Story& story, RespServer::Options options = {}, Clients clients = Clients::kAny);

// The same, with a client that has connected.
void talk(const std::function<Task<void>(Stage&, Client&)>& story);

// Sends the dialogue's lines on one connection, and checks each reply.
using Dialogue = std::vector<std::pair<std::string, std::string>>;
void expect_dialogue(const Dialogue& dialogue);
Task<void> speak(Client& client, Dialogue dialogue);

}  // namespace distkv::resp
