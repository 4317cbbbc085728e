// Feeds arbitrary bytes to the parts that we wrote ourselves: cmsgpack, struct and patterns. The
// first byte says where the format ends and the data begins.

#include "lua/interpreter.h"

namespace {

using namespace distkv;

constexpr ByteView kCode = R"(
    local format, data = ARGV[1], ARGV[2]
    cmsgpack.pack(pcall(cmsgpack.unpack_one, data))
    pcall(struct.unpack, format, data)
    pcall(struct.pack, format, #data, data, -1.5)
    pcall(string.find, data, format)
    pcall(string.gsub, data, format, data)
    return 1)";

class NoCommands final : public lua::Commands {
    Result<void> run(wire::RespArguments, wire::RespVersion, Bytes&) override {
        return base::fail(Errc::kInvalid, "there are no commands");
    }
    [[nodiscard]] bool knows(wire::RespArguments) const override { return false; }
};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    if (size == 0) {
        return 0;
    }
    const ByteView input(reinterpret_cast<const char*>(data) + 1, size - 1);
    const std::size_t cut = std::min<std::size_t>(data[0], input.size());
    const ByteView arguments[] = {input.substr(0, cut), input.substr(cut)};
    lua::Interpreter interpreter;
    NoCommands commands;
    lua::Spent spent;
    Bytes reply;
    wire::RespWriter out(reply);
    const auto ran = interpreter.run({.code = kCode, .arguments = arguments}, commands, spent, out);
    CHECK(!ran || reply == ":1\r\n");
    return 0;
}
