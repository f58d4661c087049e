#include "lab/protocols/registry.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <memory>

#include "lab/protocol/validating_client.h"
#include "lab/protocols/bully.h"
#include "lab/protocols/raft_adapter.h"
#include "lab/protocols/write_to_all.h"

namespace parley::lab {
namespace {

template <bully::Ranking Rule>
std::unique_ptr<Replica> make_bully_replica(const ReplicaContext& context) {
  return bully::make_replica(context, Rule);
}

template <auto MakeClient>
std::unique_ptr<Client> validating(const ClientContext& context) {
  return std::make_unique<ValidatingClient>(MakeClient(context), context.environment);
}

// The number of variants at the end of kProtocols. A variant is a modified protocol. It is left out of
// all_protocols(), so it runs only if it is asked for.
constexpr std::size_t kVariantCount = 1;
constexpr std::array kProtocols{
    Protocol{"bully", "Bully", make_bully_replica<bully::Ranking::highest_id>,
             validating<bully::make_client>},
    Protocol{"write-to-all", "Write to all", write_to_all::make_replica,
             validating<write_to_all::make_client>},
    Protocol{"raft", "Raft", raft_adapter::make_replica, validating<raft_adapter::make_client>},
    Protocol{"bully-latest-commit", "Bully by latest commit",
             make_bully_replica<bully::Ranking::latest_commit>, validating<bully::make_client>},
};

}  // namespace

std::span<const Protocol> all_protocols() {
  return all_protocols_and_variants().first(kProtocols.size() - kVariantCount);
}

std::span<const Protocol> all_protocols_and_variants() { return kProtocols; }

const Protocol* find_protocol(std::string_view name) {
  const auto found = std::ranges::find(kProtocols, name, &Protocol::name);
  return found == kProtocols.end() ? nullptr : &*found;
}

}  // namespace parley::lab
