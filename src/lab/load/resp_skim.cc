#include "load/resp_skim.h"

#include "wire/resp.h"

namespace distkv::load {

namespace {

constexpr std::size_t kLineBytesMax = base::limits::kRespReplyLineBytesMax;
constexpr ByteView kTypes = "+-:$*";

}  // namespace

Result<std::optional<RespSkimmer::Reply>> RespSkimmer::next(ByteView& in) {
    if (broken_) {
        return fail(Errc::kCorrupt, "a reply after an invalid one");
    }
    broken_ = true;  // Reset below, unless an error returns early.
    if (missing_ == 0) {
        items_ = 0;
    }
    do {
        if (skipping_ == 0) {
            ByteView line;
            if (!TRY(take_line(in, line))) {
                broken_ = false;
                return std::nullopt;
            }
            TRY(begin_value(line));
        }
        if (!TRY(take_bulk(in))) {
            broken_ = false;
            return std::nullopt;
        }
        --missing_;
    } while (missing_ > 0);
    broken_ = false;
    return reply_;
}

// Returns false, and keeps the partial line in held_, if the line is not complete yet.
Result<bool> RespSkimmer::take_line(ByteView& in, ByteView& line) {
    if (std::exchange(held_is_over_, false)) {
        held_.clear();
    }
    for (;;) {
        const bool held = !held_.empty();
        if (held) {
            const std::size_t end = std::min(in.size(), in.find('\n') + 1);
            held_.append(in.substr(0, end > 0 ? end : in.size()));
            in.remove_prefix(end > 0 ? end : in.size());
        }
        std::size_t next = 0;
        switch (wire::take_resp_line(held ? held_ : in, kLineBytesMax, line, next)) {
            case wire::RespLine::kWhole:
                held_is_over_ = held;
                in.remove_prefix(held ? 0 : next);
                return true;
            case wire::RespLine::kTooLong:
                return fail(Errc::kCorrupt, "a reply with a line that is too long");
            case wire::RespLine::kBareReturn:
                return fail(Errc::kCorrupt, "a reply with a CR without an LF");
            case wire::RespLine::kNothingYet:
                break;
        }
        if (!held) {
            held_ = std::exchange(in, {});
        }
        if (in.empty()) {
            return false;
        }
    }
}

// `line` is the first line of a value.
Result<void> RespSkimmer::begin_value(ByteView line) {
    if (line.empty() || kTypes.find(line[0]) == ByteView::npos) {
        return fail(Errc::kCorrupt, "a reply of an unknown type");
    }
    const char type = line[0];
    const ByteView rest = line.substr(1);
    const bool is_whole = type != '$' && type != '*';
    std::int64_t announced = -1;
    if (!is_whole) {
        const std::int64_t max = type == '$' ? base::limits::kRespReplyBytesMax
                                             : base::limits::kRespReplyItemsMax - items_;
        announced = wire::parse_resp_integer(rest).value_or(-2);
        if (announced < -1 || announced > max) {
            return fail(Errc::kCorrupt, "a reply with an invalid length");
        }
    }
    if (missing_ == 0) {
        missing_ = 1;
        reply_ = {.type = type, .is_null = !is_whole && announced < 0, .line = {}};
        if (is_whole) {
            reply_.line = rest;
        }
    }
    if (type == '$' && announced >= 0) {
        skipping_ = static_cast<std::size_t>(announced) + wire::kEndBytes;
    } else if (type == '*' && announced > 0) {
        missing_ += static_cast<std::size_t>(announced);
        items_ += static_cast<std::size_t>(announced);
    }
    return {};
}

// Skips the rest of a bulk, if there is one. Returns false if more bytes are needed.
Result<bool> RespSkimmer::take_bulk(ByteView& in) {
    if (skipping_ > wire::kEndBytes) {
        const std::size_t bytes = std::min(skipping_ - wire::kEndBytes, in.size());
        skipping_ -= bytes;
        in.remove_prefix(bytes);
    }
    for (; skipping_ > 0 && !in.empty(); --skipping_, in.remove_prefix(1)) {
        if (in[0] != (skipping_ == wire::kEndBytes ? '\r' : '\n')) {
            return fail(Errc::kCorrupt, "a reply with a bulk that does not end where it should");
        }
    }
    return skipping_ == 0;
}

}  // namespace distkv::load
