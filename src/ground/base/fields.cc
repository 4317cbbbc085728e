#include "base/prelude.h"

namespace distkv::base {

void FieldReader::any_varint(std::uint64_t& value, std::uint64_t max, std::string_view name) {
    Result<std::uint64_t> read = in_.varint();
    if (read && *read > max) {
        out_of_range(*read, 0, max, name);
        return;
    }
    take(std::move(read), value, name);
}

void FieldReader::refuse_byte(std::uint8_t first, std::uint8_t last, std::string_view name) {
    Result<std::uint8_t> read = in_.fixed<std::uint8_t>();
    read ? out_of_range(*read, first, last, name) : fail(std::move(read).error(), name);
}

void FieldReader::refuse_version(std::uint8_t known_max) {
    fail(in_.version(known_max).error());
}

void FieldReader::any_sized(ByteView& value, std::uint64_t bytes_max, std::string_view name) {
    take(in_.bytes(bytes_max), value, name);
}

std::uint64_t FieldReader::any_count(std::uint64_t count_max, std::string_view name) {
    std::uint64_t found = 0;
    if (ok()) {
        any_varint(found, count_max, {});
        if (!ok()) {
            name_error(std::string(name) + " count");
        }
    }
    return found;
}

bool FieldReader::marker(std::uint8_t code, bool /*is_there*/) {
    return in_.rest().starts_with(static_cast<char>(code)) && in_.fixed<std::uint8_t>();
}

void FieldReader::fail(Error&& error, std::string_view name) {
    in_ = Decoder({});
    if (ok()) {
        error_ = std::move(error);
        name_error(name);
    }
}

void FieldReader::refuse(std::string_view why) {
    fail({Errc::kCorrupt, std::string(why)});
}

void FieldReader::out_of_range(std::uint64_t found, std::uint64_t first, std::uint64_t last,
                               std::string_view name) {
    const std::string bound =
        found < first ? " is below " + std::to_string(first) : " is above " + std::to_string(last);
    fail({Errc::kCorrupt, std::to_string(found) + bound}, name);
}

void FieldReader::name_error(std::string_view name) {
    if (!name.empty()) {
        error_->detail.insert(0, std::string(name) + ": ");
    }
}

void FieldReader::name_item(std::string_view name, std::uint64_t index) {
    name_error(std::string(name) + " " + std::to_string(index));
}

std::unexpected<Error> FieldReader::error(std::string_view name) && {
    name_error(name);
    return std::unexpected(*std::move(error_));
}

}  // namespace distkv::base
