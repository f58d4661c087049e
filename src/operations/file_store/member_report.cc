// A report is text with one field on each line: the field's name, and then its value. A reader ignores
// unknown fields.
#include "operations/file_store/member_report.h"

#include <fmt/format.h>

#include <algorithm>
#include <sstream>

namespace parley::operations {
namespace {

std::string as_one_line(const std::string& text) {
  constexpr std::size_t kMaxProblemBytes = 2'000;
  std::string line = text.substr(0, kMaxProblemBytes);
  std::ranges::replace(line, '\n', ' ');
  return line;
}

}  // namespace

std::string encode_member_report(const MemberReport& report) {
  std::string text =
      fmt::format("is_making_backup {:d}\nstore_problem {}\nmove_problem {}\n", report.is_making_backup,
                  as_one_line(report.store_problem), as_one_line(report.move_problem));
  text += fmt::format("has_found_fork {:d}\nsilent_member {}\n", report.blockers.has_found_fork,
                      report.blockers.silent_member.value());
  if (report.place) {
    text += report.place == FilePlace::store ? "place store\n" : "place nodes\n";
  }
  if (report.surplus_blobs) {
    text += fmt::format("surplus_blobs {}\n", *report.surplus_blobs);
  }
  return text;
}

MemberReport decode_member_report(const std::string& text) {
  MemberReport report;
  std::istringstream lines(text);
  for (std::string field; std::getline(lines, field);) {
    std::istringstream line(field);
    std::string name;
    line >> name >> std::ws;
    if (name == "is_making_backup") {
      line >> report.is_making_backup;
    } else if (name == "store_problem") {
      std::getline(line, report.store_problem);
    } else if (name == "move_problem") {
      std::getline(line, report.move_problem);
    } else if (name == "has_found_fork") {
      line >> report.blockers.has_found_fork;
    } else if (std::uint32_t id = 0; name == "silent_member" && line >> id) {
      report.blockers.silent_member = base::NodeId(id);
    } else if (std::string place; name == "place" && line >> place) {
      report.place = place == "store" ? FilePlace::store : FilePlace::nodes;
    } else if (std::uint64_t count = 0; name == "surplus_blobs" && line >> count) {
      report.surplus_blobs = count;
    }
  }
  return report;
}

}  // namespace parley::operations
