// An accepted connection. After the hellos, the peer only sends and we only receive.
//
//     accepted ──► stranger ──── good hello ───► peer ──► closed
//                      └── late or bad hello, garbage ────►
//
// Frames go to the reactor's inbox, a few at a time. While they are not taken, the rest stays in
// the decoder and the socket is not read, so TCP slows the sender down.
#pragma once

#include "os/peers/peering.h"
#include "wire/frame.h"

namespace distkv::os {

class Inbound final : public PollHandler {
public:
    class Owner {
    public:
        virtual world::Inbox& inbox() = 0;

        // The connection has more to do once the inbox has room, or others have had their turn.
        virtual void wants_turn(Inbound& connection) = 0;
        virtual void became_peer(Inbound& connection) = 0;

        // Destroys the connection, later.
        virtual void closed(Inbound& connection) = 0;
        // Gives the connection to the reactor that the hello names.
        virtual void pass_on(const wire::Hello& hello, std::unique_ptr<Transport> transport) = 0;

    protected:
        ~Owner() = default;
    };

    Inbound(Peering& peering, Owner& owner, std::unique_ptr<Transport> transport);
    ~Inbound();
    Inbound(const Inbound&) = delete;
    Inbound& operator=(const Inbound&) = delete;

    // Returns false if epoll has no room.
    [[nodiscard]] bool watch();
    // Goes on from a hello that the first reactor has read and checked.
    void take_over(const wire::Hello& theirs);

    void on_ready(Ready ready) override;

    // Delivers and reads on, within a budget.
    void take_turn();

    // Delivers frames that have been read already. It runs while a task takes frames, so it must
    // not read the socket: that task might never finish.
    void deliver_on();

    // Closes the socket and tells the owner.
    void close();

    [[nodiscard]] const std::optional<wire::Hello>& hello() const { return hello_; }

private:
    void wait_for_turn();
    Result<bool> deliver();
    Result<bool> read_some(std::size_t& budget);
    Result<void> greet(ByteView payload);
    Result<void> answer(const wire::Hello& theirs);
    Result<void> write_hello();
    std::unique_ptr<Transport> release();
    void fail(const Error& why);

    Peering& peering_;
    Owner& owner_;
    std::unique_ptr<Transport> transport_;
    bool watched_ = false;
    wire::FrameDecoder decoder_{wire::kHelloBytes};
    std::optional<wire::Hello> hello_;
    world::Address from_;
    Bytes hello_left_;
    Alarm alarm_;
    bool waits_for_turn_ = false;
    bool readable_ = false;
    bool hung_up_ = false;
};

}  // namespace distkv::os
