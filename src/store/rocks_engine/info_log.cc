#include "rocks_engine/info_log.h"

#include <cstdarg>
#include <cstdio>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <iomanip>
#include <mutex>
#include <system_error>

namespace distkv::rocks_engine {
namespace {

constexpr std::uintmax_t kInfoLogBytesMax = 4 << 20;  // Then it becomes LOG.old.
constexpr std::size_t kInfoLineBytesMax = 2048;

// Warnings are rare, so each one opens the file anew.
class InfoLog : public rocksdb::Logger {
public:
    explicit InfoLog(std::string path) : Logger(rocksdb::WARN_LEVEL), path_(std::move(path)) {}

    // The headers only repeat the file OPTIONS.
    void LogHeader(const char* /*format*/, va_list /*values*/) override {}

    using Logger::Logv;
    [[gnu::format(printf, 2, 0)]] void Logv(const char* format, va_list values) override {
        std::array<char, kInfoLineBytesMax> line{};
        static_cast<void>(std::vsnprintf(line.data(), line.size(), format, values));
        const std::time_t now = std::time(nullptr);
        std::tm utc{};
        gmtime_r(&now, &utc);
        const std::lock_guard alone(writing_);
        std::error_code error;
        if (std::filesystem::file_size(path_, error) > kInfoLogBytesMax && !error) {
            std::filesystem::rename(path_, path_ + ".old", error);
        }
        std::ofstream(path_, std::ios::app)
            << std::put_time(&utc, "%FT%TZ ") << line.data() << '\n';
    }

private:
    std::string path_;
    std::mutex writing_;
};

}  // namespace

std::shared_ptr<rocksdb::Logger> make_info_log(const std::string& directory) {
    return std::make_shared<InfoLog>(directory + "/LOG");
}

}  // namespace distkv::rocks_engine
