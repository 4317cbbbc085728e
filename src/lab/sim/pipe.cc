#include "sim/pipe.h"

namespace distkv::sim {
namespace {

// The window between writer and reader: from small up to what Linux gives a busy connection.
constexpr std::size_t kWindowMin = std::size_t{16} << 10;
constexpr std::uint64_t kWindowSteps = 5;

// As in Linux, a writer is woken only when a good part of the window is free.
constexpr std::size_t kRoomShare = 4;

// From single bytes to what a network card takes at once.
constexpr std::uint64_t kSegmentSteps = 16;

// A slow link is fed a little at a time, so that a healing is felt at once.
constexpr Duration kFedAhead = 100ms;

constexpr Duration kSentAgainAfter = 200ms;  // Doubled each time, as TCP does.
constexpr int kSentAgainMost = 6;
constexpr Duration kTriedAgainAfter = 500ms;  // Over a link that is cut.
constexpr Duration kGiveUpAfterMin = 1s;
constexpr Duration kGiveUpAfterMax = 30s;

}  // namespace

Pipe::Pipe(Stage& stage, Fabric& fabric, Way way)
    : stage_(stage),
      fabric_(fabric),
      way_(way),
      window_(kWindowMin << stage.rng.below(kWindowSteps)) {}

void Pipe::put(ByteView bytes) {
    CHECK(bytes.size() <= room() && !finished_);
    in_use_ += bytes.size();
    if (!stopped_) {
        unsent_ += bytes;
    }
}

void Pipe::open() {
    send(Kind::kOpen);
}

void Pipe::finish() {
    CHECK(!finished_);
    finished_ = true;
    end_unsent_ = !stopped_;
}

void Pipe::reset() {
    if (!stopped_) {
        stop();
        send(Kind::kReset);
    }
}

void Pipe::stop() {
    stopped_ = true;
    unsent_.clear();
    end_unsent_ = false;
}

void Pipe::cut_off() {
    stop();
    cut_off_ = true;
    segments_.clear();
    answers_.clear();
}

Bytes Pipe::take(std::size_t bytes_max) {
    Bytes bytes = arrived_.substr(0, bytes_max);
    arrived_.erase(0, bytes.size());
    if (!cut_off_) {
        const LinkShape& back = fabric_.link(way_.to, way_.from);
        last_answer_ =
            std::max(last_answer_, stage_.now() + back.delay + stage_.up_to(back.jitter_max));
        answers_.push_back({.at = last_answer_, .bytes = bytes.size()});
    }
    return bytes;
}

std::optional<TrueTime> Pipe::due() const {
    std::optional<TrueTime> first;
    const auto at_latest = [&first](TrueTime at) { first = first ? std::min(*first, at) : at; };
    if (!unsent_.empty() || end_unsent_) {
        at_latest(std::max(stage_.now(), busy_until_ - kFedAhead));
    }
    if (!segments_.empty()) {
        at_latest(segments_.front().at);
    }
    if (!answers_.empty()) {
        at_latest(answers_.front().at);
    }
    return first;
}

Pipe::News Pipe::step() {
    News news;
    launch();
    while (!segments_.empty() && segments_.front().at <= stage_.now() &&
           passes(way_.from, way_.to, segments_.front().at, segments_give_up_at_)) {
        land(segments_.front(), news);
        segments_.pop_front();
    }
    while (!answers_.empty() && answers_.front().at <= stage_.now() &&
           passes(way_.to, way_.from, answers_.front().at, answers_give_up_at_)) {
        in_use_ -= answers_.front().bytes;
        stage_.trace.add(stage_.now(), TraceKind::kStreamAnswers, way_.from, way_.number);
        answers_.pop_front();
        news.room = room() >= window_ / kRoomShare;
    }
    const auto is_over = [this](const Deadline& end) { return end && *end <= stage_.now(); };
    news.gave_up = is_over(segments_give_up_at_) || is_over(answers_give_up_at_);
    return news;
}

void Pipe::launch() {
    while (!unsent_.empty() && busy_until_ <= stage_.now() + kFedAhead) {
        launch_bytes();
    }
    if (unsent_.empty() && std::exchange(end_unsent_, false)) {
        send(Kind::kEnd);
    }
}

void Pipe::launch_bytes() {
    const std::uint64_t largest = std::uint64_t{1} << stage_.rng.below(kSegmentSteps);
    const std::uint64_t in_a_second = fabric_.bytes_per_second(way_.from, way_.to);
    const std::size_t size =
        std::min<std::uint64_t>({1 + stage_.rng.below(largest), in_a_second, unsent_.size()});
    const bool from_the_end = MUTANT(stream_loses_order_after_a_split) && size < unsent_.size();
    const std::size_t begin = from_the_end ? unsent_.size() - size : 0;
    Bytes bytes = unsent_.substr(begin, size);
    unsent_.erase(begin, size);
    send(Kind::kBytes, std::move(bytes));
}

void Pipe::send(Kind kind, Bytes bytes) {
    if (cut_off_) {
        return;
    }
    const TrueTime at = arrival_of(bytes.size());
    segments_.push_back({.at = at, .kind = kind, .bytes = std::move(bytes)});
}

TrueTime Pipe::arrival_of(std::size_t bytes) {
    const LinkShape& link = fabric_.link(way_.from, way_.to);
    const auto transmission = Duration(static_cast<std::int64_t>(
        bytes * std::nano::den / fabric_.bytes_per_second(way_.from, way_.to)));
    busy_until_ = std::max(busy_until_, stage_.now()) + transmission;
    TrueTime at = busy_until_ + link.delay + stage_.up_to(link.jitter_max);
    if (stage_.strikes(Fault::kNetJitter, stage_.weather.jitter_ppm)) {
        at += stage_.up_to(stage_.weather.jitter_max);
    }
    Duration again = kSentAgainAfter;
    for (int i = 0; i < kSentAgainMost; ++i, again *= 2) {
        if (!stage_.strikes(Fault::kNetLoss, stage_.weather.loss_ppm)) {
            break;
        }
        at += again;
    }
    return last_arrival_ = std::max(last_arrival_, at);
}

void Pipe::land(const Segment& segment, News& news) {
    stage_.trace.add(stage_.now(), TraceKind::kStreamArrives, way_.to,
                     way_.number << 8U | static_cast<std::uint64_t>(segment.kind), segment.bytes);
    switch (segment.kind) {
        case Kind::kOpen:
            news.opened = true;
            break;
        case Kind::kBytes:
            arrived_ += segment.bytes;
            news.bytes = true;
            break;
        case Kind::kEnd:
            ended_ = news.ended = true;
            break;
        case Kind::kReset:
            news.reset = true;
            break;
    }
}

// Returns false if the link is cut, and moves `at` to a retry a little later.
bool Pipe::passes(NodeId from, NodeId to, TrueTime& at, Deadline& gives_up_at) {
    if (!fabric_.is_cut(from, to)) {
        gives_up_at.reset();
        return true;
    }
    if (!gives_up_at) {
        gives_up_at =
            stage_.now() + kGiveUpAfterMin + stage_.up_to(kGiveUpAfterMax - kGiveUpAfterMin);
    }
    at = stage_.now() + 1ns + stage_.up_to(kTriedAgainAfter);
    return false;
}

}  // namespace distkv::sim
