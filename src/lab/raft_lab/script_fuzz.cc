// No script may make a core break its invariants, or make the lab break the contract of an owner.
#include "raft_lab/script.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace distkv;
    std::string_view text(reinterpret_cast<const char*>(data), size);
    raft_lab::Script script;
    // This many of the most expensive lines take a second under the sanitizers.
    constexpr std::size_t kLines = 100;
    for (std::size_t n = 0; n < kLines && !text.empty(); ++n) {
        const std::size_t end = std::min(text.find('\n'), text.size());
        const std::string_view line = text.substr(0, end);
        text.remove_prefix(std::min(end + 1, text.size()));
        // Go on after an error, because the next line may be valid.
        if (const auto done = script.take(line); !done) {
            CHECK(done.error().detail.starts_with("line "));
            CHECK(done.error().detail.find("; expected ") != std::string::npos);
        }
        static_cast<void>(script.lab().take_trace());
    }
    for (const std::string& line : script.lab().describe()) {
        CHECK(line.starts_with("{\"id\":") && line.ends_with('}'));
    }
    return 0;
}
