// client_bench NODE CACHE_BYTES SECONDS: 95 % reads, of which 80 % are of a hundred keys that stay
// cached. Prints one line of JSON.
#include "distkv/client.h"

#include <iostream>
#include <random>

int main(int count, char** words) {
    using Clock = std::chrono::steady_clock;
    if (count != 4) {
        std::cerr << "usage: client_bench NODE CACHE_BYTES SECONDS\n";
        return 2;
    }
    distkv::client::Options options;
    options.cache_bytes = std::stoull(words[2]);
    distkv::client::Client client({words[1]}, options);
    std::mt19937 random(1);
    const auto key_among = [&](unsigned keys) { return "key" + std::to_string(random() % keys); };
    const std::string value(100, 'v');
    std::chrono::duration<double, std::micro> reading{};
    double requests = 0;
    for (const auto end = Clock::now() + std::chrono::seconds(std::stoi(words[3]));
         Clock::now() < end; ++requests) {
        if (random() % 20 == 0) {
            client.set(key_among(100'000), value);
            continue;
        }
        const std::string key = key_among(random() % 5 == 0 ? 100'000 : 100);
        const auto began = Clock::now();
        client.get_within(key, std::chrono::seconds(1));
        reading += Clock::now() - began;
    }
    const distkv::client::Counts& counts = client.counts();
    const auto reads = static_cast<double>(counts.hits + counts.misses);
    std::cout << R"({"hit_rate":)" << counts.hit_rate() << R"(,"reads":)" << reads
              << R"(,"requests":)" << requests << R"(,"round_trips":)" << counts.round_trips
              << R"(,"read_us":)" << reading.count() / reads << "}\n";
}
