#include "lab/checkers/promises.h"

#include <algorithm>
#include <utility>

namespace parley::lab {
namespace {

struct PromiseWords {
  std::string_view name;
  std::string_view title;
};

constexpr std::array<PromiseWords, kAllPromises.size()> kPromiseWords{{
    {.name = "nothing-lost", .title = "No acknowledged message is lost"},
    {.name = "nothing-twice", .title = "No message appears twice"},
    {.name = "one-order", .title = "Everyone sees the same order"},
    {.name = "no-stale-read", .title = "No read is stale"},
    {.name = "replicas-equal", .title = "The replicas end up equal"},
}};

}  // namespace

std::string_view promise_name(Promise promise) { return kPromiseWords[std::to_underlying(promise)].name; }

std::string_view promise_title(Promise promise) { return kPromiseWords[std::to_underlying(promise)].title; }

std::optional<Promise> find_promise(std::string_view name) {
  const auto* const found = std::ranges::find(kAllPromises, name, promise_name);
  return found != kAllPromises.end() ? std::optional(*found) : std::nullopt;
}

}  // namespace parley::lab
