// Tests AddressCache with an injected resolver and clock.
#include "outbound/address_cache.h"

#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <mutex>

#include "tests/support/wait_until.h"

namespace parley::outbound {
namespace {

class AddressCacheTest : public ::testing::Test {
 public:
  using Addresses = AddressCache::Addresses;

  // The lookup threads share ownership of the Resolver, because they can outlive the test.
  struct Resolver {
    std::mutex mutex;
    Addresses answer;
  };

  void set_answer(Addresses addresses) const {
    const std::scoped_lock lock(resolver->mutex);
    resolver->answer = std::move(addresses);
  }
  // Calls find(), waits until the background lookup that find() has started is finished, and returns find()'s
  // result from before that lookup.
  std::optional<Addresses> find_and_refresh(const std::string& host = "a.test") {
    const int before = finished;
    auto found = cache.find(host);
    EXPECT_TRUE(testing::wait_until([&] { return finished > before; }, std::chrono::minutes(1),
                                    std::chrono::milliseconds(0)));
    return found;
  }

  std::shared_ptr<Resolver> resolver = std::make_shared<Resolver>();
  std::atomic<int> finished = 0;
  std::atomic<int> now_s = 0;
  AddressCache cache{[shared = resolver](const auto& /*host*/) {
                       const std::scoped_lock lock(shared->mutex);
                       return shared->answer;
                     },
                     [this] { ++finished; },
                     [this] { return AddressCache::Time(std::chrono::seconds(now_s.load())); }};
};

TEST_F(AddressCacheTest, FollowsAChangedAnswerAfterAMinuteWithoutMakingRequestsWait) {
  set_answer({"127.0.0.1"});
  EXPECT_EQ(find_and_refresh(), std::nullopt);
  set_answer({"127.0.0.2"});
  now_s = 59;
  EXPECT_EQ(cache.find("a.test"), Addresses{"127.0.0.1"});
  now_s = 60;
  EXPECT_EQ(find_and_refresh(), Addresses{"127.0.0.1"});
  EXPECT_EQ(cache.find("a.test"), Addresses{"127.0.0.2"});
  EXPECT_EQ(finished, 2);
}

TEST_F(AddressCacheTest, KeepsTheOldAddressesWhileDnsFails) {
  set_answer({"127.0.0.1"});
  find_and_refresh();
  set_answer({});
  now_s = 3'600;
  EXPECT_EQ(find_and_refresh(), std::nullopt) << "addresses of this age are not used before a refresh";
  EXPECT_EQ(cache.find("a.test"), Addresses{"127.0.0.1"});
}

TEST_F(AddressCacheTest, LooksUpAnUnknownNameAgainSoon) {
  find_and_refresh();
  EXPECT_EQ(cache.find("a.test"), Addresses());
  set_answer({"127.0.0.1"});
  now_s = 2;
  EXPECT_EQ(find_and_refresh(), std::nullopt);
  EXPECT_EQ(cache.find("a.test"), Addresses{"127.0.0.1"});
}

TEST(AddressCacheLookups, AHangingLookupIsSharedAndDelaysNoOtherHost) {
  std::promise<void> release;
  const auto hanging = std::make_shared<std::atomic<int>>(0);
  AddressCache cache(
      [hanging, released = release.get_future().share()](const auto& host) {
        if (host == "slow.test") {
          ++*hanging;
          released.wait();
        }
        return AddressCache::Addresses{"127.0.0.1"};
      },
      [] {});
  for (int request = 0; request < 100; ++request) {
    EXPECT_EQ(cache.find("slow.test"), std::nullopt);
  }
  EXPECT_TRUE(testing::wait_until([&] { return cache.find("fast.test") && *hanging > 0; }));
  EXPECT_EQ(*hanging, 1);
  release.set_value();
}

}  // namespace
}  // namespace parley::outbound
