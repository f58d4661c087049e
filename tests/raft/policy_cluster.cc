#include "policy_cluster.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <utility>
#include <variant>

#include "raft/diagnostics/describe.h"
#include "raft/membership.h"

namespace parley::raft::testing {
namespace {

std::string names_of(const std::vector<Member>& members, const char* separator) {
  std::vector<std::string> names;
  for (const Member& member : members) names.push_back(describe(member).substr(1));
  return fmt::format("{}", fmt::join(names, separator));
}

}  // namespace

StewardedCluster::StewardedCluster(int voters) {
  std::vector<std::string> names;
  for (int id = 1; id <= voters; ++id) names.push_back(std::to_string(id));
  run(fmt::format("cluster voters={}", fmt::join(names, ",")));
  for (const std::string& name : names) stewards_.emplace(name, Stewardship(kLimits));
}

std::string StewardedCluster::run(const std::string& line) {
  std::string answer = world_.run(line);
  EXPECT_EQ(answer.find("BROKEN"), std::string::npos) << line << "\n" << answer;
  return answer;
}

void StewardedCluster::tick(int times) {
  for (; times > 0; --times) {
    run("tick");
    move_messages();
    for (auto& [name, steward] : stewards_) {
      if (core(name).role() == Role::leader) run("propose " + name);
      if (const auto decision = steward.tick(core(name), candidacies)) carry_out(name, *decision);
    }
    for (const auto& [name, steward] : stewards_) {
      if (core(name).last_index().is_none()) ask_to_be_taken_in(name);
    }
    for (const auto& [name, node] : world_.nodes()) {
      if (node.core && node.snapshot) run("install " + name);
      if (node.core && ++ticks_ % kCompactionTicks == 0) run("compact " + name + " waits=true");
    }
  }
}

void StewardedCluster::move_messages() {
  if (!losses_) {
    run("stabilize");
    run("drop");  // Discards the messages to crashed nodes.
    return;
  }
  run("output");
  run("persist");
  for (const auto& [name, steward] : stewards_) run("fetch " + name);
  if (losses_->below(3) == 0) run("drop count=" + std::to_string(1 + losses_->below(3)));
  run("deliver");
}

bool StewardedCluster::tick_until(const std::function<bool()>& holds) {
  for (int i = 0; i < 500; ++i) {
    if (holds()) return true;
    tick();
  }
  return false;
}

void StewardedCluster::crash(const std::string& name) {
  run("crash " + name);
  stewards_.erase(name);
}

void StewardedCluster::restart(const std::string& name) {
  run("restart " + name);
  stewards_.emplace(name, Stewardship(kLimits));
}

void StewardedCluster::start_empty(const std::string& name) {
  run("add-node " + name);
  stewards_.emplace(name, Stewardship(kLimits));
}

void StewardedCluster::ask_to_be_taken_in(const std::string& name) {
  const Member asker = core(name).config().self;
  for (const auto& [leading, steward] : stewards_) {
    if (core(leading).role() != Role::leader) continue;
    const StewardAnswer answer = steward.take_in(core(leading), asker);
    answers.insert_or_assign(name, answer);
    if (answer && *answer) carry_out(leading, **answer);
    return;
  }
}

std::string StewardedCluster::leader() {
  std::string found;
  const bool leads = tick_until([&] {
    for (const auto& [name, steward] : stewards_) {
      const Core& one = core(name);
      if (one.role() == Role::leader && one.term_has_commit() && one.lease_holds()) found = name;
    }
    return !found.empty();
  });
  EXPECT_TRUE(leads) << "nobody leads";
  return found;
}

std::string StewardedCluster::members() {
  const Status status = core(leader()).status();
  if (status.change_under_way) return "";
  const std::string voters = names_of(status.configuration.voters, " ");
  return status.configuration.learners.empty()
             ? voters
             : voters + " + " + names_of(status.configuration.learners, " ");
}

bool StewardedCluster::works() {
  const Index before = core(leader()).last_index();
  return tick_until([&] { return core(leader()).commit_index() > before; });
}

bool StewardedCluster::can_spare(const std::string& name) {
  const std::string leading = leader();
  const Status status = core(leading).status();
  if (status.change_under_way) return false;
  const Member spared = core(name).config().self;
  const auto others = std::ranges::count_if(status.configuration.voters, [&](const Member& voter) {
    const std::string other = describe(voter).substr(1);
    return voter != spared && !is_down(other);
  });
  return static_cast<std::size_t>(others) > status.configuration.voters.size() / 2;
}

StewardAnswer StewardedCluster::ask(
    const std::function<StewardAnswer(const Stewardship&, const Core&)>& order) {
  const std::string leading = leader();
  const StewardAnswer answer = order(steward(leading), core(leading));
  if (answer && *answer) carry_out(leading, **answer);
  return answer;
}

void StewardedCluster::carry_out(const std::string& leader, const Decision& decision) {
  if (const auto* change = std::get_if<ChangeMembers>(&decision)) {
    ++changes;
    EXPECT_EQ(run(fmt::format("propose-configuration {} voters={} learners={}", leader,
                              names_of(change->next.voters, ","), names_of(change->next.learners, ","))),
              "");
  } else if (std::holds_alternative<StepDown>(decision)) {
    run("step-down " + leader);
  } else {
    ++hand_overs;
    const auto& [to, by_order] = std::get<HandOver>(decision);
    run(fmt::format("transfer {} to={}{}", leader, describe(to).substr(1), by_order ? " by_order=true" : ""));
  }
}

}  // namespace parley::raft::testing
