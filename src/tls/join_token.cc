#include "tls/join_token.h"

#include <sys/stat.h>

#include <cstdlib>
#include <filesystem>

#include "base/hex.h"
#include "base/os/atomic_file.h"
#include "tls/certificate_files.h"
#include "tls/openssl.h"

namespace parley::tls {
namespace {

constexpr std::string_view kCodeFile = "code-";

std::string code_file(const std::string& folder, std::string_view secret) {
  return folder + "/" + std::string(kCodeFile) + base::to_hex(sha256(secret));
}

bool is_fresh(const std::string& file, std::int64_t now_unix_s) {
  struct stat about{};
  return ::stat(file.c_str(), &about) == 0 && std::abs(now_unix_s - about.st_mtime) <= kCodeLife_s;
}

std::unexpected<Failure> not_given(std::string why) {
  return std::unexpected(Failure{Failure::Kind::other, std::move(why)});
}

}  // namespace

std::string to_string(const Code& code) { return base::to_hex(code.fingerprint + code.secret); }

Result<Code> parse_code(std::string_view text) {
  std::string digits(text);
  std::erase_if(digits, [](char c) { return std::string_view("- \t\r\n").contains(c); });
  const auto bytes = base::from_hex(digits);
  if (!bytes || bytes->size() != 2 * kCodeHalfBytes) {
    return std::unexpected("a code has 64 of 0-9 and a-f, as `parley cluster code` prints it");
  }
  return Code{bytes->substr(0, kCodeHalfBytes), bytes->substr(kCodeHalfBytes)};
}

Result<Code> make_code(const std::string& folder, std::int64_t now_unix_s) {
  const auto authority = load_authority(folder);
  if (!authority) {
    return std::unexpected(authority.error());
  }
  std::error_code ignored;
  for (const auto& file : std::filesystem::directory_iterator(folder, ignored)) {
    const std::string name = file.path().filename();
    if (name.starts_with(kCodeFile) && base::from_hex(name.substr(kCodeFile.size())) &&
        !is_fresh(file.path(), now_unix_s)) {
      std::filesystem::remove(file, ignored);
    }
  }
  const Code code{authority->fingerprint().substr(0, kCodeHalfBytes), random_bytes(kCodeHalfBytes)};
  auto file = base::NewFile::begin(code_file(folder, code.secret));
  const auto kept = file ? file->keep() : std::unexpected(file.error());
  return kept ? Result<Code>(code) : std::unexpected(kept.error());
}

Result<void> spend_code(const std::string& folder, std::string_view secret, std::int64_t now_unix_s) {
  const std::string file = code_file(folder, secret);
  if (!is_fresh(file, now_unix_s)) {
    return std::unexpected("its code is not one of this node's, is used, or is older than an hour");
  }
  if (::unlink(file.c_str()) != 0) {
    return base::file_trouble("remove a used code from", folder);
  }
  return {};
}

std::expected<Authority, Failure> fetch_authority(const base::Address& peer, const Code& code,
                                                  Line::Time deadline) {
  auto line = Line::connect(peer, deadline);
  if (!line) {
    return std::unexpected(line.error());
  }
  if (const auto secured = line->secure(Context::bringing_code(), {}); !secured) {
    return std::unexpected(secured.error());
  }
  if (!line->stream().other_is_of(code.fingerprint)) {
    return not_given("it is not of the cluster that has made this code, and was not told the code");
  }
  const auto answer = line->ask(code.secret);
  if (!answer) {
    return std::unexpected(answer.error());
  }
  auto authority = Authority::read({*answer, *answer});
  if (!authority || !authority->fingerprint().starts_with(code.fingerprint)) {
    return not_given(
        "it does not take this code; a code is good once, for an hour, at the node where it was made");
  }
  return *std::move(authority);
}

}  // namespace parley::tls
