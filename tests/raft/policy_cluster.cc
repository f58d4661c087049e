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
  for (const Member& member : members) {
    names.push_back(describe(member).substr(1));
  }
  return fmt::format("{}", fmt::join(names, separator));
}

}  // namespace

PolicyCluster::PolicyCluster(int voters) {
  std::vector<std::string> names;
  for (int id = 1; id <= voters; ++id) {
    names.push_back(std::to_string(id));
  }
  run(fmt::format("cluster voters={}", fmt::join(names, ",")));
  for (const std::string& name : names) {
    policies_.emplace(name, MembershipPolicy(kLimits));
  }
}

std::string PolicyCluster::run(const std::string& line) {
  std::string result = cluster_.run(line);
  EXPECT_EQ(result.find("BROKEN"), std::string::npos) << line << "\n" << result;
  return result;
}

void PolicyCluster::tick(int times) {
  for (; times > 0; --times) {
    run("tick");
    move_messages();
    for (auto& [name, policy] : policies_) {
      if (core(name).role() == Role::leader) {
        run("propose " + name);
      }
      if (const auto decision = policy.tick(core(name), candidacies)) {
        carry_out(name, *decision);
      }
    }
    for (const auto& [name, policy] : policies_) {
      if (core(name).last_index().is_none()) {
        request_join(name);
      }
    }
    for (const auto& [name, node] : cluster_.nodes()) {
      if (node.core && node.snapshot) {
        run("install " + name);
      }
      if (node.core && ++ticks_ % kCompactionTicks == 0) {
        run("compact " + name + " waits=true");
      }
    }
  }
}

void PolicyCluster::move_messages() {
  if (!losses_) {
    run("stabilize");
    run("drop");  // Discards the messages to crashed nodes.
    return;
  }
  run("output");
  run("persist");
  for (const auto& [name, policy] : policies_) {
    run("fetch " + name);
  }
  if (losses_->below(3) == 0) {
    run("drop count=" + std::to_string(1 + losses_->below(3)));
  }
  run("deliver");
}

bool PolicyCluster::tick_until(const std::function<bool()>& condition) {
  for (int i = 0; i < 500; ++i) {
    if (condition()) {
      return true;
    }
    tick();
  }
  return false;
}

void PolicyCluster::crash(const std::string& name) {
  run("crash " + name);
  policies_.erase(name);
}

void PolicyCluster::restart(const std::string& name) {
  run("restart " + name);
  policies_.emplace(name, MembershipPolicy(kLimits));
}

void PolicyCluster::start_empty(const std::string& name) {
  run("add-node " + name);
  policies_.emplace(name, MembershipPolicy(kLimits));
}

void PolicyCluster::request_join(const std::string& name) {
  const Member applicant = core(name).config().self;
  for (const auto& [leader_name, policy] : policies_) {
    if (core(leader_name).role() != Role::leader) {
      continue;
    }
    const PolicyResult result = policy.admit(core(leader_name), applicant);
    join_results.insert_or_assign(name, result);
    if (result && *result) {
      carry_out(leader_name, **result);
    }
    return;
  }
}

std::string PolicyCluster::leader() {
  std::string found;
  const bool leads = tick_until([&] {
    for (const auto& [name, policy] : policies_) {
      const Core& one = core(name);
      if (one.role() == Role::leader && one.term_has_commit() && one.lease_holds()) {
        found = name;
      }
    }
    return !found.empty();
  });
  EXPECT_TRUE(leads) << "there is no leader";
  return found;
}

std::string PolicyCluster::members() {
  const Status status = core(leader()).status();
  if (status.change_under_way) {
    return "";
  }
  const std::string voters = names_of(status.configuration.voters, " ");
  return status.configuration.learners.empty()
             ? voters
             : voters + " + " + names_of(status.configuration.learners, " ");
}

bool PolicyCluster::can_commit() {
  const Index before = core(leader()).last_index();
  return tick_until([&] { return core(leader()).commit_index() > before; });
}

bool PolicyCluster::has_majority_without(const std::string& name) {
  const std::string leader_name = leader();
  const Status status = core(leader_name).status();
  if (status.change_under_way) {
    return false;
  }
  const Member spared = core(name).config().self;
  const auto others = std::ranges::count_if(status.configuration.voters, [&](const Member& voter) {
    const std::string other = describe(voter).substr(1);
    return voter != spared && !is_down(other);
  });
  return static_cast<std::size_t>(others) > status.configuration.voters.size() / 2;
}

PolicyResult PolicyCluster::run_operation(
    const std::function<PolicyResult(const MembershipPolicy&, const Core&)>& operation) {
  const std::string leader_name = leader();
  const PolicyResult result = operation(policy_of(leader_name), core(leader_name));
  if (result && *result) {
    carry_out(leader_name, **result);
  }
  return result;
}

void PolicyCluster::carry_out(const std::string& leader, const Decision& decision) {
  if (const auto* change = std::get_if<ChangeMembers>(&decision)) {
    ++changes;
    EXPECT_EQ(run(fmt::format("propose-configuration {} voters={} learners={}", leader,
                              names_of(change->next.voters, ","), names_of(change->next.learners, ","))),
              "");
  } else if (std::holds_alternative<StepDown>(decision)) {
    run("step-down " + leader);
  } else {
    ++handovers;
    const auto& [to, by_operator] = std::get<HandOver>(decision);
    run(fmt::format("transfer {} to={}{}", leader, describe(to).substr(1),
                    by_operator ? " by_order=true" : ""));
  }
}

}  // namespace parley::raft::testing
