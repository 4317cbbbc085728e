// Decodes HTTP/1.1 responses from a stream that arrives in pieces of any size. For a client's side:
// joining a cluster, benchmarks, tests. Interim responses (100 Continue) are skipped.
#pragma once

#include "wire/http.h"
#include "wire/http/http_message.h"

namespace distkv::wire {

struct HttpResponse {
    int status = 0;
    HttpFields fields;
    ByteView body;
    bool keep_alive = true;  // If false, this connection takes no more requests.
};

class HttpResponseDecoder {
public:
    explicit HttpResponseDecoder(HttpLimits limits = {}) : reader_(limits) {}

    std::span<char> space(std::size_t bytes_min) { return reader_.buffer().space(bytes_min); }
    void filled(std::size_t bytes) { reader_.buffer().filled(bytes); }
    void feed(ByteView bytes) { reader_.buffer().feed(bytes); }

    // The next response answers a HEAD: it describes a body that does not come.
    void expect_head_only() { head_only_ = true; }

    // Call at the end of the stream, which ends a body without a length.
    void close() { reader_.close(); }

    // Returns the next whole response, valid until the next call of any member, or nullopt if more
    // bytes are needed. Fails with kCorrupt, for good, if this is no HTTP or exceeds the limits.
    Result<std::optional<HttpResponse>> next();

private:
    void judge_line();
    void judge_head();

    HttpMessageReader reader_;
    int status_ = 0;
    bool keep_alive_ = true;
    bool is_1_0_ = false;
    bool head_only_ = false;
    bool must_be_dropped_ = false;  // The current response has been handed out.
};

}  // namespace distkv::wire
