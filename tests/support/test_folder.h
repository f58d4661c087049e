// TestFolder is a temporary folder for one test. It stops the test program if the folder cannot be created. A
// test therefore has no error to check, and can declare a TestFolder as a plain member of a fixture.
#pragma once

#include <string>
#include <utility>

#include "base/ensure.h"
#include "base/os/temporary_folder.h"

namespace parley::test {

class TestFolder {
 public:
  TestFolder() : TestFolder(std::string()) {}
  explicit TestFolder(std::string parent) : folder_(create_in(std::move(parent))) {}
  [[nodiscard]] const std::string& path() const { return folder_.path(); }

 private:
  [[nodiscard]] static base::TemporaryFolder create_in(std::string parent) {
    auto folder = base::TemporaryFolder::create("parley-test", std::move(parent));
    if (!folder) {
      base::stop_process(folder.error());
    }
    return *std::move(folder);
  }

  base::TemporaryFolder folder_;
};

}  // namespace parley::test
