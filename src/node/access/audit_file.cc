#include "node/access/audit_file.h"

#include <utility>

#include "admin/api/audit.h"
#include "world/signal.h"

namespace distkv::node {

using base::Result;
using world::Task;

namespace {

constexpr const char* kAuditFile = "audit.log";
constexpr std::uint64_t kAuditFileBytesMax = std::uint64_t{16} << 20;
constexpr std::size_t kUnwrittenBytesMax = std::size_t{1} << 20;

// Collects lines for as long as it lives.
struct AuditLines {
    AuditLines(world::World& world, service::AuditLog& its_log)
        : log(its_log), added(world.scheduler()) {
        log.keep = [this](const service::AuditEntry& entry, std::uint64_t left_out) {
            missing += left_out;
            if (text.size() > kUnwrittenBytesMax) {
                ++missing;
                return;
            }
            wire::Json::Object line = *admin::to_json(admin::audit_info(entry)).members();
            if (missing > 0) {
                line.emplace_back("left_out", std::exchange(missing, 0));
            }
            text += wire::Json(std::move(line)).line() + '\n';
            added.wake_all();
        };
    }
    ~AuditLines() { log.keep = nullptr; }
    AuditLines(const AuditLines&) = delete;
    AuditLines& operator=(const AuditLines&) = delete;

    service::AuditLog& log;
    base::Bytes text;
    std::uint64_t missing = 0;
    world::Signal added;
};

// Opens the file each time, so that an operator may move it away.
Task<Result<void>> append_audit_lines(world::Disk& disk, base::Bytes lines) {
    const auto file = CO_TRY(co_await disk.open(kAuditFile, world::OpenMode::kCreate));
    const std::uint64_t before = file->size();
    if (const Result<void> appended = co_await file->append(std::move(lines)); !appended) {
        static_cast<void>(co_await file->truncate(before));
        co_return appended;
    }
    CO_TRY(co_await file->sync());
    if (file->size() >= kAuditFileBytesMax) {
        CO_TRY(co_await disk.rename(kAuditFile, std::string(kAuditFile) + ".1"));
    }
    co_return co_await disk.sync_directory("");
}

}  // namespace

Task<void> write_audit_file(world::World& world, service::AuditLog& log) {
    using namespace std::chrono_literals;
    AuditLines lines(world, log);
    for (;;) {
        while (lines.text.empty()) {
            co_await lines.added.wait();
        }
        const std::size_t bytes = lines.text.size();
        const Result<void> written = co_await append_audit_lines(world.disk(), lines.text);
        if (written) {
            lines.text.erase(0, bytes);
        } else {
            world.log().warn("audit_not_written", {{"why", written.error()}});
        }
        co_await world.sleep_for(written ? 100ms : 5s);  // Its syncs must not crowd out the log's.
    }
}

}  // namespace distkv::node
