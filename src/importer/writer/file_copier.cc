#include "importer/writer/file_copier.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <ctime>
#include <span>
#include <thread>
#include <utility>

#include "base/limits.h"
#include "outbound/retry_after.h"

namespace parley::importer {
namespace {

// Reads until the buffer is full.
Status fill_chunk(ByteReader& read, std::span<char> buffer) {
  while (!buffer.empty()) {
    const auto count = read(buffer);
    if (!count || *count == 0) {
      return std::unexpected(count ? "the file became shorter during the import" : count.error());
    }
    buffer = buffer.subspan(*count);
  }
  return {};
}

bool is_temporary_failure(const outbound::Result& response) {
  return response ? response->status == 429 || response->status >= 500
                  : response.error().kind == outbound::FailureKind::unreachable;
}

// Returns the time to wait before a failed download is tried again. A Retry-After header can extend it.
std::chrono::seconds download_retry_delay(const outbound::Response& response) {
  constexpr std::int64_t kMinDelay_s = 1;
  constexpr std::int64_t kMaxDelay_s = 120;
  const std::string header(response.header("retry-after").value_or(""));
  return std::chrono::seconds(
      std::clamp(outbound::parse_retry_after(header, std::time(nullptr)), kMinDelay_s, kMaxDelay_s));
}

}  // namespace

FileCopier::FileCopier(const Archive& archive, outbound::Sender& sender, Destination& destination,
                       FileOptions options)
    : archive_(archive), sender_(sender), destination_(destination), options_(std::move(options)) {}

Result<chat::FileId> FileCopier::copy(const File& file, chat::AccountId owner, Counts& counts) {
  const bool needs_download = !file.download_url.empty();
  if (needs_download && options_.downloads == Downloads::none) {
    return chat::FileId();
  }
  if (needs_download && !options_.is_dry_run) {
    return copy_from_slack(file, owner, counts);
  }
  auto id = create(file, file.size_bytes, owner, counts);
  if (id && !options_.is_dry_run) {
    if (const Status uploaded = upload_from_archive(file, *id); !uploaded) {
      return std::unexpected(fmt::format("cannot copy {}: {}", file.archive_path, uploaded.error()));
    }
  }
  return id;
}

Result<chat::FileId> FileCopier::create(const File& file, std::uint64_t size_bytes, chat::AccountId owner,
                                        Counts& counts) {
  const auto created = destination_.run(chat::ImportFile{owner, {file.name, file.media_type, size_bytes}},
                                        chat::Verdict::cluster_quota_exceeded);
  if (!created) {
    return std::unexpected(created.error());
  }
  if (created->verdict != chat::Verdict::done) {
    return std::unexpected(
        "the chat's files have reached their total size limit; raise it with `parley admin limits --cluster "
        "SIZE`, and add `--data` with the node's data folder if you are not logged in as an admin");
  }
  ++counts.files;
  counts.files_to_download += file.download_url.empty() ? 0U : 1U;
  counts.file_bytes += size_bytes;
  counts.largest_file_bytes = std::max(counts.largest_file_bytes, size_bytes);
  return chat::FileId(created->position.value());
}

Status FileCopier::upload_from_archive(const File& file, chat::FileId id) {
  auto read = archive_.entries().at(file.archive_path).open();
  if (!read) {
    return std::unexpected(read.error());
  }
  std::string chunk;
  for (std::uint64_t offset = 0; offset < file.size_bytes; offset += base::kChunkBytes) {
    chunk.resize(std::min(base::kChunkBytes, file.size_bytes - offset));
    if (const auto filled = fill_chunk(*read, chunk); !filled) {
      return std::unexpected(filled.error());
    }
    if (const auto written = destination_.write_chunk(id, offset, chunk); !written) {
      return std::unexpected(written.error());
    }
  }
  return {};
}

Result<chat::FileId> FileCopier::copy_from_slack(const File& file, chat::AccountId owner, Counts& counts) {
  const auto downloaded = download(file);
  if (!downloaded && options_.downloads == Downloads::required) {
    return std::unexpected(fmt::format(
        "cannot download {} from Slack: {}; to go on without the files that fail, add --downloads optional",
        file.name, downloaded.error()));
  }
  if (!downloaded || !*downloaded) {
    return chat::FileId();
  }
  const std::string_view bytes = **downloaded;
  auto id = create(file, bytes.size(), owner, counts);
  for (std::uint64_t offset = 0; id && offset < bytes.size(); offset += base::kChunkBytes) {
    if (const auto written = destination_.write_chunk(*id, offset, bytes.substr(offset, base::kChunkBytes));
        !written) {
      return std::unexpected(written.error());
    }
  }
  return id;
}

Result<std::optional<std::string>> FileCopier::download(const File& file) {
  constexpr int kAttempts = 3;
  constexpr std::uint64_t kSlowestBytesPerSecond = 100'000;
  outbound::Request request{.url = file.download_url,
                            .timeout = std::chrono::seconds(60 + file.size_bytes / kSlowestBytesPerSecond),
                            .max_response_bytes = base::kMaxFileBytes};
  if (!options_.slack_token.empty()) {
    request.headers.emplace_back("Authorization", "Bearer " + options_.slack_token);
  }
  outbound::Result response = sender_.send(request, {});
  for (int attempt = 1; attempt < kAttempts && is_temporary_failure(response); ++attempt) {
    // Pause only if Slack has responded. Without a network, pauses for every file would add up to hours.
    if (response) {
      std::this_thread::sleep_for(download_retry_delay(*response));
    }
    response = sender_.send(request, {});
  }
  if (!response && response.error().kind == outbound::FailureKind::address_refused) {
    // The usual message recommends a setting of the nodes, which does not apply to an import.
    return std::unexpected(
        "this machine resolves the name of Slack's server to a private or special address, but the import "
        "downloads only from public addresses; check this machine's DNS server and /etc/hosts");
  }
  if (!response) {
    return std::unexpected(response.error().message);
  }
  if (response->status == 404 || response->status == 410) {
    return std::nullopt;
  }
  // A login page must not be stored in place of the file.
  const bool is_web_page = response->status == 200 && response->body.size() != file.size_bytes &&
                           response->header("content-type").value_or("").starts_with("text/html");
  if (is_web_page || response->status / 100 == 3 || response->status == 401 || response->status == 403) {
    return std::unexpected("Slack asks for a login, so set SLACK_TOKEN to a token that may read files");
  }
  if (response->status != 200) {
    return std::unexpected(fmt::format("the response has the HTTP status {}", response->status));
  }
  return std::move(response->body);
}

}  // namespace parley::importer
