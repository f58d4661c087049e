// Helpers for tests that send malformed requests. fill_valid() sets the common fields of any request to valid
// values. Mutator changes one of the request's fields or bytes at random, from a seed. Not thread-safe.
#pragma once

#include <google/protobuf/message.h>

#include <cstdint>
#include <random>
#include <string>

namespace parley::testing {

// The values that fill_valid() uses.
struct ValidFields {
  std::string name;
  std::string password;
  std::uint64_t account_id = 0;
  std::uint64_t message_id = 0;
  std::string request_id;
};

// Sets the fields of `message` to valid values, chosen by field name. A field stays unset if the function
// does not know its name.
void fill_valid(google::protobuf::Message& message, const ValidFields& fields);

class Mutator {
 public:
  explicit Mutator(std::uint32_t seed) : random_(seed) {}

  [[nodiscard]] std::uint64_t below(std::uint64_t bound);
  // Sets one random field to a random value, often one at or beyond a limit.
  void mutate(google::protobuf::Message& message);
  void mutate_byte(std::string& bytes);

 private:
  [[nodiscard]] std::string random_text();
  [[nodiscard]] std::uint64_t random_number();

  std::mt19937_64 random_;
};

}  // namespace parley::testing
