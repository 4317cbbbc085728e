// The protocols that a node speaks, without the sockets: frames between nodes, RESP and HTTP.
//
// These decoders are the first code that a stranger's bytes reach. So each is a pure object that is
// fed bytes and hands out messages, a style known as sans-IO. The same code then runs on a real
// socket, in the simulator and under a fuzzer. What holds for all of them:
//   - The result depends on the bytes alone, never on the pieces in which they arrive.
//   - Sizes are bounded (base/limits.h), and a byte is moved at most a constant number of times.
//   - An error is final. No decoder tries to find the next message behind a damaged one.
//
// Most messages are views of the decoder's buffer. Each header says how long they stay valid.
//
//   receive_buffer.h  the buffer of all decoders
//   frame.h           checksummed frames between nodes, and the hello that opens a connection
//   resp.h, resp/     requests and replies in the protocol of Redis
//   http.h, http/     requests and responses of HTTP/1.1
//   json.h, base64.h  JSON, and bytes as text
//   crypto.h          digests and signatures
#pragma once
