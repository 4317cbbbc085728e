// Sets a price in Virginia, and reads it in Tokyo. Start `distkv dev --resp 7001` first.
#include <iostream>

#include <distkv/client.h>

int main() try {
    using namespace distkv::client;
    using namespace std::chrono_literals;

    Client virginia({"localhost:7001"});
    Client tokyo({"localhost:7003"});
    virginia.set("price", "42");

    // The token takes the write along.
    tokyo.join_session(virginia.session_token());
    std::cout << "price: " << tokyo.get("price", Level::kSession).value_or("none") << "\n";

    // These may be five seconds old, so the cache answers.
    for (int i = 0; i < 1000; ++i) {
        tokyo.get_within("price", 5s);
    }
    std::cout << "hit rate: " << tokyo.counts().hit_rate() << "\n";
} catch (const distkv::client::Error& error) {
    std::cerr << error.what() << "\n";
    return 1;
}
