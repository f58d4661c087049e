// Tests recovery of a log whose files were altered: flipped bits, torn tails, missing files and forged
// records. Recovery must drop a torn tail and report any other damage. Prefixes of test names, such as F and
// J17, refer to tests/scenarios.md.
#include <gmock/gmock.h>

#include <functional>
#include <random>
#include <span>

#include "log_model.h"
#include "wal/record_format.h"

namespace parley::wal {
namespace {

const Options kOptions = {.segment_size_bytes = 4096, .seed = 6, .preallocates_in_thread = false};

bool is_segment(const std::string& path) { return path.ends_with(".log"); }

std::expected<Log::Opened, OpenError> open_image(sim::FaultyFileSystem& disk, const Image& image) {
  restore_image(disk, image);
  return Log::open(disk, kFolder, kOptions);
}

struct BatchLocation {
  std::string path;
  std::uint64_t begin = 0;
  std::uint64_t end = 0;
  std::uint64_t number = 0;
};

// Returns the location of every batch in `image`, in log order.
std::vector<BatchLocation> batches_of(const Image& image) {
  std::vector<BatchLocation> batches;
  for (const auto& [path, content] : image) {
    if (!is_segment(path)) {
      continue;
    }
    const auto header = decode_segment_header(content);
    EXPECT_TRUE(header);
    std::uint64_t at = kSegmentHeaderBytes;
    while (const auto batch = read_batch(content, at, header->salt, std::nullopt)) {
      batches.push_back({.path = path, .begin = at, .end = batch->end_bytes, .number = batch->number});
      at = batch->end_bytes;
    }
  }
  return batches;
}

std::uint64_t salt_of(const std::string& content) { return decode_segment_header(content)->salt; }

// Returns the highest entry index in each file. A file without entries gets the value of the file before it.
std::map<std::string, raft::Index> last_index_by_file(const Image& image) {
  std::map<std::string, raft::Index> last;
  for (const BatchLocation& location : batches_of(image)) {
    const std::string& content = image.at(location.path);
    const auto batch = read_batch(content, location.begin, salt_of(content), location.number);
    for (const RecordView& record : batch->records) {
      if (record.type == RecordType::entry) {
        last[location.path] = std::max(last[location.path], decode_entry(record)->index);
      }
    }
  }
  raft::Index before;
  for (const auto& [path, content] : image) {
    before = last.try_emplace(path, before).first->second;
  }
  return last;
}

void flip(std::string& content, std::size_t at) {
  content[at] = static_cast<char>(content[at] ^ (1 << (at % 8)));
}

// Flips a bit in byte `at` of file `path`, and checks the result of recovery (J17). A flip in the last batch
// is a torn tail, so that batch is dropped. A flip in the unused space after the last batch, including the
// space after the header of a preallocated segment, loses nothing. A flip anywhere else must be reported as
// damage in that file.
void expect_recovery_after_flip(const SampleLog& sample, const BatchLocation& last_batch, bool last_is_seal,
                                const std::string& path, std::size_t at,
                                const std::map<std::string, raft::Index>& last_indexes) {
  Image image = sample.image;
  flip(image.at(path), at);
  sim::FaultyFileSystem disk(3);
  const auto opened = open_image(disk, image);
  const bool in_last_batch = path == last_batch.path && at >= last_batch.begin && at < last_batch.end;
  const bool after_last_batch = path == last_batch.path && at >= last_batch.end;
  const bool in_next_segment = path > last_batch.path && at >= kSegmentHeaderBytes;
  if (in_last_batch || after_last_batch || in_next_segment) {
    ASSERT_TRUE(opened) << path << ' ' << at << ": " << opened.error().describe();
    EXPECT_TRUE(opened->recovered.dropped_torn_tail);
    const bool loses_batch = in_last_batch && !last_is_seal;
    EXPECT_EQ(content_of(opened->log, opened->recovered), *(sample.history.rbegin() + (loses_batch ? 1 : 0)))
        << path << ' ' << at;
    return;
  }
  ASSERT_FALSE(opened) << path << ' ' << at;
  ASSERT_TRUE(opened.error().damage) << path << ' ' << at << ": " << opened.error().describe();
  EXPECT_EQ(opened.error().damage->file, path) << at;
  EXPECT_LE(opened.error().damage->offset_bytes, at);
  EXPECT_THAT(opened.error().describe(), testing::HasSubstr("entry"));
  if (at >= kSegmentHeaderBytes && opened.error().damage->last_good_index) {
    // `last_good_index` is the last good entry before the damage, so it is in this file or an earlier one.
    EXPECT_LE(*opened.error().damage->last_good_index, last_indexes.at(path));
  }
}

TEST(LogDamage, SampleLogHasSeveralSegmentsAndIsCompacted) {
  const SampleLog sample = make_sample_log();
  const std::vector<BatchLocation> batches = batches_of(sample.image);
  EXPECT_GE(sample.image.size(), 4);
  EXPECT_GT(batches.front().number, 1) << "compaction deleted nothing";
  EXPECT_GE(batches.size(), 10);
  sim::FaultyFileSystem disk(3);
  const auto opened = open_image(disk, sample.image);
  ASSERT_TRUE(opened) << opened.error().describe();
  EXPECT_EQ(content_of(opened->log, opened->recovered), sample.history.back());
}

TEST(LogDamage, J17_detects_flipped_bit_anywhere) {
  const SampleLog sample = make_sample_log();
  const BatchLocation last_batch = batches_of(sample.image).back();
  const auto last_indexes = last_index_by_file(sample.image);
  for (const auto& [path, content] : sample.image) {
    for (std::size_t at = 0; at < content.size(); ++at) {
      expect_recovery_after_flip(sample, last_batch, false, path, at, last_indexes);
      ASSERT_FALSE(HasFailure());
    }
  }
}

// In a sealed log the last batch is the empty seal, so damage to a batch with entries is never mistaken for a
// torn tail.
TEST(LogDamage, J17_detects_flipped_bit_anywhere_in_a_sealed_log) {
  SampleLog sample = make_sample_log();
  {
    sim::FaultyFileSystem disk(3);
    auto opened = open_image(disk, sample.image);
    ASSERT_TRUE(opened);
    ASSERT_TRUE(opened->log.seal());
    sample.image = image_of(disk);
  }
  const BatchLocation seal = batches_of(sample.image).back();
  ASSERT_EQ(seal.end - seal.begin, kRecordHeaderBytes);
  const auto last_indexes = last_index_by_file(sample.image);
  for (const auto& [path, content] : sample.image) {
    for (std::size_t at = 0; at < content.size(); ++at) {
      expect_recovery_after_flip(sample, seal, true, path, at, last_indexes);
      ASSERT_FALSE(HasFailure());
    }
  }
}

TEST(LogDamage, F_file_truncated_at_every_length_or_grown_is_damage) {
  const SampleLog sample = make_sample_log();
  for (const auto& [path, content] : sample.image) {
    for (std::size_t size = 0; size <= content.size() + 1; ++size) {
      if (size == content.size()) {
        continue;
      }
      Image image = sample.image;
      image[path].resize(size);
      sim::FaultyFileSystem disk(3);
      const auto opened = open_image(disk, image);
      ASSERT_FALSE(opened) << path << ' ' << size;
      ASSERT_TRUE(opened.error().damage);
      ASSERT_EQ(opened.error().damage->file, path);
    }
  }
}

// Deletes every non-empty subset of the segments. Recovery must report damage, unless all segments are gone.
// In that case it creates a new log.
TEST(LogDamage, J17_detects_lost_segments) {
  const SampleLog sample = make_sample_log();
  std::vector<std::string> paths;
  for (const auto& [path, content] : sample.image) {
    if (is_segment(path)) {
      paths.push_back(path);
    }
  }
  ASSERT_LE(paths.size(), 8);
  for (std::uint64_t lost = 1; lost < (1ULL << paths.size()); ++lost) {
    Image image = sample.image;
    for (std::size_t i = 0; i < paths.size(); ++i) {
      if ((lost >> i & 1) != 0) {
        image.erase(paths[i]);
      }
    }
    sim::FaultyFileSystem disk(3);
    make_data_folder(disk);
    const auto opened = open_image(disk, image);
    if (image.empty() || lost + 1 == (1ULL << paths.size())) {
      ASSERT_TRUE(opened);
      EXPECT_TRUE(opened->recovered.is_new);
      continue;
    }
    ASSERT_FALSE(opened) << lost;
    EXPECT_TRUE(opened.error().damage) << lost;
  }
}

TEST(LogDamage, SwappedOrForeignSegmentsAreDamage) {
  const SampleLog sample = make_sample_log();
  const std::string first = sample.image.begin()->first;
  const std::string second = std::next(sample.image.begin())->first;
  {
    Image image = sample.image;
    std::swap(image[first], image[second]);
    sim::FaultyFileSystem disk(3);
    const auto opened = open_image(disk, image);
    ASSERT_FALSE(opened);
    EXPECT_THAT(opened.error().describe(), testing::HasSubstr("the file contains segment"));
  }
  {
    Image image = sample.image;
    SegmentHeader header = *decode_segment_header(image[second]);
    header.incarnation = raft::Incarnation(header.incarnation.value() + 1);
    image[second].replace(0, kSegmentHeaderBytes, encode(header));
    sim::FaultyFileSystem disk(3);
    const auto opened = open_image(disk, image);
    ASSERT_FALSE(opened);
    EXPECT_THAT(opened.error().describe(), testing::HasSubstr("belongs to another log"));
  }
}

TEST(LogDamage, F_file_of_a_newer_version_is_refused_and_left_alone) {
  const SampleLog sample = make_sample_log();
  const std::string last = sample.image.rbegin()->first;
  Image image = sample.image;
  SegmentHeader header = *decode_segment_header(image[last]);
  header.version = kFormatVersion + 1;
  image[last].replace(0, kSegmentHeaderBytes, encode(header));
  image[kFolder + "/00000000000000000099.tmp"] = "left over";
  flip(image.begin()->second, 200);  // The newer version must be reported instead of this damage.
  sim::FaultyFileSystem disk(3);
  const auto opened = open_image(disk, image);
  ASSERT_FALSE(opened);
  ASSERT_TRUE(opened.error().newer);
  EXPECT_EQ(opened.error().newer->file, last);
  EXPECT_EQ(opened.error().newer->version, kFormatVersion + 1);
  EXPECT_THAT(opened.error().describe(), testing::HasSubstr("newer"));
  EXPECT_EQ(image_of(disk), image);
}

TEST(LogDamage, RecoveryDoesNotModifyADamagedLog) {
  Image image = make_sample_log().image;
  image[kFolder + "/00000000000000000099.tmp"] = "left over";
  flip(image.begin()->second, 200);
  sim::FaultyFileSystem disk(3);
  ASSERT_FALSE(open_image(disk, image));
  EXPECT_EQ(image_of(disk), image);
}

// A first crash loses the start of a batch, but leaves its later records intact. Recovery overwrites those
// records with zeros. The log then writes a new batch of the same length at the same offset, and a second
// crash keeps only its start. The new start and the old records must not combine into a valid batch, even if
// the zeros never reached the disk.
TEST(LogDamage, J17_parts_of_two_torn_batches_never_form_a_valid_batch) {
  const SampleLog sample = make_sample_log();
  const auto three = [](char letter) {
    return batch({entry(25, 2, std::string(200, letter)), entry(26, 2, std::string(200, letter)),
                  entry(27, 2, std::string(200, letter))});
  };
  const auto stored = [&](char letter) {
    sim::FaultyFileSystem disk(3);
    auto opened = open_image(disk, sample.image);
    EXPECT_TRUE(opened->log.append(three(letter)));
    return image_of(disk);
  };
  const Image old_batch = stored('o');
  const Image new_batch = stored('n');
  const BatchLocation location = batches_of(old_batch).back();
  ASSERT_EQ(location.number, batches_of(new_batch).back().number);
  const std::uint64_t first_record = kRecordHeaderBytes + 16 + 200;
  for (std::uint64_t cut = 8; location.begin + cut < location.end; cut += 8) {
    // After the first crash, the disk has the old batch without its first record.
    Image torn = old_batch;
    torn[location.path].replace(location.begin, first_record, first_record, '\0');
    {
      sim::FaultyFileSystem disk(3);
      auto opened = open_image(disk, torn);
      ASSERT_TRUE(opened);
      EXPECT_TRUE(opened->recovered.dropped_torn_tail);
      ASSERT_EQ(content_of(opened->log, opened->recovered), sample.history.back());
      EXPECT_TRUE(is_all_zero(disk.content(location.path).substr(location.begin)));
    }
    // After the first crash, the node writes a new batch in the same place and crashes again. The disk then
    // has the start of the new batch, followed by zeros, or by the rest of the old batch if the zeros that
    // recovery wrote were lost.
    for (const bool zeros_were_lost : {true, false}) {
      Image mixed = zeros_were_lost ? torn : sample.image;
      mixed[location.path].replace(location.begin, cut, new_batch.at(location.path), location.begin, cut);
      sim::FaultyFileSystem disk(3);
      auto opened = open_image(disk, mixed);
      ASSERT_TRUE(opened) << cut;
      ASSERT_EQ(content_of(opened->log, opened->recovered), sample.history.back()) << cut;
    }
  }
}

// A segment's checksums include a random salt, so that message data cannot pass for records. Here an entry's
// data contains a copy of real records, and a record that is forged for its exact offset but with a wrong
// salt. Recovery must ignore both. As a control, the test repeats this with the real salt, and recovery must
// then notice the forged record.
TEST(LogDamage, J17_entry_data_that_looks_like_a_record_is_ignored) {
  const SampleLog sample = make_sample_log();
  const BatchLocation last = batches_of(sample.image).back();
  const std::uint64_t salt = salt_of(sample.image.at(last.path));
  const std::uint64_t body_at = last.end + kRecordHeaderBytes + 16;
  for (const bool knows_salt : {false, true}) {
    BatchBuilder forged;
    forged.add(entry(26, 2, "forged"));
    std::string body(forged.finish(knows_salt ? salt : salt + 1, body_at, last.number + 2));
    body += sample.image.at(last.path).substr(last.begin, last.end - last.begin);
    sim::FaultyFileSystem disk(3);
    Image image;
    {
      auto opened = open_image(disk, sample.image);
      ASSERT_TRUE(opened->log.append(batch({entry(25, 2, body)})));
      image = image_of(disk);
    }
    ASSERT_EQ(batches_of(image).back().begin, last.end);
    flip(image[last.path], last.end + 3);  // Tears the record that contains the forged data.
    sim::FaultyFileSystem other(3);
    const auto opened = open_image(other, image);
    if (knows_salt) {
      EXPECT_FALSE(opened) << "the log opened, so this test proves nothing";
      continue;
    }
    ASSERT_TRUE(opened) << opened.error().describe();
    EXPECT_EQ(content_of(opened->log, opened->recovered), sample.history.back());
  }
}

// Applies `change` to the segment-start record of `path`, and recomputes the checksums.
void change_segment_start(Image& image, const std::string& path,
                          const std::function<void(SegmentStart&)>& change) {
  std::string& content = image[path];
  const auto batch = read_batch(content, kSegmentHeaderBytes, salt_of(content), std::nullopt);
  ASSERT_TRUE(batch);
  SegmentStart start = *decode_segment_start(batch->records.front().body);
  change(start);
  BatchBuilder builder;
  for (const RecordView& record : std::span(batch->records).subspan(1)) {
    if (record.type == RecordType::entry) {
      builder.add(*decode_entry(record));
    } else {
      builder.add(record.type, record.body);
    }
  }
  builder.prepend_segment_start(start);
  const std::string bytes(builder.finish(salt_of(content), kSegmentHeaderBytes, batch->number));
  ASSERT_EQ(bytes.size(), batch->end_bytes - kSegmentHeaderBytes) << "the change must keep the size";
  content.replace(kSegmentHeaderBytes, bytes.size(), bytes);
}

// The first record of each segment states where the log stood when the segment began. Recovery checks that
// record against the result of replaying the earlier segments.
TEST(LogDamage, SegmentStartThatContradictsEarlierSegmentsIsDamage) {
  const SampleLog sample = make_sample_log();
  const std::string second = std::next(sample.image.begin())->first;
  const std::function<void(SegmentStart&)> changes[] = {
      [](SegmentStart& start) { start.last = start.last.next(); },
      [](SegmentStart& start) { start.last_term = start.last_term.next(); },
      [](SegmentStart& start) { start.hard_state.term = start.hard_state.term.next(); },
      [](SegmentStart& start) { start.hard_state.voted_for = member(9); },
  };
  for (const auto& change : changes) {
    Image image = sample.image;
    change_segment_start(image, second, change);
    sim::FaultyFileSystem disk(3);
    const auto opened = open_image(disk, image);
    ASSERT_FALSE(opened);
    EXPECT_THAT(opened.error().describe(), testing::HasSubstr("does not begin where the previous one ended"));
    EXPECT_EQ(opened.error().damage->file, second);
  }
  // Segment 1 has no earlier segments, so its start record must describe an empty log.
  sim::FaultyFileSystem disk(3);
  make_data_folder(disk);
  {
    const auto opened = must_open(disk, kOptions);
  }
  Image image = image_of(disk);
  change_segment_start(image, image.begin()->first,
                       [](SegmentStart& start) { start.hard_state.term = raft::Term(4); });
  sim::FaultyFileSystem other(3);
  EXPECT_FALSE(open_image(other, image));
}

// Returns a copy of `image` in which one random record is altered and the checksums of its batch are
// recomputed. This imitates a buggy writer or deliberate tampering.
Image rebuild_with_changed_record(const Image& image, std::mt19937_64& random) {
  Image rebuilt = image;
  const std::vector<BatchLocation> batches = batches_of(image);
  const BatchLocation& chosen = batches[random() % batches.size()];
  std::string& content = rebuilt[chosen.path];
  const std::uint64_t salt = salt_of(content);
  const auto batch = read_batch(content, chosen.begin, salt, std::nullopt);
  const std::size_t changed = random() % batch->records.size();
  BatchBuilder builder;
  for (std::size_t i = 0; i < batch->records.size(); ++i) {
    const RecordView& record = batch->records[i];
    if (record.type == RecordType::entry && (i != changed || random() % 2 == 0)) {
      auto made = *decode_entry(record);
      if (i == changed) {
        if (random() % 2 == 0) {
          made.index = raft::Index(made.index.value() + random() % 5 - 2);
        }
        if (random() % 2 == 0) {
          made.term = raft::Term(made.term.value() + random() % 3 - 1);
        }
        if (random() % 3 == 0) {
          made.kind = static_cast<raft::EntryKind>(random() % 7);
        }
      }
      builder.add(made);
      continue;
    }
    std::string body(record.body);
    auto type = record.type;
    if (i == changed) {
      for (std::uint64_t flips = random() % 3; flips > 0 && !body.empty(); --flips) {
        body[random() % body.size()] = static_cast<char>(random() % 4 == 0 ? random() : random() % 6);
      }
      if (random() % 4 == 0) {
        body.resize(random() % (body.size() + 9));
      }
      if (random() % 6 == 0) {
        type = static_cast<RecordType>(random() % 9);
      }
    }
    builder.add(type, body);
  }
  const std::string bytes(builder.finish(salt, chosen.begin, batch->number));
  if (chosen.begin + bytes.size() <= content.size()) {
    content.replace(chosen.begin, bytes.size(), bytes);
  }
  return rebuilt;
}

TEST(LogDamage, AlteredRecordWithValidChecksumsIsDamageOrRecoversConsistently) {
  const SampleLog sample = make_sample_log();
  std::mt19937_64 random(20261120);
  int usable = 0;
  for (int round = 0; round < 4000; ++round) {
    const Image image = rebuild_with_changed_record(sample.image, random);
    sim::FaultyFileSystem disk(3);
    auto opened = open_image(disk, image);
    if (!opened) {
      ASSERT_TRUE(opened.error().damage) << opened.error().describe();
      continue;
    }
    ++usable;
    const Model content = content_of(opened->log, opened->recovered);
    {
      const Log closed = std::move(opened->log);
    }
    const auto again = must_open(disk, kOptions);
    ASSERT_EQ(content_of(again.log, again.recovered), content);
    ASSERT_FALSE(HasFailure());
  }
  EXPECT_GT(usable, 50);
  EXPECT_LT(usable, 3950);
}

// Zeroes, copies, swaps or randomizes a block of 512 or 8 bytes. Recovery must either report damage, or
// return contents that the log really had at some time.
TEST(LogDamage, MangledFilesNeverGiveWrongContent) {
  const SampleLog sample = make_sample_log();
  std::mt19937_64 random(4711);
  int damaged = 0;
  for (int round = 0; round < 4000; ++round) {
    Image image = sample.image;
    auto file = std::next(image.begin(), static_cast<std::ptrdiff_t>(random() % image.size()));
    std::string& content = file->second;
    if (content.empty()) {
      continue;
    }
    const std::size_t granularity = random() % 2 == 0 ? 512 : 8;
    const std::size_t block_count = content.size() / granularity;
    const std::size_t at = random() % block_count * granularity;
    const std::size_t from = random() % block_count * granularity;
    switch (random() % 4) {
      case 0:
        content.replace(at, granularity, granularity, '\0');
        break;
      case 1:
        content.replace(at, granularity, content.substr(from, granularity));
        break;
      case 2: {
        const std::string kept = content.substr(at, granularity);
        content.replace(at, granularity, content.substr(from, granularity));
        content.replace(from, granularity, kept);
        break;
      }
      default:
        for (std::size_t i = 0; i < granularity; ++i) {
          content[at + i] = static_cast<char>(random());
        }
    }
    sim::FaultyFileSystem disk(3);
    const auto opened = open_image(disk, image);
    if (!opened) {
      ASSERT_TRUE(opened.error().damage) << opened.error().describe();
      ++damaged;
      continue;
    }
    ASSERT_THAT(sample.history, testing::Contains(content_of(opened->log, opened->recovered)));
    ASSERT_FALSE(HasFailure());
  }
  EXPECT_GT(damaged, 500);
}

}  // namespace
}  // namespace parley::wal
