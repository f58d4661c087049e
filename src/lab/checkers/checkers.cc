#include "lab/checkers/checkers.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "lab/simulation/users.h"

namespace parley::lab {
namespace {

bool lists(const std::vector<std::string>& texts, const std::string& text) {
  return std::ranges::find(texts, text) != texts.end();
}

// A list of messages that a read returned or that a server holds at the end.
struct Listing {
  std::string source;  // Describes the list in a violation's text, such as "a read by Bob".
  std::vector<std::string> texts;
  std::size_t event = 0;
};

std::size_t last_completion(const History& history) {
  return history.operations.empty() ? 0 : history.operations.back().completion_event;
}

// Returns the successful reads in the order in which they ended.
std::vector<const Operation*> successful_reads(const History& history) {
  std::vector<const Operation*> reads;
  for (const Operation& operation : history.operations) {
    if (operation.succeeded && !operation.sent_text) {
      reads.push_back(&operation);
    }
  }
  std::ranges::sort(reads, {}, &Operation::ended_at);
  return reads;
}

std::vector<Listing> all_listings(const History& history) {
  std::vector<Listing> listings;
  for (const Operation* read : successful_reads(history)) {
    listings.push_back({.source = fmt::format("a read by {}", first_name_of(read->user)),
                        .texts = read->listed,
                        .event = read->completion_event});
  }
  for (const ServerState& server : history.final_servers) {
    listings.push_back({.source = fmt::format("server {}", server.id.value()),
                        .texts = texts_of(server.messages),
                        .event = last_completion(history)});
  }
  return listings;
}

// Returns the event that removed the last copy of the message, unless a copy remains.
std::optional<std::size_t> removal_of_last_copy(const std::string& text, std::span<const Event> events) {
  std::ptrdiff_t copies = 0;
  std::optional<std::size_t> removal;
  for (std::size_t index = 0; index < events.size(); ++index) {
    const auto* const change = std::get_if<StoreChange>(&events[index].what);
    if (change == nullptr) {
      continue;
    }
    copies += std::ranges::count(change->added, text) - std::ranges::count(change->removed, text);
    if (lists(change->removed, text)) {
      removal = index;
    }
  }
  return copies == 0 ? removal : std::nullopt;
}

// Builds the report for an acknowledged message that was lost. The report points to the event that removed
// the message's last copy. If there is no such event, the report points to the event with the index
// `missed_at`, such as the end of a final read that missed the message.
Violation explain_loss(const Operation& send, std::size_t missed_at, const History& history,
                       std::span<const Event> events) {
  const std::string& text = *send.sent_text;
  const auto holder = std::ranges::find_if(history.final_servers, [&](const ServerState& server) {
    return lists(texts_of(server.messages), text);
  });
  const std::string fate =
      holder == history.final_servers.end()
          ? "In the end no server has the message."
          : fmt::format("In the end server {} still has the message, but a final read misses it.",
                        holder->id.value());
  return {.promise = Promise::nothing_lost,
          .explanation =
              fmt::format("{} was told that \"{}\" had been sent. {}", first_name_of(send.user), text, fate),
          .event = removal_of_last_copy(text, events).value_or(missed_at)};
}

std::optional<Violation> check_nothing_lost(const History& history, std::span<const Event> events) {
  if (history.final_servers.empty()) {
    return std::nullopt;
  }
  std::vector<const Operation*> final_reads = successful_reads(history);
  std::erase_if(final_reads, [](const Operation* read) { return !read->is_final_read; });
  for (const Operation& send : history.operations) {
    if (!send.sent_text || !send.succeeded) {
      continue;
    }
    if (final_reads.empty()) {
      return explain_loss(send, last_completion(history), history, events);
    }
    for (const Operation* read : final_reads) {
      if (!lists(read->listed, *send.sent_text)) {
        return explain_loss(send, read->completion_event, history, events);
      }
    }
  }
  return std::nullopt;
}

std::optional<Violation> check_nothing_twice(const std::vector<Listing>& listings) {
  for (const Listing& listing : listings) {
    for (const std::string& text : listing.texts) {
      if (std::ranges::count(listing.texts, text) == 1) {
        continue;
      }
      return Violation{.promise = Promise::nothing_twice,
                       .explanation = fmt::format("\"{}\" was sent once, but {} lists it more than once.",
                                                  text, listing.source),
                       .event = listing.event};
    }
  }
  return std::nullopt;
}

// Returns `texts` without repetitions. The check of message order uses only the first copy of each message,
// because duplicates break a separate promise (nothing_twice).
std::vector<std::string_view> first_copies(const std::vector<std::string>& texts) {
  std::vector<std::string_view> firsts;
  for (const std::string& text : texts) {
    if (std::ranges::find(firsts, text) == firsts.end()) {
      firsts.emplace_back(text);
    }
  }
  return firsts;
}

std::optional<Violation> check_one_order(const std::vector<Listing>& listings) {
  // For each pair (earlier, later), the first listing that has the messages in this order.
  std::map<std::pair<std::string_view, std::string_view>, const Listing*> witnesses;
  for (const Listing& listing : listings) {
    const std::vector<std::string_view> texts = first_copies(listing.texts);
    for (std::size_t later = 1; later < texts.size(); ++later) {
      for (std::size_t earlier = 0; earlier < later; ++earlier) {
        witnesses.try_emplace({texts[earlier], texts[later]}, &listing);
        const auto opposite = witnesses.find({texts[later], texts[earlier]});
        if (opposite == witnesses.end()) {
          continue;
        }
        const std::string& other = opposite->second->source;
        return Violation{
            .promise = Promise::one_order,
            .explanation = fmt::format(
                "\"{}\" comes before \"{}\" according to {}, but after it according to {}.", texts[later],
                texts[earlier], other, listing.source == other ? "a later read" : listing.source),
            .event = listing.event};
      }
    }
  }
  return std::nullopt;
}

// Returns an explanation if `read` misses a message that the operation `earlier` had successfully sent or
// read before `read` began.
std::optional<std::string> explain_staleness(const Operation& read, const Operation& earlier) {
  if (!earlier.succeeded || earlier.ended_at > read.began_at) {
    return std::nullopt;
  }
  if (earlier.sent_text && !lists(read.listed, *earlier.sent_text)) {
    return fmt::format("{}'s read misses \"{}\", although {} had already been told that it was sent.",
                       first_name_of(read.user), *earlier.sent_text, first_name_of(earlier.user));
  }
  for (const std::string& text : earlier.listed) {
    if (lists(read.listed, text)) {
      continue;
    }
    return fmt::format("{}'s read misses \"{}\", although an earlier read by {} had returned it.",
                       first_name_of(read.user), text, first_name_of(earlier.user));
  }
  return std::nullopt;
}

std::optional<Violation> check_no_stale_read(const History& history) {
  for (const Operation* read : successful_reads(history)) {
    if (read->is_final_read) {
      continue;
    }
    for (const Operation& earlier : history.operations) {
      if (auto explanation = explain_staleness(*read, earlier)) {
        return Violation{.promise = Promise::no_stale_read,
                         .explanation = std::move(*explanation),
                         .event = read->completion_event};
      }
    }
  }
  return std::nullopt;
}

std::optional<std::string> explain_surplus(const ServerState& with_more, const ServerState& with_fewer) {
  const std::vector<std::string> more = texts_of(with_more.messages);
  const std::vector<std::string> fewer = texts_of(with_fewer.messages);
  for (const std::string& text : more) {
    if (std::ranges::count(more, text) <= std::ranges::count(fewer, text)) {
      continue;
    }
    if (lists(fewer, text)) {
      return fmt::format("server {} has more copies of \"{}\" than server {}", with_more.id.value(), text,
                         with_fewer.id.value());
    }
    return fmt::format("server {} has \"{}\" and server {} does not", with_more.id.value(), text,
                       with_fewer.id.value());
  }
  return std::nullopt;
}

std::string explain_difference(const ServerState& a, const ServerState& b) {
  if (const auto surplus = explain_surplus(a, b)) {
    return *surplus;
  }
  if (const auto surplus = explain_surplus(b, a)) {
    return *surplus;
  }
  return fmt::format("servers {} and {} have the same texts {}", a.id.value(), b.id.value(),
                     texts_of(a.messages) == texts_of(b.messages)
                         ? "but disagree on their ids or other fields"
                         : "in different orders");
}

std::optional<Violation> check_replicas_equal(const History& history) {
  for (const ServerState& server : history.final_servers) {
    const ServerState& first = history.final_servers.front();
    if (server.messages == first.messages) {
      continue;
    }
    return Violation{.promise = Promise::replicas_equal,
                     .explanation = fmt::format("All servers are running and connected, yet {}.",
                                                explain_difference(first, server)),
                     .event = last_completion(history)};
  }
  return std::nullopt;
}

}  // namespace

std::vector<Violation> check_promises(const History& history, std::span<const Event> events) {
  const std::vector<Listing> listings = all_listings(history);
  std::vector<Violation> violations;
  for (const std::optional<Violation>& violation :
       {check_nothing_lost(history, events), check_nothing_twice(listings), check_one_order(listings),
        check_no_stale_read(history), check_replicas_equal(history)}) {
    if (violation) {
      violations.push_back(*violation);
    }
  }
  return violations;
}

}  // namespace parley::lab
