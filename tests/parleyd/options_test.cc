// Tests parleyd's command-line flags: their defaults, the values that are rejected, and the error messages.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/net/listen_address.h"
#include "parleyd/options.h"

namespace parley::parleyd {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

std::string usage_error_of(const std::vector<std::string>& arguments) {
  const auto options = parse_options(arguments);
  EXPECT_FALSE(options) << "the options were unexpectedly accepted";
  if (options) {
    return {};
  }
  EXPECT_EQ(options.error().exit_code, 2);
  return options.error().text;
}

TEST(Options, DefaultsToASingleNodeCluster) {
  const auto options = parse_options({});
  ASSERT_TRUE(options) << options.error().text;
  EXPECT_EQ(options->id, base::NodeId(1));
  EXPECT_EQ(options->data_folder, "parley-data");
  EXPECT_EQ(options->client, (base::Address{"127.0.0.1", 7700}));
  EXPECT_EQ(options->peer, (base::Address{"127.0.0.1", 7701}));
  EXPECT_EQ(options->http, (base::Address{"127.0.0.1", 8080}));
  EXPECT_EQ(options->advertise_client, options->client);
  EXPECT_EQ(options->cluster, (std::vector<ListedPeer>{{base::NodeId(1), options->peer}}));
  EXPECT_FALSE(options->reset);
  EXPECT_TRUE(exposed_addresses(*options).empty());
}

TEST(Options, PeerAddressDefaultsToTheClusterListEntry) {
  const std::vector<std::string> list = {"--id", "2", "--cluster",
                                         "2=127.0.0.1:20,1=127.0.0.1:10,3=127.0.0.1:30"};
  const auto listed = parse_options(list);
  ASSERT_TRUE(listed) << listed.error().text;
  EXPECT_EQ(listed->peer, (base::Address{"127.0.0.1", 20}));
  EXPECT_EQ(listed->cluster.front().id, base::NodeId(1)) << "sorted";
  auto behind_a_proxy = list;
  behind_a_proxy.insert(behind_a_proxy.end(), {"--peer", "127.0.0.1:99"});
  const auto behind = parse_options(behind_a_proxy);
  ASSERT_TRUE(behind) << behind.error().text;
  EXPECT_EQ(behind->peer.port, 99);
  EXPECT_EQ(behind->advertise_peer.port, 20) << "peers use the address in the list";
}

TEST(Options, RejectsInvalidAddresses) {
  EXPECT_THAT(usage_error_of({"--client", "http://127.0.0.1:7700/"}),
              AllOf(HasSubstr("--client"), HasSubstr("127.0.0.1:7700")));
  EXPECT_THAT(usage_error_of({"--peer", "127.0.0.1"}), AllOf(HasSubstr("--peer"), HasSubstr("port")));
  EXPECT_THAT(usage_error_of({"--peer", "127.0.0.1:65536"}), HasSubstr("65535"));
  EXPECT_THAT(usage_error_of({"--advertise-client", "grpc://x:1"}), HasSubstr("--advertise-client"));
  EXPECT_THAT(usage_error_of({"--cluster", "1=tcp://127.0.0.1:7701"}), HasSubstr("scheme"));
}

TEST(Options, RejectsInvalidClusterLists) {
  EXPECT_THAT(usage_error_of({"--cluster", "127.0.0.1:7701"}), HasSubstr("ID=HOST:PORT"));
  EXPECT_THAT(usage_error_of({"--cluster", "0=127.0.0.1:7701"}), HasSubstr("ID=HOST:PORT"));
  EXPECT_THAT(usage_error_of({"--cluster", " , "}), HasSubstr("the list is empty"));
  EXPECT_THAT(usage_error_of({"--cluster", "1=127.0.0.1:1;2=127.0.0.1:2"}), HasSubstr("with commas"));
  EXPECT_THAT(usage_error_of({"--cluster", "1=127.0.0.1:1,1=127.0.0.1:2"}),
              HasSubstr("node 1 is listed twice"));
  EXPECT_THAT(usage_error_of({"--id", "9", "--cluster", "1=127.0.0.1:1"}),
              AllOf(HasSubstr("contains node 1,"), HasSubstr("not this node (node 9)")));
  EXPECT_THAT(usage_error_of({"--id", "0"}), HasSubstr("--id"));
  EXPECT_THAT(usage_error_of({"--cluster", "1=127.0.0.1:1,2=127.0.0.1:2,3=127.0.0.1:1"}),
              AllOf(HasSubstr("nodes 1 and 3"), HasSubstr("the same address, 127.0.0.1:1")));
  EXPECT_THAT(usage_error_of({"--cluster", "1=127.0.0.1:1,2=0.0.0.0:2"}), HasSubstr("0.0.0.0:2"));
}

TEST(Options, DescribesTheAwaitedNodes) {
  const auto others = [](const char* list) {
    return describe_awaited_nodes(*parse_options({"--id", "2", "--cluster", list}));
  };
  EXPECT_EQ(others("1=127.0.0.1:1,2=127.0.0.1:2,3=127.0.0.1:3"), "nodes 1, 3");
  EXPECT_EQ(others("2=127.0.0.1:2,3=127.0.0.1:3"), "node 3");
}

TEST(Options, ClusterListToleratesWhitespaceAndLeadingZeros) {
  const auto plain = parse_options({"--cluster", "1=127.0.0.1:7701,2=127.0.0.1:7711"});
  ASSERT_TRUE(plain) << plain.error().text;
  for (const char* list :
       {"1=127.0.0.1:7701, 2=127.0.0.1:7711", " 1=127.0.0.1:7701 ,\n2=127.0.0.1:7711\n",
        "1 = 127.0.0.1:7701, 2 = 127.0.0.1:7711,", "01=127.0.0.1:7701,02=127.0.0.1:7711"}) {
    const auto options = parse_options({"--cluster", list});
    ASSERT_TRUE(options) << options.error().text;
    EXPECT_EQ(options->cluster, plain->cluster) << list;
  }
  EXPECT_THAT(usage_error_of({"--cluster", "1=127.0.0.1:7701 2=127.0.0.1:7711"}), HasSubstr("space"));
}

TEST(Options, NodeIdMustBeADecimalNumberInRange) {
  const std::pair<const char*, std::uint32_t> numbers[] = {{"010", 10}, {"08", 8},    {"01", 1},
                                                           {"+1", 1},   {" 12 ", 12}, {"1000000", 1'000'000}};
  for (const auto& [text, number] : numbers) {
    const auto options = parse_options({"--id", text});
    ASSERT_TRUE(options) << options.error().text;
    EXPECT_EQ(options->id, base::NodeId(number)) << text;
  }
  for (const char* text : {"0", "0x10", "0b1", "-1", "1.0", "1e3", "1'0", "1 0", "one", "1000001",
                           "99999999999", "4294967297", "++1", "+", " "}) {
    EXPECT_THAT(usage_error_of({"--id", text}),
                AllOf(HasSubstr("--id: "), HasSubstr(text), HasSubstr("1 to 1000000")));
    EXPECT_THAT(usage_error_of({"--cluster", std::string(text) + "=127.0.0.1:7701"}),
                HasSubstr("ID=HOST:PORT"));
  }
}

TEST(Options, RejectsClientOrHttpPortInTheClusterList) {
  const std::string two = "1=127.0.0.1:7700,2=127.0.0.1:7710";
  EXPECT_THAT(usage_error_of({"--cluster", two}),
              AllOf(HasSubstr("--cluster: 127.0.0.1:7700"), HasSubstr("--client")));
  EXPECT_THAT(usage_error_of({"--cluster", two, "--peer", "127.0.0.1:7701"}), HasSubstr("(--client)"));
  EXPECT_THAT(usage_error_of({"--cluster", two, "--peer", "127.0.0.1:7701", "--client", "localhost:7700"}),
              HasSubstr("(--client)"));
  EXPECT_THAT(usage_error_of({"--cluster", "1=127.0.0.1:8080,2=127.0.0.1:8081"}), HasSubstr("(--http)"));
  EXPECT_THAT(usage_error_of({"--cluster", "1=127.0.0.1:7700"}), HasSubstr("(--client)"));
  // This node's --cluster entry should name its peer port. An entry with the number of the client port is not
  // always a mistake, though: with port forwarding, an external port with that number may lead to the peer
  // port. Such an entry is accepted if --advertise-peer names a different address. Peers then dial both
  // addresses, so they reach the node even if the entry is wrong.
  EXPECT_TRUE(
      parse_options({"--cluster", two, "--peer", "127.0.0.1:7701", "--advertise-peer", "10.0.0.1:7701"}));
}

// No peer connects to a single node, so the wrong port does no harm.
TEST(Options, ClientPortInASingleNodeListIsOnlyAWarning) {
  const auto alone = parse_options({"--cluster", "1=127.0.0.1:7700", "--peer", "127.0.0.1:7701"});
  ASSERT_TRUE(alone) << alone.error().text;
  EXPECT_THAT(find_wrong_port_in_cluster(*alone).value_or(""), HasSubstr("(--client)"));
  EXPECT_FALSE(find_wrong_port_in_cluster(*parse_options({})));
}

TEST(Options, WarnsOfLoopbackAddressesInAMultiMachineList) {
  const auto warning = [](const std::string& list) {
    const auto options = parse_options({"--insecure", "--peer", "192.0.2.1:7701", "--cluster", list});
    return find_loopback_in_cluster(*options, [](const std::string& host) { return host == "this-host"; })
        .value_or("");
  };
  EXPECT_THAT(warning("1=127.0.0.1:7701,2=192.0.2.2:7701"),
              HasSubstr("127.0.0.1:7701 is a loopback address"));
  EXPECT_THAT(warning("1=192.0.2.1:7701,2=localhost:7701"), HasSubstr("node 2"));
  EXPECT_THAT(warning("1=this-host:7701,2=other-host:7701"), HasSubstr("this-host:7701"));
  EXPECT_EQ(warning("1=192.0.2.1:7701,2=192.0.2.2:7701"), "");
  EXPECT_EQ(warning("1=127.0.0.1:7701,2=127.0.0.1:7711"), "") << "all nodes are on one machine";
}

// An unset variable in a script or a systemd unit gives a flag an empty value. If an empty --cluster or
// --join counted as absent, the node would bootstrap a single-node cluster by mistake.
TEST(Options, RejectsEmptyValues) {
  for (const char* flag :
       {"--config", "--data", "--client", "--peer", "--http", "--cluster", "--advertise-client",
        "--advertise-peer", "--advertise-http", "--join", "--priority"}) {
    EXPECT_THAT(usage_error_of({flag, ""}), HasSubstr(flag));
    EXPECT_THAT(usage_error_of({std::string(flag) + "="}), HasSubstr(flag));
    EXPECT_THAT(usage_error_of({flag}), HasSubstr(flag));
    EXPECT_THAT(usage_error_of({flag, "--insecure"}), HasSubstr(flag));
  }
}

TEST(Options, RejectsTheSameAddressForTwoListeners) {
  EXPECT_THAT(usage_error_of({"--client", "127.0.0.1:7701"}),
              AllOf(HasSubstr("--client"), HasSubstr("--peer"), HasSubstr("127.0.0.1:7701")));
  EXPECT_THAT(usage_error_of({"--http", "127.0.0.1:7700"}), HasSubstr("127.0.0.1:7700"));
}

TEST(Options, RejectsRepeatedClusterOrAdvertiseFlagButNotRepeatedData) {
  EXPECT_THAT(usage_error_of({"--id", "2", "--cluster", "1=127.0.0.1:10", "--cluster", "2=127.0.0.1:20"}),
              HasSubstr("--cluster is given 2 times; give it once"));
  EXPECT_THAT(
      usage_error_of({"--advertise-http", "https://a.example", "--advertise-http", "https://b.example"}),
      HasSubstr("accepts only one address"));
  EXPECT_TRUE(parse_options({"--data", "one", "--data", "two"}))
      << "a script and its caller may both pass the flag";
}

TEST(Options, RejectsUnexpandedTildeInPath) {
  EXPECT_THAT(usage_error_of({"--data", "~/parley"}),
              AllOf(HasSubstr("--data"), HasSubstr("use the full path")));
  EXPECT_TRUE(parse_options({"--data", "/srv/~old"}));
}

TEST(Options, WarnsIfPeerPortDiffersFromTheClusterList) {
  const std::vector<std::string> list = {"--cluster", "1=127.0.0.1:10,2=127.0.0.1:20", "--peer"};
  const auto with = [&list](std::vector<std::string> more) {
    more.insert(more.begin(), list.begin(), list.end());
    const auto options = parse_options(more);
    EXPECT_TRUE(options);
    return find_peer_port_mismatch(*options).value_or("");
  };
  EXPECT_THAT(with({"127.0.0.1:11"}), AllOf(HasSubstr("port 11"), HasSubstr("lists port 10")));
  EXPECT_EQ(with({"127.0.0.1:10"}), "");
  EXPECT_EQ(with({"127.0.0.1:11", "--advertise-peer", "127.0.0.1:11"}), "");
}

TEST(Options, NonLoopbackAddressWithoutTlsNeedsInsecure) {
  EXPECT_THAT(usage_error_of({"--client", "192.0.2.1:7700"}), HasSubstr("--insecure"));
  EXPECT_THAT(usage_error_of({"--peer", "192.0.2.1:7701"}), HasSubstr("--insecure"));
  EXPECT_THAT(usage_error_of({"--http", "192.0.2.1:8080"}), HasSubstr("--insecure"));
  const auto allowed = parse_options({"--client", "192.0.2.1:7700", "--insecure"});
  ASSERT_TRUE(allowed);
  EXPECT_EQ(exposed_addresses(*allowed), (std::vector<base::Address>{{"192.0.2.1", 7700}}));
}

TEST(Options, WildcardAddressNeedsAnAdvertisedAddress) {
  EXPECT_THAT(usage_error_of({"--client", "0.0.0.0:7700", "--insecure"}), HasSubstr("--advertise-client"));
  EXPECT_THAT(usage_error_of({"--http", "0.0.0.0:8080", "--insecure"}), HasSubstr("--advertise-http"));
  const auto named =
      parse_options({"--client", "0.0.0.0:7700", "--insecure", "--advertise-client", "192.0.2.1:7700"});
  ASSERT_TRUE(named) << named.error().text;
  EXPECT_EQ(named->advertise_client.host, "192.0.2.1");
}

TEST(Options, RecognizesEverySpellingOfTheWildcardAddress) {
  for (const std::string wildcard : {"*:8080", ":8080", "[::]:8080", "0:8080", "[0::0]:8080"}) {
    EXPECT_THAT(usage_error_of({"--http", wildcard, "--insecure"}), HasSubstr("--advertise-http"))
        << wildcard;
    EXPECT_THAT(usage_error_of({"--client", wildcard, "--insecure"}), HasSubstr("--advertise-client"))
        << wildcard;
    EXPECT_THAT(usage_error_of({"--http", wildcard, "--advertise-http", "192.0.2.1:8080"}),
                HasSubstr("--insecure"))
        << wildcard;
    const auto named =
        parse_options({"--http", wildcard, "--insecure", "--advertise-http", "192.0.2.1:8080"});
    ASSERT_TRUE(named) << named.error().text;
    EXPECT_TRUE(base::is_wildcard_address(named->http));
  }
  EXPECT_THAT(usage_error_of({"--peer", "*:7701", "--insecure"}), HasSubstr("--advertise-peer"));
  EXPECT_THAT(usage_error_of({"--peer", "::1:7701"}),
              HasSubstr("\"::1:7701\" is not a valid address: an IPv6 host"));
}

TEST(Options, AdvertiseHttpAcceptsAUrl) {
  const auto url = parse_options({"--advertise-http", "https://example.org/chat"});
  ASSERT_TRUE(url) << url.error().text;
  EXPECT_EQ(base::url_of(url->advertise_http), "https://example.org/chat/");
  const auto address = parse_options({"--advertise-http", "chat.example.org:8081"});
  ASSERT_TRUE(address) << address.error().text;
  EXPECT_EQ(base::to_string(address->advertise_http), "chat.example.org:8081");
  EXPECT_EQ(base::to_string(parse_options({})->advertise_http), "127.0.0.1:8080");
  EXPECT_THAT(usage_error_of({"--advertise-http", "chat.example.org"}),
              AllOf(HasSubstr("--advertise-http"), HasSubstr("https://chat.example.org")));
  EXPECT_THAT(usage_error_of({"--advertise-http", "http://0.0.0.0:8080"}), HasSubstr("--advertise-http"));
}

TEST(Options, HelpListsTheFlags) {
  const auto help = parse_options({"--help"});
  ASSERT_FALSE(help);
  EXPECT_EQ(help.error().exit_code, 0);
  for (const char* flag : {"--config", "--id", "--data", "--client", "--peer", "--http", "--cluster",
                           "--advertise-client", "--advertise-peer", "--advertise-http", "--join",
                           "--priority", "--reset", "--recover-alone", "--insecure"}) {
    EXPECT_THAT(help.error().text, HasSubstr(flag));
  }
}

TEST(Options, HelpGroupsTheFlagsByTask) {
  const auto help = parse_options({"--help"});
  ASSERT_FALSE(help);
  for (const char* section : {"\nCluster options:\n  --id ", "\nNetwork options:\n  --client ",
                              "\nTLS options:\n  --tls ", "\nRecovery options:\n  --restore "}) {
    EXPECT_THAT(help.error().text, HasSubstr(section));
  }
}

TEST(Options, TextValuesAreTakenLiterally) {
  for (const char* folder : {"[a,b]", "a b", "a=b", "a,b", "\"x\"", "{x}"}) {
    const auto options = parse_options({"--data", folder});
    ASSERT_TRUE(options) << options.error().text;
    EXPECT_EQ(options->data_folder, folder);
  }
}

TEST(Options, JoiningNodeHasNoBootstrapList) {
  const auto options = parse_options(
      {"--id", "4", "--peer", "127.0.0.1:7731", "--join", "127.0.0.1:7701, 127.0.0.1:7711,127.0.0.1:7701"});
  ASSERT_TRUE(options) << options.error().text;
  EXPECT_EQ(options->join, (std::vector<base::Address>{{"127.0.0.1", 7701}, {"127.0.0.1", 7711}}));
  EXPECT_TRUE(options->cluster.empty());
  EXPECT_EQ(options->peer.port, 7731);
  EXPECT_EQ(describe_awaited_nodes(*options),
            "the cluster at 127.0.0.1:7701, 127.0.0.1:7711 to add this node");
}

TEST(Options, RejectsInvalidJoinAddresses) {
  const auto join = [](const char* addresses, std::vector<std::string> more = {"--id", "4"}) {
    more.insert(more.end(), {"--join", addresses});
    return usage_error_of(more);
  };
  EXPECT_THAT(join("127.0.0.1:7711", {}), AllOf(HasSubstr("--join: "), HasSubstr("--id")));
  EXPECT_THAT(join("127.0.0.1:7711", {"--id", "2", "--cluster", "1=127.0.0.1:7701,2=127.0.0.1:7721"}),
              HasSubstr("cannot be combined with --cluster, which bootstraps a new cluster"));
  EXPECT_THAT(join("http://127.0.0.1:7711"), AllOf(HasSubstr("--join: "), HasSubstr("scheme")));
  EXPECT_THAT(join("1=127.0.0.1:7711"), HasSubstr("is not in the form HOST:PORT"));
  EXPECT_THAT(join("127.0.0.1"), AllOf(HasSubstr("--join: "), HasSubstr("port")));
  EXPECT_THAT(join("0.0.0.0:7711"), HasSubstr("is a wildcard address"));
  EXPECT_THAT(join(" , "), HasSubstr("the list is empty"));
  EXPECT_THAT(join("127.0.0.1:7711,localhost:7701"), HasSubstr("own address (--peer)"));
  EXPECT_THAT(join("127.0.0.1:7700"), HasSubstr("own address (--client)"));
  EXPECT_THAT(join("127.0.0.1:1,127.0.0.1:2,127.0.0.1:3,127.0.0.1:4,127.0.0.1:5,127.0.0.1:6,127.0.0.1:7,"
                   "127.0.0.1:8,127.0.0.1:9,127.0.0.1:10"),
              HasSubstr("at most 9"));
  EXPECT_THAT(usage_error_of({"--id", "4", "--join", "127.0.0.1:7711", "--join", "127.0.0.1:7721"}),
              HasSubstr("--join is given 2 times; give it once"));
}

// The cluster has to connect back to the joining node, but the default --peer is a loopback address.
TEST(Options, JoiningARemoteClusterNeedsAReachablePeerAddress) {
  EXPECT_THAT(
      usage_error_of({"--id", "4", "--join", "192.0.2.1:7701"}),
      AllOf(HasSubstr("192.0.2.1:7701 cannot reach this node at 127.0.0.1:7701"), HasSubstr("--peer")));
  EXPECT_TRUE(
      parse_options({"--id", "4", "--join", "192.0.2.1:7701", "--peer", "192.0.2.4:7701", "--insecure"}));
  EXPECT_TRUE(parse_options({"--id", "4", "--join", "192.0.2.1:7701", "--advertise-peer", "192.0.2.4:7701"}));
}

TEST(Options, APriorityIsANumberUpTo1000) {
  EXPECT_EQ(parse_options({})->priority, 0U);
  EXPECT_EQ(parse_options({"--priority", "1000"})->priority, 1000U);
  EXPECT_EQ(parse_options({"--priority", "0"})->priority, 0U);
  for (const char* text : {"1001", "-1", "high", "1.5"}) {
    EXPECT_THAT(usage_error_of({"--priority", text}), AllOf(HasSubstr(text), HasSubstr("0 to 1000")));
  }
}

TEST(Options, RejectsUnknownFlagsAndExtraArguments) {
  EXPECT_THAT(usage_error_of({"--clinet", "127.0.0.1:1"}),
              AllOf(HasSubstr("--clinet"), HasSubstr("mean --client?")));
  EXPECT_THAT(usage_error_of({"-data", "x"}), HasSubstr("mean --data?"));
  EXPECT_THAT(usage_error_of({"--port=7700"}),
              AllOf(HasSubstr("unknown flag --port"), Not(HasSubstr("mean"))));
  EXPECT_THAT(usage_error_of({"stray", "--id", "2", "more"}), HasSubstr("unexpected argument \"stray\""));
}

}  // namespace
}  // namespace parley::parleyd
