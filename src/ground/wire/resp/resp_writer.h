// Appends replies to the bytes that will be sent to one client, in the version that it understands.
// Callers say what they mean; what version 2 has no word for becomes what Redis sends there:
//
//                        3                    2
//     null               _                    $-1
//     boolean            #t                   :1
//     double             ,1.5                 $3 1.5
//     big number         (123                 $3 123
//     verbatim           =8 txt:text          $4 text
//     map of n           %n                   *2n
//     set, push of n     ~n, >n               *n
//     attribute          |n                   nothing
//
// After an array, map, set, push or attribute of n items, the caller must write those items. The
// writer does not count them.
#pragma once

#include "wire/resp.h"

namespace distkv::wire {

class RespWriter {
public:
    // `out` must outlive the writer. It may be replaced by an empty one after it was sent.
    explicit RespWriter(Bytes& out, RespVersion version = RespVersion::k2)
        : out_(out), version_(version) {}

    [[nodiscard]] RespVersion version() const { return version_; }
    void set_version(RespVersion version) { version_ = version; }

    // One line. CR and LF inside become blanks, so that no text can pretend to be another reply.
    void simple(ByteView text);
    // "ERR what is wrong": a code in capitals that clients tell errors apart by, then text.
    void error(ByteView code_and_text);
    [[nodiscard]] std::size_t errors() const { return codes_.size(); }  // Written so far.
    [[nodiscard]] const std::vector<Bytes>& error_codes() const { return codes_; }

    void integer(std::int64_t value);
    void bulk(ByteView bytes);
    void null();
    void null_array();  // For an aborted EXEC: version 2 has a separate null for it.
    void boolean(bool value);
    // As "%.17g", like Redis 7.0: integers below 1e17 have no exponent. "inf", "-inf", "nan".
    void real(double value);
    void big_number(ByteView digits);
    // `format` has three letters, "txt" or "mkd".
    void verbatim(ByteView format, ByteView text);

    // Appends a whole reply that another writer of the same version has made.
    void encoded(ByteView reply) {
        if (reply.starts_with('-')) {
            note_error(reply.substr(1));
        }
        out_ += reply;
    }
    [[nodiscard]] std::size_t bytes() const { return out_.size(); }
    void take_back_to(std::size_t bytes) { out_.resize(bytes); }

    void array(std::size_t items) { header('*', items); }
    void map(std::size_t pairs);
    void set(std::size_t items);
    void push(std::size_t items);
    // Begins pairs that describe the reply after them. Returns false, and writes nothing, if the
    // client knows no attributes. The caller must then skip the pairs.
    [[nodiscard]] bool attribute(std::size_t pairs);

private:
    void note_error(ByteView code_and_text);
    void header(char type, std::uint64_t count);
    void line(char type, ByteView text);

    Bytes& out_;
    RespVersion version_;
    std::vector<Bytes> codes_;
};

}  // namespace distkv::wire
