// Tests compressed requests in the Connect and gRPC-Web protocols. grpc_test.cc covers gRPC itself.
#include <zlib.h>

#include <string>

#include "base/limits.h"
#include "tests/gateway/gateway_fixture.h"

namespace parley::test {
namespace {

using ::testing::HasSubstr;

std::string gzipped(std::string bytes) {
  z_stream stream{};
  EXPECT_EQ(deflateInit2(&stream, Z_BEST_SPEED, Z_DEFLATED, 16 + MAX_WBITS, 8, Z_DEFAULT_STRATEGY), Z_OK);
  std::string compressed(deflateBound(&stream, bytes.size()), '\0');
  stream.next_in = reinterpret_cast<Bytef*>(bytes.data());
  stream.avail_in = static_cast<uInt>(bytes.size());
  stream.next_out = reinterpret_cast<Bytef*>(compressed.data());
  stream.avail_out = static_cast<uInt>(compressed.size());
  EXPECT_EQ(deflate(&stream, Z_FINISH), Z_STREAM_END);
  compressed.resize(stream.total_out);
  deflateEnd(&stream);
  return compressed;
}

class Gzip : public GatewayFixture {
 protected:
  [[nodiscard]] HttpReply get_account(const std::string& body) const {
    return post_json(kAccounts + "GetAccount", body, alice_.authorization(), {{"Content-Encoding", "gzip"}});
  }
  static std::string padded_request(std::size_t size_bytes) {
    std::string json = R"({"name":"alice"})";
    json.resize(size_bytes, ' ');
    return json;
  }

  const User alice_ = api_.create_account("alice");
};

TEST_F(Gzip, TheSizeLimitAppliesToTheInflatedBytes) {
  for (const std::size_t size_bytes : {100UL, 10'000UL, 100'000UL, base::kMaxRequestBytes}) {
    EXPECT_EQ(get_account(gzipped(padded_request(size_bytes))).status, 200) << size_bytes;
  }
  for (const std::size_t size_bytes : {base::kMaxRequestBytes + 1, 20 * base::kMaxRequestBytes}) {
    const auto reply = get_account(gzipped(padded_request(size_bytes)));
    EXPECT_EQ(reply.status, 400);
    EXPECT_THAT(reply.body, HasSubstr("after decompression"));
  }
}

TEST_F(Gzip, ConcatenatedGzipMembersFormOneMessage) {
  EXPECT_EQ(get_account(gzipped(R"({"name":)") + gzipped(R"("alice"})")).status, 200);
}

TEST_F(Gzip, DamagedDataIsRefused) {
  const std::string good = gzipped(padded_request(100));
  std::string wrong_checksum = good;
  wrong_checksum[good.size() - 6] ^= 1;
  for (const std::string& bad :
       {good.substr(0, good.size() - 1), good + "trailing bytes", wrong_checksum, padded_request(100)}) {
    const auto reply = get_account(bad);
    EXPECT_EQ(reply.status, 400);
    EXPECT_THAT(reply.body, HasSubstr("not valid gzip"));
  }
}

TEST_F(Gzip, AnEmptyBodyIsNotInflated) {
  EXPECT_EQ(round_trip("POST", kAccounts + "GetRegistration",
                       {{"Content-Type", kProto}, {"Content-Encoding", "gzip"}})
                .status,
            200);
}

TEST_F(Gzip, EnvelopeFlagDecidesWhetherStreamRequestIsInflated) {
  const std::string large = "{}" + std::string(100'000, ' ');
  for (const auto& [type, header] :
       Headers{{kStreamJson, "Connect-Content-Encoding"}, {"application/grpc-web+json", "Grpc-Encoding"}}) {
    for (const std::string& body :
         {as_envelope(gzipped("{}"), 1), as_envelope(gzipped(large), 1), as_envelope("{}")}) {
      auto connection = connect();
      ASSERT_TRUE(connection.request(
          "POST", kMessages + "Watch",
          {{"Content-Type", type}, {header, "gzip"}, {"Authorization", alice_.authorization()}}, body));
      ASSERT_TRUE(connection.read_reply_head());
      EXPECT_THAT(connection.read_envelope().value_or(Envelope{}).message, HasSubstr("heartbeat"));
      (void)api_.send(alice_, "alice", "still open");
      EXPECT_THAT(connection.read_envelope().value_or(Envelope{}).message, HasSubstr("still open"));
    }
  }
}

}  // namespace
}  // namespace parley::test
