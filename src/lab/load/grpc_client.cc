#include "load/grpc_client.h"

#include <nghttp2/nghttp2.h>

namespace distkv::load {

namespace {

// Far enough below the last stream id for all calls that are made before hear() looks again.
constexpr std::uint32_t kStreamIdMax = 2'000'000'000;

constexpr std::size_t kReplyBytesMax = std::size_t{1} << 20;

constexpr std::array<std::string_view, 17> kStatusNames = {
    "OK",        "CANCELLED",      "UNKNOWN",           "INVALID_ARGUMENT",   "DEADLINE_EXCEEDED",
    "NOT_FOUND", "ALREADY_EXISTS", "PERMISSION_DENIED", "RESOURCE_EXHAUSTED", "FAILED_PRECONDITION",
    "ABORTED",   "OUT_OF_RANGE",   "UNIMPLEMENTED",     "INTERNAL",           "UNAVAILABLE",
    "DATA_LOSS", "UNAUTHENTICATED"};

// A status that has no name stays as the server wrote it.
ByteView status_name(ByteView digits) {
    std::size_t number = kStatusNames.size();
    std::from_chars(digits.data(), digits.data() + digits.size(), number);
    return number < kStatusNames.size() ? kStatusNames[number] : digits;
}

ByteView view_of(const std::uint8_t* bytes, std::size_t size) {
    return {reinterpret_cast<const char*>(bytes), size};
}

// The library neither copies nor changes the two texts.
nghttp2_nv header_field(std::string_view name, std::string_view value) {
    const auto bytes = [](std::string_view text) {
        return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text.data()));
    };
    return {.name = bytes(name),
            .value = bytes(value),
            .namelen = name.size(),
            .valuelen = value.size(),
            .flags = NGHTTP2_NV_FLAG_NO_COPY_NAME | NGHTTP2_NV_FLAG_NO_COPY_VALUE};
}

}  // namespace

// The library calls these from within flush() and hear(). It names only streams that are open, and
// each of those is in calls_.
struct GrpcClient::Callbacks {
    static GrpcClient& client(void* self) { return *static_cast<GrpcClient*>(self); }

    static ssize_t read_request(nghttp2_session*, std::int32_t stream, std::uint8_t* into,
                                std::size_t room, std::uint32_t* flags, nghttp2_data_source*,
                                void* self) {
        Call& call = client(self).calls_.at(stream);
        const std::size_t size = call.request.copy(reinterpret_cast<char*>(into), room, call.sent);
        call.sent += size;
        if (call.sent == call.request.size()) {
            *flags |= NGHTTP2_DATA_FLAG_EOF;
        }
        return static_cast<ssize_t>(size);
    }

    static int on_header(nghttp2_session*, const nghttp2_frame* frame, const std::uint8_t* name,
                         std::size_t name_size, const std::uint8_t* value, std::size_t value_size,
                         std::uint8_t, void* self) {
        if (view_of(name, name_size) == "grpc-status") {
            client(self).calls_.at(frame->hd.stream_id).reply.status =
                status_name(view_of(value, value_size));
        }
        return 0;
    }

    static int on_data(nghttp2_session*, std::uint8_t, std::int32_t stream,
                       const std::uint8_t* data, std::size_t size, void* self) {
        Bytes& message = client(self).calls_.at(stream).reply.message;
        if (message.size() + size > kReplyBytesMax) {
            client(self).give_up(Errc::kCorrupt, "the reply is too long");
        } else {
            message += view_of(data, size);
        }
        return 0;
    }

    static int on_frame(nghttp2_session*, const nghttp2_frame* frame, void* self) {
        if (frame->hd.type == NGHTTP2_GOAWAY) {
            client(self).give_up(Errc::kUnknown, "the server closed the connection");
        }
        return 0;
    }

    static int on_close(nghttp2_session*, std::int32_t stream, std::uint32_t, void* self) {
        auto call = client(self).calls_.extract(stream);
        if (call && !client(self).error_) {
            client(self).replies_.push_back(std::move(call.mapped().reply));
        }
        return 0;
    }
};

GrpcClient::GrpcClient() {
    nghttp2_session_callbacks* callbacks = nullptr;
    CHECK(nghttp2_session_callbacks_new(&callbacks) == 0);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, Callbacks::on_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, Callbacks::on_data);
    nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, Callbacks::on_frame);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, Callbacks::on_close);
    CHECK(nghttp2_session_client_new(&session_, callbacks, this) == 0);
    nghttp2_session_callbacks_del(callbacks);

    // The widest windows there are: the server must never wait for us.
    const std::array<nghttp2_settings_entry, 2> settings = {
        {{NGHTTP2_SETTINGS_ENABLE_PUSH, 0},
         {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, NGHTTP2_MAX_WINDOW_SIZE}}};
    CHECK(nghttp2_submit_settings(session_, 0, settings.data(), settings.size()) == 0);
    CHECK(nghttp2_session_set_local_window_size(session_, 0, 0, NGHTTP2_MAX_WINDOW_SIZE) == 0);
}

GrpcClient::~GrpcClient() {
    nghttp2_session_del(session_);
}

void GrpcClient::call(std::string_view method, Bytes message, std::uint64_t tag) {
    const std::array fields = {header_field(":method", "POST"),
                               header_field(":scheme", "http"),
                               header_field(":path", method),
                               header_field(":authority", "etcd"),
                               header_field("content-type", "application/grpc"),
                               header_field("te", "trailers")};
    const nghttp2_data_provider body{.source = {}, .read_callback = Callbacks::read_request};
    const std::int32_t stream =
        nghttp2_submit_request(session_, nullptr, fields.data(), fields.size(), &body, nullptr);
    CHECK(stream > 0);
    calls_.emplace(stream, Call{.request = std::move(message), .reply = {.tag = tag}});
}

void GrpcClient::flush(Bytes& out) {
    const std::uint8_t* bytes = nullptr;
    while (const ssize_t size = nghttp2_session_mem_send(session_, &bytes)) {
        CHECK(size > 0);  // It fails only without memory.
        out += view_of(bytes, static_cast<std::size_t>(size));
    }
}

Result<std::optional<GrpcReply>> GrpcClient::hear(ByteView& in, Bytes& out) {
    if (const ByteView bytes = std::exchange(in, {}); !bytes.empty() && !error_) {
        const ssize_t taken = nghttp2_session_mem_recv(
            session_, reinterpret_cast<const std::uint8_t*>(bytes.data()), bytes.size());
        if (taken >= 0) {
            flush(out);
        }
        // After most mistakes of the server, the library says goodbye and stops reading.
        if (taken < 0 || nghttp2_session_want_read(session_) == 0) {
            give_up(Errc::kCorrupt, "HTTP/2 protocol error");
        }
        if (nghttp2_session_get_next_stream_id(session_) > kStreamIdMax) {
            give_up(Errc::kUnknown, "the connection has run out of stream ids");
        }
    }
    if (!replies_.empty()) {
        GrpcReply reply = std::move(replies_.front());
        replies_.pop_front();
        return reply;
    }
    if (error_) {
        return std::unexpected(*error_);
    }
    return std::nullopt;
}

void GrpcClient::give_up(Errc code, std::string_view why) {
    if (!error_) {
        error_ = {.code = code, .detail = std::string(why)};
    }
}

}  // namespace distkv::load
