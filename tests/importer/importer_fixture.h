// The fixture for tests that fill a History, and then examine its messages and its report.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "importer/read_export.h"
#include "tests/importer/memory_archive.h"

namespace parley::importer {

using Texts = std::vector<std::string>;
using Subjects = std::map<std::string, std::uint64_t>;

class ImporterTest : public ::testing::Test {
 protected:
  // Returns the error, or an empty string after filling `messages_`.
  std::string read(const FileContents& files) {
    const auto format = read_export(memory_archive(files), history_);
    if (!format) {
      return format.error();
    }
    take_messages();
    return "";
  }

  void take_messages() {
    ASSERT_TRUE(history_.take_messages([this](Message message) {
      messages_.push_back(std::move(message));
      return Status();
    }));
  }

  // Returns each message as "author: text".
  Texts transcript() {
    Texts lines;
    for (const Message& message : messages_) {
      lines.push_back(directory_.at(message.author).name + ": " + message.text);
    }
    return lines;
  }

  Subjects reported(Reason reason) {
    const auto& findings = history_.report().findings();
    return findings.contains(reason) ? findings.at(reason).subjects : Subjects();
  }

  const Person& person(std::string_view key) { return directory_.at(directory_.find_person(key)); }
  const Conversation& conversation(std::string_view key) {
    return directory_.at(directory_.find_conversation(key));
  }

  History history_;
  Directory& directory_ = history_.directory();
  std::vector<Message> messages_;
};

}  // namespace parley::importer
