// Tests cluster records: compare-and-set, repeated commands, limits, and the record that marks a restored
// cluster as a rehearsal.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/chat/chat_harness.h"

namespace parley::chat::testing {
namespace {

class ClusterRecords : public ::testing::Test {
 protected:
  CommandResult write(const std::string& name, const std::string& value, Position expected = {}) {
    return harness_.apply(WriteRecord{harness_.new_request_key(), name, value, expected});
  }
  std::optional<ClusterRecord> read(const std::string& name) { return harness_.read().record(name).value(); }
  std::vector<std::string> names_with_prefix(const std::string& prefix) {
    const std::vector<ClusterRecord> records = harness_.read().records(prefix).value();
    std::vector<std::string> names;
    for (const ClusterRecord& record : records) {
      names.push_back(record.name);
    }
    return names;
  }

  ChatHarness harness_;
};

TEST_F(ClusterRecords, AnOlderStateHasNoRecordsUntilTheFirstWriteRaisesItsFormat) {
  EXPECT_EQ(read("a"), std::nullopt);
  EXPECT_THAT(names_with_prefix(""), ::testing::IsEmpty());
  const std::string binary("\0\xff value", 8);
  const Position version = write("a", binary).position;
  EXPECT_EQ(harness_.machine().format(), StateFormat::v6_cluster_records);
  EXPECT_EQ(read("a"), (ClusterRecord{"a", binary, version}));
}

TEST_F(ClusterRecords, OnlyAWriteWithTheCurrentVersionSucceeds) {
  EXPECT_EQ(write("a", "too early", Position(1)).verdict, Verdict::record_changed);
  const Position first = write("a", "first").position;
  EXPECT_EQ(write("a", "first").verdict, Verdict::record_changed) << "another node wrote the same value";
  const CommandResult emptied = write("a", "", first);
  EXPECT_EQ(emptied.verdict, Verdict::done);
  EXPECT_EQ(to_error(write("a", "late", first)).reason, "RECORD_CHANGED");
  EXPECT_EQ(read("a"), (ClusterRecord{"a", "", emptied.position}));
}

TEST_F(ClusterRecords, ARepeatedWriteGetsItsFirstResultEvenAfterALaterWrite) {
  const Position first = write("a", "first").position;
  const Position second = write("a", "second", first).position;
  const CommandResult repeated = harness_.apply_again(first.value());
  EXPECT_EQ(repeated.verdict, Verdict::done);
  EXPECT_EQ(repeated.position, first);
  EXPECT_EQ(read("a"), (ClusterRecord{"a", "second", second}));
}

TEST_F(ClusterRecords, APrefixSelectsNamesLiterally) {
  for (const char* name : {"a/~", "a/b", "a/", "a0", "a", "A/c", "a%"}) {
    write(name, "value");
  }
  EXPECT_THAT(names_with_prefix("a/"), ::testing::ElementsAre("a/", "a/b", "a/~"));
  EXPECT_THAT(names_with_prefix("a%"), ::testing::ElementsAre("a%"));
  EXPECT_EQ(names_with_prefix("").size(), 7U);
}

TEST_F(ClusterRecords, AFullTableRefusesOnlyNewNames) {
  Position version;
  for (std::int64_t number = 1; number <= kMaxRecords; ++number) {
    const CommandResult result = write(std::to_string(number), "value");
    ASSERT_EQ(result.verdict, Verdict::done);
    version = result.position;
  }
  EXPECT_EQ(write("new", "value").verdict, Verdict::too_many_records);
  EXPECT_EQ(write(std::to_string(kMaxRecords), "changed", version).verdict, Verdict::done);
}

TEST_F(ClusterRecords, NamesAndValuesAreLimited) {
  const auto is_valid = [this](const std::string& name, std::size_t value_bytes) {
    return check_well_formed(WriteRecord{harness_.new_request_key(), name, std::string(value_bytes, 'v')})
        .has_value();
  };
  EXPECT_TRUE(is_valid(std::string(kMaxRecordNameBytes, 'n'), kMaxRecordValueBytes));
  EXPECT_FALSE(is_valid(std::string(kMaxRecordNameBytes + 1, 'n'), 0));
  EXPECT_FALSE(is_valid("n", kMaxRecordValueBytes + 1));
  for (const char* name : {"", "two words", "ä", "\x7f"}) {
    EXPECT_FALSE(is_valid(name, 0)) << name;
  }
}

TEST_F(ClusterRecords, OnlyReassignmentMarksAStateAsARehearsal) {
  const std::string mark(kRehearsalRecord);
  const Position restored_at(1ULL << 32U);
  harness_.create_account("ada");
  EXPECT_EQ(read(mark), std::nullopt);
  ASSERT_EQ(harness_.machine().format(), StateFormat::v1) << "like a backup from before records existed";
  ASSERT_TRUE(harness_.machine().reassign_to_cluster({{9}}, restored_at));
  EXPECT_EQ(read(mark), (ClusterRecord{mark, "1", restored_at}));
}

TEST_F(ClusterRecords, RestoringAConfirmedClusterMarksItAgain) {
  const std::string mark(kRehearsalRecord);
  write(mark, "");
  ASSERT_TRUE(harness_.machine().reassign_to_cluster({{9}}, Position(1ULL << 32U)));
  EXPECT_EQ(read(mark).value().value, "1");
}

}  // namespace
}  // namespace parley::chat::testing
