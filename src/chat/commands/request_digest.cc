#include "chat/commands/request_digest.h"

#include <sodium.h>

#include <array>
#include <string>
#include <string_view>

#include "base/ensure.h"
#include "base/little_endian.h"
#include "chat/commands/for_each_field.h"
#include "chat/model/byte_encoding.h"

namespace parley::chat {
namespace {

struct CanonicalEncoding {
  std::string encoded;

  // Appends `value` to the digest's input, unless it only identifies the request, the caller or the caller's
  // address. Mentions are left out too, because the node derives them from the text and from who is online,
  // so a retry of the same request can have different mentions.
  template <class T>
  void add(const T& value) {
    if constexpr (Is<T, RequestKey> || std::convertible_to<T, std::optional<Principal>> ||
                  std::convertible_to<T, std::optional<Origin>> || Is<T, std::optional<Mentions>>) {
      return;
    } else if constexpr (IsOptional<T>) {
      encoded.push_back(value ? '1' : '0');
      if (value) {
        add(*value);
      }
    } else if constexpr (HasFields<T>) {
      for_each_field(value, [&](int, const auto& field) { add(field); });
    } else if constexpr (IsList<T>) {
      append_ids(encoded, value);
    } else if constexpr (IsId<T>) {
      base::append_le(encoded, value.value());
    } else if constexpr (IsBytes<T>) {
      encoded.append(value.bytes.begin(), value.bytes.end());
    } else if constexpr (Is<T, std::string>) {
      base::append_le(encoded, static_cast<std::uint32_t>(value.size()));
      encoded.append(value);
    } else {
      base::append_le(encoded, static_cast<std::uint64_t>(value));
    }
  }
  // These overloads hash only selected fields of a command. They omit password hashes, password versions and
  // tokens, which can differ between two attempts of the same request.
  void add(const CreateAccount& c) { add(c.name); }
  void add(const LogIn& c) { add(c.account); }
  void add(const ChangePassword&) {}
  void add(const DeleteAccount&) {}
  void add(const ResetPassword& c) { add(c.link); }
  // These overloads omit the encrypted secrets, because encrypting the same secret twice gives different
  // bytes. A second factor is identified by only its kind and its credential id.
  void add(const SecondFactor& factor) {
    add(factor.kind);
    add(factor.credential_id);
  }
  void add(SsoProvider provider) {
    provider.sealed_client_secret.clear();
    add<>(provider);
  }
  // Fields that were added in a newer state format go into the digest only if the message needs that format.
  // Nodes of older releases then compute the same digest for every message that they support.
  void add(const SendMessage& c) {
    add(c.recipient);
    add(c.recipient_id);
    add(c.body);
    if (c.request_format() >= StateFormat::v2_rooms) {
      add(c.room);
      add(c.reply_to);
    }
    if (c.request_format() >= StateFormat::v3_files) {
      add(c.files);
    }
    if (c.request_format() >= StateFormat::v5_activity) {
      add(c.thread);
      add(c.also_to_room);
    }
  }
  void add(const MakeLink& c) {
    add(c.hash);
    add(c.reset_account);
    add(c.uses);
    add(c.days);
    if (!c.rooms.empty()) {
      add(c.rooms);
    }
  }
  // Omits `secret`, the hash of the hook's token, so that a sender can repeat a post with its idempotency key
  // after an admin has rotated the token.
  void add(const PostHookMessage& c) {
    add(c.hook);
    add(c.key);
    add(c.body);
    add(c.answers);
    add(c.is_private);
  }
};

}  // namespace

std::uint64_t content_digest(const Command& command) {
  if (request_key(command) == nullptr) {
    return 0;
  }
  constexpr std::size_t kTypicalBytes = 512;
  CanonicalEncoding canonical;
  canonical.encoded.reserve(kTypicalBytes);
  canonical.encoded.push_back(static_cast<char>(command.index() + 1));
  std::visit(
      [&canonical](const auto& c) {
        if constexpr (requires { c.request; }) {
          canonical.add(c);
        }
      },
      command);
  std::array<char, crypto_generichash_BYTES_MIN> digest{};
  const int failed = crypto_generichash(reinterpret_cast<unsigned char*>(digest.data()), digest.size(),
                                        reinterpret_cast<const unsigned char*>(canonical.encoded.data()),
                                        canonical.encoded.size(), nullptr, 0);
  base::ensure(failed == 0, "BLAKE2b hashing must not fail");
  return base::read_le<std::uint64_t>({digest.data(), digest.size()}, 0);
}

}  // namespace parley::chat
