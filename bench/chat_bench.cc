// Microbenchmarks of the chat state machine: the CPU time of sends between random accounts at various
// transaction sizes, the cost of copying the state, and the queries of one account. Run
// build/release/chat_bench.
#include <benchmark/benchmark.h>

#include <cstdint>
#include <cstring>
#include <filesystem>
#include <random>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/ensure.h"
#include "base/os/temporary_folder.h"
#include "base/request_id.h"
#include "chat/commands/command.h"
#include "chat/commands/request_digest.h"
#include "chat/query/reader.h"
#include "chat/sqlite/checksum_vfs.h"
#include "chat/state_machine.h"

namespace parley::chat {
namespace {

constexpr std::int64_t kWallUnixMs = 1'800'000'000'000;

// A bootstrapped state machine in a temporary folder, with the given number of accounts.
class Bench {
 public:
  explicit Bench(std::size_t accounts) {
    options_.path = folder_.path() + "/state.db";
    // Checksum the state's pages, as a real node does.
    options_.disk = std::make_shared<ChecksumVfs>(options_.vfs);
    auto opened = StateMachine::open(options_);
    base::ensure(opened.has_value(), "the state opens");
    machine_ = *std::move(opened);
    const base::ClusterId cluster{{1}};
    base::ensure(machine_->apply_bootstrap(next_position(), cluster, std::string(32, 's')).has_value(),
                 "the bootstrap entry can be applied");
    for (std::size_t i = 0; i < accounts; ++i) {
      Principal principal;
      std::memcpy(principal.session.bytes.data(), &i, sizeof(i));
      principal.session.bytes[31] = 1;
      const auto result = apply(CreateAccount{.request = new_request_key(),
                                              .name = name_of(i),
                                              .password_hash = "$argon2id$v=19$m=19456,t=2,p=1$c2FsdA$aGFzaA",
                                              .session = principal.session});
      principal.account = result.account;
      users_.push_back(principal);
      if (i % 1'000 == 0) {
        commit();
      }
    }
    commit();
  }
  Bench(const Bench&) = delete;
  Bench& operator=(const Bench&) = delete;

  static std::string name_of(std::size_t user) { return "user" + std::to_string(user); }
  // Returns an encoded SendMessage command. The sender is a random account, and the recipient is one of the
  // two accounts that follow the sender in `users_`. make_conversations() creates the direct conversations
  // for all such pairs in advance.
  std::string random_send() {
    const std::size_t from = random_() % users_.size();
    return encoded_send(from, (from + 1 + random_() % 2) % users_.size(), 200);
  }
  void make_conversations() {
    for (std::size_t from = 0; from < users_.size(); ++from) {
      (void)apply_bytes(encoded_send(from, (from + 1) % users_.size(), 200));
      (void)apply_bytes(encoded_send(from, (from + 2) % users_.size(), 200));
      if (from % 1'000 == 0) {
        commit();
      }
    }
    commit();
  }
  std::string encoded_send(std::size_t from, std::size_t to, std::size_t body_bytes) {
    return encode_with_digest(SendMessage{.request = new_request_key(),
                                          .principal = users_[from],
                                          .recipient = name_of(to),
                                          .body = std::string(body_bytes, 'x')});
  }
  CommandResult apply_bytes(const std::string& bytes) {
    auto applied =
        machine_->apply(next_position(), {.cluster_time_ms = 1, .wall_unix_ms = kWallUnixMs}, bytes);
    base::ensure(applied.has_value(), "the command applies");
    base::ensure(applied->result.verdict == Verdict::done, "the command succeeds");
    return applied->result;
  }
  CommandResult apply(Command command) { return apply_bytes(encode_with_digest(std::move(command))); }
  void commit() {
    base::ensure(machine_->commit().has_value(), "commits");
    base::ensure(machine_->checkpoint_if_due().has_value(), "checkpoints");
  }
  StateMachine& machine() { return *machine_; }
  [[nodiscard]] const Principal& user(std::size_t i) const { return users_[i]; }
  [[nodiscard]] const StateOptions& options() const { return options_; }

 private:
  Position next_position() { return machine_->applied().next(); }
  RequestKey new_request_key() {
    std::array<std::uint8_t, 10> random{};
    const std::uint64_t bits = random_();
    std::memcpy(random.data() + 2, &bits, sizeof(bits));
    return {.id = base::make_request_id(kWallUnixMs + static_cast<std::int64_t>(++keys_ / 50), random)};
  }
  static std::string encode_with_digest(Command command) {
    const std::uint64_t digest = content_digest(command);
    std::visit(
        [digest](auto& c) {
          if constexpr (requires { c.request; }) {
            c.request.content_digest = digest;
          }
        },
        command);
    return encode(command);
  }

  base::TemporaryFolder folder_ = base::TemporaryFolder::create("parley-bench").value();
  StateOptions options_;
  std::unique_ptr<StateMachine> machine_;
  std::vector<Principal> users_;
  std::mt19937_64 random_{1};
  std::uint64_t keys_ = 0;
};

// The arguments are the number of accounts and the number of entries per transaction.
void BM_Send(benchmark::State& state) {
  Bench bench(static_cast<std::size_t>(state.range(0)));
  bench.make_conversations();
  const auto per_transaction = static_cast<std::size_t>(state.range(1));
  std::vector<std::string> commands;
  std::size_t sent = 0;
  for (auto _ : state) {
    if (sent % 10'000 == 0) {
      state.PauseTiming();
      commands.clear();
      for (std::size_t i = 0; i < 10'000; ++i) {
        commands.push_back(bench.random_send());
      }
      state.ResumeTiming();
    }
    benchmark::DoNotOptimize(bench.apply_bytes(commands[sent % 10'000]));
    if (++sent % per_transaction == 0) {
      bench.commit();
    }
  }
  state.SetItemsProcessed(static_cast<std::int64_t>(sent));
}
BENCHMARK(BM_Send)
    ->ArgNames({"accounts", "per_transaction"})
    ->Args({1'000, 1})
    ->Args({1'000, 10})
    ->Args({1'000, 100})
    ->Args({1'000, 1'000})
    ->Args({1'000, 10'000})
    ->Args({100'000, 100})
    ->Args({100'000, 1'000})
    ->Args({100'000, 10'000})
    ->Iterations(200'000);

// Measures the time and throughput of one step of copying the state. If the argument is 1, messages are sent
// between the steps. If it is 0, no messages are sent.
void BM_CopyStep(benchmark::State& state) {
  Bench bench(100'000);
  bench.make_conversations();
  constexpr int kPages = 256;
  std::size_t copies = 0;
  for (auto _ : state) {
    state.PauseTiming();
    if (!bench.machine().is_copying()) {
      const std::string path = bench.options().path + "." + std::to_string(copies++);
      base::ensure(bench.machine().begin_copy(path).has_value(), "a copy begins");
    }
    for (std::int64_t i = 0; i < 100 * state.range(0); ++i) {
      (void)bench.apply_bytes(bench.random_send());
    }
    bench.commit();
    state.ResumeTiming();
    base::ensure(bench.machine().copy_some(kPages).has_value(), "the copy continues");
  }
  state.SetBytesProcessed(static_cast<std::int64_t>(state.iterations()) * kPages * 4'096);
}
BENCHMARK(BM_CopyStep)->ArgName("sends")->Arg(0)->Arg(1)->Iterations(300)->Unit(benchmark::kMicrosecond);

// Measures how much longer a SendMessage command takes while the state is being copied. The command's changes
// must then also be carried over to the unfinished copy. The argument is 1 with a copy, or 0 for the
// baseline.
void BM_SendWhileCopying(benchmark::State& state) {
  Bench bench(100'000);
  bench.make_conversations();
  if (state.range(0) != 0) {
    base::ensure(bench.machine().begin_copy(bench.options().path + ".copy").has_value(), "a copy begins");
    base::ensure(*bench.machine().copy_some(15'000) == std::nullopt, "the copy is still incomplete");
  }
  std::size_t sent = 0;
  for (auto _ : state) {
    (void)bench.apply_bytes(bench.random_send());
    if (++sent % 100 == 0) {
      bench.commit();
    }
  }
}
BENCHMARK(BM_SendWhileCopying)->ArgName("copying")->Arg(0)->Arg(1)->Iterations(100'000);

// A state in which account 0 has the given number of conversations, each with ten messages in each direction.
class Mailbox {
 public:
  explicit Mailbox(std::size_t conversations) : bench_(conversations + 1) {
    for (std::size_t round = 0; round < 10; ++round) {
      for (std::size_t peer = 1; peer <= conversations; ++peer) {
        (void)bench_.apply_bytes(bench_.encoded_send(peer, 0, 200));
        (void)bench_.apply_bytes(bench_.encoded_send(0, peer, 200));
      }
      bench_.commit();
    }
    auto opened = Reader::open(bench_.options());
    base::ensure(opened.has_value(), "the reader opens");
    reader_ = *std::move(opened);
  }
  template <class Query>
  void run(benchmark::State& state, Query query) {
    for (auto _ : state) {
      base::ensure(reader_->begin().has_value(), "a read snapshot begins");
      query(*reader_, bench_.user(0).account);
      reader_->end();
    }
  }

 private:
  Bench bench_;
  std::unique_ptr<Reader> reader_;
};

void BM_Inbox(benchmark::State& state) {
  Mailbox mailbox(static_cast<std::size_t>(state.range(0)));
  mailbox.run(state, [](Reader& reader, AccountId account) {
    benchmark::DoNotOptimize(reader.messages(account, {.newest_first = true}));
  });
}
BENCHMARK(BM_Inbox)->ArgName("conversations")->Arg(10)->Arg(100)->Arg(1'000)->Unit(benchmark::kMicrosecond);

void BM_History(benchmark::State& state) {
  Mailbox mailbox(static_cast<std::size_t>(state.range(0)));
  mailbox.run(state, [](Reader& reader, AccountId account) {
    benchmark::DoNotOptimize(reader.messages(account, {.peer = "user1", .newest_first = true}));
  });
}
BENCHMARK(BM_History)->ArgName("conversations")->Arg(100)->Unit(benchmark::kMicrosecond);

void BM_Conversations(benchmark::State& state) {
  Mailbox mailbox(static_cast<std::size_t>(state.range(0)));
  mailbox.run(state, [](Reader& reader, AccountId account) {
    benchmark::DoNotOptimize(reader.conversations(account, {}));
  });
}
BENCHMARK(BM_Conversations)
    ->ArgName("conversations")
    ->Arg(10)
    ->Arg(100)
    ->Arg(1'000)
    ->Unit(benchmark::kMicrosecond);

void BM_UnreadCounts(benchmark::State& state) {
  Mailbox mailbox(static_cast<std::size_t>(state.range(0)));
  mailbox.run(state, [](Reader& reader, AccountId account) {
    benchmark::DoNotOptimize(reader.unread_counts(account, {}));
  });
}
BENCHMARK(BM_UnreadCounts)->ArgName("conversations")->Arg(100)->Arg(1'000)->Unit(benchmark::kMicrosecond);

}  // namespace
}  // namespace parley::chat

BENCHMARK_MAIN();
