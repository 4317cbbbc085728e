// The type bytes of an RDB. Each names a type, and the form in which it is written.
#pragma once

#include "base/prelude.h"

namespace distkv::migrate::form {

inline constexpr std::uint64_t kString = 0;
inline constexpr std::uint64_t kList = 1;
inline constexpr std::uint64_t kSet = 2;
inline constexpr std::uint64_t kTextScores = 3;
inline constexpr std::uint64_t kHash = 4;
inline constexpr std::uint64_t kBinaryScores = 5;
inline constexpr std::uint64_t kOldModule = 6;
inline constexpr std::uint64_t kModule = 7;
inline constexpr std::uint64_t kHashZipmap = 9;
inline constexpr std::uint64_t kListZiplist = 10;
inline constexpr std::uint64_t kIntset = 11;
inline constexpr std::uint64_t kScoresZiplist = 12;
inline constexpr std::uint64_t kHashZiplist = 13;
inline constexpr std::uint64_t kListOfZiplists = 14;
inline constexpr std::uint64_t kStream = 15;
inline constexpr std::uint64_t kHashListpack = 16;
inline constexpr std::uint64_t kScoresListpack = 17;
inline constexpr std::uint64_t kListOfListpacks = 18;
inline constexpr std::uint64_t kStreamWithCounts = 19;
inline constexpr std::uint64_t kSetListpack = 20;
inline constexpr std::uint64_t kStreamWithServedTimes = 21;
// From here on Redis and Valkey differ. Only Redis's release candidates wrote 22 and 23.
inline constexpr std::uint64_t kValkeyHashWithLifetimes = 22;
inline constexpr std::uint64_t kHashWithLifetimes = 24;
inline constexpr std::uint64_t kHashListpackWithLifetimes = 25;
inline constexpr std::uint64_t kStreamWithProducers = 26;
inline constexpr std::uint64_t kStreamWithReleased = 27;

}  // namespace distkv::migrate::form
