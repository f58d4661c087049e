// Tests the encoding of the delivery positions.
#include "delivery/positions.h"

#include <gtest/gtest.h>

#include <string>

#include "base/hex.h"
#include "chat/model/cluster_record.h"

namespace parley::delivery {
namespace {

Positions sample_positions() {
  return {.shared = base::Position(9),
          .lagging = {{chat::ReceiverId(2), base::Position(7)}},
          .set_aside = {{chat::ReceiverId(3), chat::MessageId(5), 0x0102}},
          .expired = 4,
          .last_expired_unix_ms = 0x0304};
}

// A newer release must be able to resume from this record, so these bytes must not change.
TEST(DeliveryPositions, EncodingIsStable) {
  const std::string bytes = encode(sample_positions());
  EXPECT_EQ(base::to_hex(bytes),
            "01"
            "0900000000000000"
            "0100000002000000000000000700000000000000"
            "01000000030000000000000005000000000000000201000000000000"
            "0400000000000000"
            "0403000000000000");
  EXPECT_EQ(decode_positions(bytes), sample_positions());
}

TEST(DeliveryPositions, MissingRecordMeansThatNothingWasDelivered) {
  EXPECT_EQ(decode_positions(""), Positions());
}

TEST(DeliveryPositions, LargestValueFitsIntoAClusterRecord) {
  Positions positions = sample_positions();
  positions.lagging.resize(Positions::kMaxLagging);
  positions.set_aside.resize(Positions::kMaxSetAside);
  const std::string bytes = encode(positions);
  EXPECT_LE(bytes.size(), chat::kMaxRecordValueBytes);
  EXPECT_TRUE(decode_positions(bytes) == positions);
}

TEST(DeliveryPositions, DamagedBytesAreRejected) {
  const std::string bytes = encode(sample_positions());
  for (std::size_t size = 1; size < bytes.size(); ++size) {
    EXPECT_FALSE(decode_positions(bytes.substr(0, size))) << "cut to " << size << " bytes";
  }
  EXPECT_FALSE(decode_positions(bytes + "x"));
  // Each iteration damages one byte. The offsets are those of the version, and of the highest bytes of three
  // numbers: the field `shared`, the length of the list `lagging`, and `last_expired_unix_ms`.
  for (const std::size_t at : {std::size_t{0}, std::size_t{8}, std::size_t{12}, bytes.size() - 1}) {
    std::string damaged = bytes;
    damaged[at] = '\x7f';
    EXPECT_FALSE(decode_positions(damaged)) << "changed byte " << at;
  }
}

}  // namespace
}  // namespace parley::delivery
