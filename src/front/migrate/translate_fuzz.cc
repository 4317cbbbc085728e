// Whatever a source sends is translated or refused, without a crash. So is any note.
#include "migrate/translate.h"

#include "migrate/note.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace distkv;
    const ByteView bytes(reinterpret_cast<const char*>(data), size);
    static_cast<void>(migrate::decode_note(bytes));
    wire::RespRequestDecoder decoder({});
    decoder.feed(bytes);
    migrate::Databases databases;
    for (wire::RespArguments words;
         decoder.find(words) == wire::RespRequestDecoder::Found::kRequest;) {
        static_cast<void>(migrate::translate(words, databases));
    }
    return 0;
}
