#include "node/access/audit_file.h"

#include "access/users.h"
#include "admin/api/nodes.h"
#include "world/scope.h"
#include "world/signal.h"

namespace distkv::node {

namespace {

constexpr const char* kAuditFile = "audit.log";
constexpr std::uint64_t kAuditFileBytesMax = std::uint64_t{16} << 20;
constexpr std::size_t kUnwrittenBytesMax = std::size_t{1} << 20;
// The daily share of `audit.log` for each user and kind of entry. At this rate, one user needs
// three weeks to fill the shared file.
constexpr std::size_t kAuditShareBytes = std::size_t{256} << 10;
constexpr Duration kAuditShareLasts = std::chrono::hours(24);
constexpr std::uint64_t kOwnAuditFileBytesMax = std::uint64_t{4} << 20;

// Returns the file for entries beyond a user's share. The name of a user may contain slashes and
// dots, so it is escaped.
std::string own_audit_file(const service::AuditEntry& entry) {
    std::string user;
    for (const char c : entry.user) {
        const bool is_plain = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
                              (c >= '0' && c <= '9') || c == '-' || c == '_';
        user += is_plain ? std::string(1, c) : "%" + base::hex({&c, 1});
    }
    return fmt::format("audit-{}-{}.log", entry.kind_name(), user);
}

// Passes entries on to the receiver. They wait here while it is slow or restarts.
class AuditForwarder {
public:
    AuditForwarder(World& world, service::AuditLog& log, AuditReceiver receiver)
        : world_(world), log_(log), receiver_(std::move(receiver)) {}

    void add(const service::AuditEntry& entry, std::uint64_t left_out) {
        if (!receiver_.send) {
            return;
        }
        missing_ += left_out;
        if (bytes_ > kUnwrittenBytesMax) {
            ++missing_;
            ++log_.not_forwarded;
            return;
        }
        wire::Json::Object line = *admin::to_json(admin::audit_info(entry)).members();
        line.emplace_back("node", world_.node().value);
        if (missing_ > 0) {
            line.emplace_back("left_out", std::exchange(missing_, 0));
        }
        bytes_ += unsent_.emplace_back(datagram(entry, wire::Json(std::move(line)).line())).size();
        if (unsent_.size() == 1) {
            sending_.spawn("forward_audit", send_all());
        }
    }

private:
    // JSON escapes line breaks and quotes, and a user's name has no line break. So no text of a
    // client can begin another message or field.
    [[nodiscard]] Bytes datagram(const service::AuditEntry& entry, const std::string& json) const {
        constexpr int kAuthPriv = 10;  // The facility, and the severities, of RFC 5424.
        const int severity = entry.kind == service::AuditEntry::kRefusal ? 4 : 6;
        if (!receiver_.is_journal) {
            return fmt::format("<{}>distkv-audit: {}", (8 * kAuthPriv) + severity, json);
        }
        return fmt::format(
            "SYSLOG_IDENTIFIER=distkv-audit\nSYSLOG_FACILITY={}\nPRIORITY={}\nDISTKV_KIND={}\n"
            "DISTKV_USER={}\nMESSAGE={}\n",
            kAuthPriv, severity, entry.kind_name(),
            access::is_user_name(entry.user) ? entry.user : "", json);
    }

    // A socket may queue only ten datagrams, so the first pauses are short.
    Task<void> send_all() {
        constexpr Duration kPauseMax = 1s;
        for (Duration pause{}; !unsent_.empty();) {
            co_await world_.sleep_for(pause);
            if (const Result<void> sent = receiver_.send(unsent_.front())) {
                bytes_ -= unsent_.front().size();
                unsent_.pop_front();
                pause = {};
            } else if (pause < kPauseMax) {
                pause = std::min<Duration>((2 * pause) + 1ms, kPauseMax);
                if (pause == kPauseMax) {
                    world_.log().warn("audit_not_forwarded", {{"why", sent.error()}});
                }
            }
        }
    }

    World& world_;
    service::AuditLog& log_;
    AuditReceiver receiver_;
    std::deque<Bytes> unsent_;
    std::size_t bytes_ = 0;
    std::uint64_t missing_ = 0;
    world::Scope sending_{world_.scheduler()};
};

// Collects the lines that are still to be written. It is hooked into the audit log for as long as
// it lives.
struct AuditLines {
    AuditLines(World& its_world, service::AuditLog& its_log, AuditForwarder& its_forwarder)
        : world(its_world), log(its_log), forwarder(its_forwarder) {
        log.keep = std::bind_front(&AuditLines::add, this);
    }
    ~AuditLines() { log.keep = nullptr; }
    AuditLines(const AuditLines&) = delete;
    AuditLines& operator=(const AuditLines&) = delete;

    void add(const service::AuditEntry& entry, std::uint64_t left_out) {
        forwarder.add(entry, left_out);
        const std::string own = own_audit_file(entry);
        Share& share = shares[own];
        if (world.mono_now() >= share.ends) {
            share.ends = world.mono_now() + kAuditShareLasts;
            share.bytes = 0;
        }
        const bool is_shared = share.bytes < kAuditShareBytes;
        Bytes& text = unwritten[is_shared ? kAuditFile : own];
        share.missing += left_out;
        if (text.size() > kUnwrittenBytesMax) {
            ++share.missing;
            return;
        }
        wire::Json::Object line = *admin::to_json(admin::audit_info(entry)).members();
        if (share.missing > 0) {
            line.emplace_back("left_out", std::exchange(share.missing, 0));
        }
        share.bytes += is_shared ? wire::Json(line).line().size() : 0;
        if (is_shared && share.bytes >= kAuditShareBytes) {
            line.emplace_back("continued_in", own);
        }
        text += wire::Json(std::move(line)).line() + '\n';
        added.wake_all();
    }

    struct Share {
        MonoTime ends = MonoTime::min();
        std::size_t bytes = 0;
        std::uint64_t missing = 0;
    };

    World& world;
    service::AuditLog& log;
    AuditForwarder& forwarder;
    std::map<std::string, Share> shares;     // By own_audit_file().
    std::map<std::string, Bytes> unwritten;  // By file.
    world::Signal added{world.scheduler()};
};

// Opens the file each time, so that an operator may move it away.
Task<Result<void>> append_audit_lines(world::Disk& disk, std::string name, Bytes lines) {
    const auto file = CO_TRY(co_await disk.open(name, world::OpenMode::kCreate));
    const std::uint64_t before = file->size();
    if (const Result<void> appended = co_await file->append(std::move(lines)); !appended) {
        static_cast<void>(co_await file->truncate(before));
        co_return appended;
    }
    CO_TRY(co_await file->sync());
    if (file->size() >= (name == kAuditFile ? kAuditFileBytesMax : kOwnAuditFileBytesMax)) {
        CO_TRY(co_await disk.rename(name, name + ".1"));
    }
    co_return co_await disk.sync_directory("");
}

}  // namespace

Task<void> write_audit_file(World& world, service::AuditLog& log, AuditReceiver receiver) {
    AuditForwarder forwarder(world, log, std::move(receiver));
    AuditLines lines(world, log, forwarder);
    for (;;) {
        while (lines.unwritten.empty()) {
            co_await lines.added.wait();
        }
        for (auto& [name, text] : lines.unwritten) {
            const std::size_t bytes = text.size();
            const Result<void> written = co_await append_audit_lines(world.disk(), name, text);
            if (written) {
                text.erase(0, bytes);
            } else {
                world.log().warn("audit_not_written", {{"why", written.error()}});
            }
            // The pause keeps the syncs of this file from delaying those of the write-ahead log.
            const auto pause = written ? 100ms : 5s;
            co_await world.sleep_for(pause);
        }
        std::erase_if(lines.unwritten, [](const auto& each) { return each.second.empty(); });
    }
}

}  // namespace distkv::node
