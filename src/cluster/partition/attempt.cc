#include "partition/attempt.h"

#include <string>
#include <utility>

#include "base/format.h"
#include "base/limits.h"

namespace distkv::partition {

base::Result<void> add_answer(model::OpReply answer, std::size_t& bytes, model::Reply& reply) {
    bytes += model::bytes_max_of(answer);
    if (bytes > base::limits::kRequestBytesMax) {
        return base::fail(base::Errc::kInvalid,
                          fmt::format("the reply would exceed {} bytes; read fewer keys at once",
                                      base::limits::kRequestBytesMax));
    }
    reply.answers.push_back(std::move(answer));
    return {};
}

}  // namespace distkv::partition
