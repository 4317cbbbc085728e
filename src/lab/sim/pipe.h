// One direction of a connection, as two kernels and the link between them carry it: bytes in order,
// in segments of any size. What faults do to frames they do to segments, as TCP shows it:
//
//     lost, held up, slow      the segment, and all behind it, comes later
//     repeated, overtaken      TCP hides it
//     cut                      tried again until the link is whole, or until patience ends
//
//     put() ─► unsent ─ launch ─► on the way ─ land ─► arrived ─► take()
//       ▲                                                           │
//       └── room ◄────────────── answers on the way ◄───────────────┘
//
// A pipe does nothing by itself: its owner calls step() at the time that due() returns.
#pragma once

#include "sim/fabric.h"
#include "sim/stage.h"

namespace distkv::sim {

class Pipe {
public:
    struct Way {
        NodeId from;
        NodeId to;
        std::uint64_t number;  // Identifies the pipe in the trace.
    };
    Pipe(Stage& stage, Fabric& fabric, Way way);

    // The writer's end. At most `room` bytes may be put; the rest waits until the reader has taken
    // some, and its answer has come back.
    [[nodiscard]] std::size_t room() const { return window_ - in_use_; }
    void put(ByteView bytes);
    void open();    // Sends or answers a connection request; the first segment.
    void finish();  // Ends the stream after all bytes that were put.
    void reset();   // Ends the stream after the bytes in flight; drops the rest.
    void stop();    // Nothing more leaves this end.

    // The reader's end.
    [[nodiscard]] Bytes take(std::size_t bytes_max);
    [[nodiscard]] std::size_t unread() const { return arrived_.size(); }
    [[nodiscard]] bool ended() const { return ended_; }
    [[nodiscard]] bool finished() const { return finished_; }  // By the writer.

    [[nodiscard]] std::optional<TrueTime> due() const;

    // What happened during a step.
    struct News {
        bool opened = false;
        bool bytes = false;
        bool ended = false;
        bool reset = false;
        bool room = false;
        bool gave_up = false;
    };
    News step();

    // Drops everything but what has arrived. Nothing comes through any more, nothing is due, and
    // what is put is lost.
    void cut_off();

private:
    enum class Kind : std::uint8_t { kOpen, kBytes, kEnd, kReset };
    struct Segment {
        TrueTime at;
        Kind kind;
        Bytes bytes;
    };
    struct Answer {
        TrueTime at;
        std::size_t bytes;
    };
    using Deadline = std::optional<TrueTime>;  // nullopt while nothing is held up.

    void launch();
    void launch_bytes();
    void send(Kind kind, Bytes bytes = {});
    TrueTime arrival_of(std::size_t bytes);
    void land(const Segment& segment, News& news);
    bool passes(NodeId from, NodeId to, TrueTime& at, Deadline& gives_up_at);

    Stage& stage_;
    Fabric& fabric_;
    Way way_;
    std::size_t window_;
    std::size_t in_use_ = 0;  // Put, and not known to be taken.
    Bytes unsent_;
    std::deque<Segment> segments_;
    std::deque<Answer> answers_;
    Bytes arrived_;
    TrueTime busy_until_{};
    TrueTime last_arrival_{};
    TrueTime last_answer_{};
    Deadline segments_give_up_at_;
    Deadline answers_give_up_at_;
    bool finished_ = false;
    bool end_unsent_ = false;
    bool stopped_ = false;  // Bytes that are put are no longer sent.
    bool cut_off_ = false;  // Nothing at all is sent any more.
    bool ended_ = false;
};

}  // namespace distkv::sim
