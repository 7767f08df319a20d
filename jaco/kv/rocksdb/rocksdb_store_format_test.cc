#include "jaco/kv/rocksdb/rocksdb_store_format.h"

#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/kv/store/store.h"
#include "jaco/raft/types.h"
#include "jaco/storage/damage.h"

namespace jaco::kv {
namespace {

std::string IndexKey(absl::string_view key, Place place) {
  std::string bytes;
  AppendTerminatedKey(key, &bytes);
  AppendPlace(place, &bytes);
  return bytes;
}

std::string Beyond(absl::string_view key) {
  std::string bytes;
  AppendKeyUpperBound(key, &bytes);
  return bytes;
}

const std::vector<std::string>& SortedKeys() {
  static const auto* const kKeys =
      new std::vector<std::string>{"",
                                   std::string("\0", 1),
                                   std::string("\0\0", 2),
                                   std::string("\0\1", 2),
                                   std::string("\0\xff", 2),
                                   "\1",
                                   "a",
                                   std::string("a\0", 2),
                                   std::string("a\0b", 3),
                                   "a\1",
                                   "aa",
                                   "b",
                                   "\xff",
                                   "\xff\xff"};
  return *kKeys;
}

TEST(RocksDbStoreFormatTest, KeysWithPlacesSortAsKeysDo) {
  std::string last;
  for (const std::string& key : SortedKeys()) {
    for (const Place place : {Place{0, 0}, Place{1, 7}, Place{1, 256},
                              Place{255, 0}, Place{256, 0}}) {
      const std::string bytes = IndexKey(key, place);
      EXPECT_LT(last, bytes);
      last = bytes;
      std::string decoded_key;
      Place decoded_place;
      ASSERT_TRUE(DecodeIndexKey(bytes, &decoded_key, &decoded_place));
      EXPECT_EQ(decoded_key, key);
      EXPECT_EQ(decoded_place, place);
    }
    EXPECT_LT(last, Beyond(key));
    last = Beyond(key);
  }
}

TEST(RocksDbStoreFormatTest, RowsRoundTrip) {
  const Row row{.create_revision = 3,
                .mod_revision = 9,
                .version = 4,
                .lease = -7,
                .value = std::string("v\0", 2)};
  std::string bytes;
  AppendRow(row, &bytes);
  Row decoded;
  ASSERT_TRUE(DecodeRow(bytes, &decoded));
  EXPECT_EQ(decoded, row);
  EXPECT_FALSE(DecodeRow(absl::string_view(bytes).substr(0, 31), &decoded));

  for (const std::optional<Row>& before :
       {std::optional<Row>(), std::optional<Row>(row)}) {
    std::string undo_bytes;
    AppendUndo("key", before, &undo_bytes);
    const std::optional<Undo> undo = DecodeUndo(undo_bytes);
    ASSERT_TRUE(undo.has_value());
    EXPECT_EQ(undo->key, "key");
    EXPECT_EQ(undo->before, before);
  }
  EXPECT_EQ(DecodeUndo("key"), std::nullopt);
}

TEST(RocksDbStoreFormatTest, HeaderRoundTripsOrIsRejected) {
  const Header header{
      .applied = raft::LogIndex(5), .revision = 4, .compacted = 2};
  std::string bytes = EncodeHeader(header);
  EXPECT_EQ(*DecodeHeader(bytes, "d"), header);
  EXPECT_TRUE(storage::IsDamage(DecodeHeader(bytes + "x", "d").status()));
  EXPECT_TRUE(storage::IsDamage(
      DecodeHeader(bytes.substr(0, bytes.size() - 1), "d").status()));
  Header partial = header;
  partial.partial_changes = 3;
  EXPECT_EQ(*DecodeHeader(EncodeHeader(partial), "d"), partial);
  EXPECT_EQ(bytes[8], 1);
  EXPECT_EQ(EncodeHeader(partial)[8], 2) << "which earlier releases refuse";
  bytes[8] = 3;
  EXPECT_EQ(
      DecodeHeader(bytes, "d").status(),
      absl::FailedPreconditionError(
          "d: key store format version 3, this build knows only 1 and 2"));
}

}  // namespace
}  // namespace jaco::kv
