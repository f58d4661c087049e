// Options holds parleyd's validated settings, from its flags and its configuration file. This header also
// declares the checks for likely mistakes in the addresses.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "backup_repository/settings.h"
#include "base/ids.h"
#include "base/net/address.h"
#include "base/net/ip_network.h"
#include "base/net/web_address.h"
#include "operations/backups/backup_settings.h"
#include "operations/file_store/file_store_settings.h"
#include "operations/public_certificate/settings.h"
#include "outbound/client.h"
#include "parleyd/command_line.h"
#include "web_push/contact.h"

namespace parley::parleyd {

// One entry of the --cluster list.
struct ListedPeer {
  base::NodeId id;
  base::Address address;
  bool operator==(const ListedPeer&) const = default;
};

struct Options {
  base::NodeId id{1};
  std::string data_folder = "parley-data";
  // The addresses on which this node listens.
  base::Address client;
  base::Address peer;
  base::Address http;
  // The addresses that this node announces to clients, peers and browsers.
  base::Address advertise_client;
  base::Address advertise_peer;
  base::WebAddress advertise_http;
  std::vector<base::IpNetwork> proxies;
  // The nodes of the --cluster list, including this node, sorted by id. Without --cluster, it lists only this
  // node. With --join, it is empty.
  std::vector<ListedPeer> cluster;
  std::vector<base::Address> join;  // Peer addresses of the cluster to join if this node has no data yet.
  std::uint32_t priority = 0;
  std::string tls_folder;  // Empty if the node does not use TLS.
  // The operator's own certificate. If empty, the node presents one from `acme` or from the cluster's CA.
  std::string certificate_file;
  std::string key_file;
  // The settings for obtaining the public certificate. Unset without --acme. Parsing leaves
  // `acme->answers_http` false, because the node can answer HTTP-01 challenges only if it later succeeds in
  // binding the `redirect` port.
  std::optional<operations::PublicCertificateSettings> acme;
  std::optional<base::Address> redirect;  // The plaintext port that redirects browsers to HTTPS.
  // True if `redirect-http` is not set. The node then starts even if it cannot bind the `redirect` port.
  bool is_redirect_default = false;
  outbound::ClientOptions outgoing;
  // The address at which push services can contact the operator. It is the first usable value among
  // `push-contact`, `acme-email` and `advertise-http`, if there is one.
  std::optional<web_push::Contact> push_contact;
  std::optional<operations::BackupSettings> backups;
  std::optional<operations::FileStoreSettings> file_store;
  // Some settings for ACME, outgoing requests, backups and the file store name a file, as `acme-ca` does.
  // These are the paths of those files. `parleyd check-config` verifies that the service's system user can
  // read them.
  std::vector<std::string> operations_files;
  std::string restore_file;  // The value of --restore, which may also be a folder or an s3:// address.
  // The name of the scheduled backup to restore. If empty, the newest one in the folder or bucket is used.
  std::string restore_name;
  // The backup location, the backup key file and the S3 settings. --restore, the file store and the
  // background tasks use them.
  backup_repository::RepositorySettings repository_settings;
  std::string config_file;  // Empty without --config.
  // True if `cluster` was set explicitly, instead of defaulting to this node alone.
  bool has_cluster_list = false;
  bool bootstrap = false;
  bool check_config_only = false;
  bool reset = false;
  bool set_aside = false;
  bool recover_alone = false;
  bool force = false;  // Applies only to --recover-alone and --restore.
  bool insecure = false;

  [[nodiscard]] bool accepts_plaintext() const { return tls_folder.empty() || insecure; }
};

// Parses and validates the command line and the configuration file that it names. `arguments` excludes the
// program's name.
[[nodiscard]] std::expected<Options, EarlyExit> parse_options(const std::vector<std::string>& arguments);

// Returns those of the addresses `client`, `peer` and `http` that other machines may be able to reach,
// because they are not loopback addresses.
[[nodiscard]] std::vector<base::Address> exposed_addresses(const Options& options);

// Returns a message if this node's entry in --cluster names its client or HTTP port instead of its peer port.
// Returns nullopt otherwise. The check is skipped if --advertise-peer differs from that entry.
[[nodiscard]] std::optional<std::string> find_wrong_port_in_cluster(const Options& options);

// Returns a warning if this node's --peer port differs from the port of its entry in --cluster, or else
// nullopt. Different ports work only with port forwarding. The check is skipped if the list has no other
// node, or if --advertise-peer differs from the entry.
[[nodiscard]] std::optional<std::string> find_peer_port_mismatch(const Options& options);

// Returns a warning if --cluster mixes loopback and other addresses, because other machines cannot reach a
// node at a loopback address. Returns nullopt otherwise. This node's own entry in --cluster also counts as a
// loopback address if `is_loopback_name` returns true for its host. That callback checks whether a name
// resolves only to loopback addresses, as a machine's own name does in Debian's /etc/hosts.
[[nodiscard]] std::optional<std::string> find_loopback_in_cluster(
    const Options& options, const std::function<bool(const std::string& host)>& is_loopback_name);

// Returns text such as "node 1 with its data in …", followed by the node's listen addresses.
[[nodiscard]] std::string describe_node(const Options& options);
// Describes what a node without data is waiting for: the other nodes in --cluster ("nodes 2, 3"), or the
// cluster at the --join addresses.
[[nodiscard]] std::string describe_awaited_nodes(const Options& options);

}  // namespace parley::parleyd
