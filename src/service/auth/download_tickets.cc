#include "service/auth/download_tickets.h"

#include <fmt/format.h>
#include <sodium.h>

#include "base/hex.h"
#include "base/little_endian.h"
#include "base/text/percent_encoding.h"
#include "base/unsigned_bytes.h"

namespace parley::service {
namespace {

constexpr std::int64_t kTicketLifetime_ms = 3'600'000;
constexpr std::size_t kTicketOverheadBytes = crypto_secretbox_NONCEBYTES + crypto_secretbox_MACBYTES;

chat::TokenKey derive_file_key(chat::FileId file, const chat::TokenKey& key) {
  chat::TokenKey derived;
  crypto_kdf_derive_from_key(derived.bytes.data(), derived.bytes.size(), file.value(), "ticket 1",
                             key.bytes.data());
  return derived;
}

}  // namespace

std::string make_download_path(const chat::File& file, const std::string& authorization,
                               const chat::TokenKey& key, std::int64_t now_unix_ms) {
  std::string plain;
  base::append_le(plain, static_cast<std::uint64_t>(now_unix_ms + kTicketLifetime_ms));
  plain += authorization;
  std::string ticket(kTicketOverheadBytes + plain.size(), '\0');
  randombytes_buf(ticket.data(), crypto_secretbox_NONCEBYTES);
  crypto_secretbox_easy(base::writable_unsigned_bytes(ticket) + crypto_secretbox_NONCEBYTES,
                        base::unsigned_bytes(plain), plain.size(), base::unsigned_bytes(ticket),
                        derive_file_key(file.id, key).bytes.data());
  return fmt::format("files/{}/{}?ticket={}", file.id.value(), base::percent_encode(file.metadata.name),
                     base::to_hex(ticket));
}

std::optional<std::string> decrypt_ticket(std::string_view ticket, chat::FileId file,
                                          const chat::TokenKey& key, std::int64_t now_unix_ms) {
  std::string bytes = base::from_hex(ticket).value_or("");
  if (bytes.size() < kTicketOverheadBytes + sizeof(std::uint64_t)) {
    return std::nullopt;
  }
  std::string plain(bytes.size() - kTicketOverheadBytes, '\0');
  if (crypto_secretbox_open_easy(base::writable_unsigned_bytes(plain),
                                 base::unsigned_bytes(bytes) + crypto_secretbox_NONCEBYTES,
                                 bytes.size() - crypto_secretbox_NONCEBYTES, base::unsigned_bytes(bytes),
                                 derive_file_key(file, key).bytes.data()) != 0 ||
      static_cast<std::int64_t>(base::read_le<std::uint64_t>(plain, 0)) <= now_unix_ms) {
    return std::nullopt;
  }
  return plain.substr(sizeof(std::uint64_t));
}

}  // namespace parley::service
