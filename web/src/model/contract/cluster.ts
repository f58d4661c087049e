// The cluster's status, as the cluster view shows it. The status comes from one node, the reporting node.

export interface ClusterNode {
  readonly id: number;
  readonly role: 'leader' | 'follower' | 'candidate' | 'unknown';
  readonly voter: boolean;
  readonly peerAddr: string;
  readonly clientAddr: string;
  readonly httpAddr: string;
  // Only the leader knows the match index of other nodes. Any other reporting node gives zero for them.
  readonly matchIndex: bigint;
  readonly lag: number; // The number of entries by which `matchIndex` is behind the commit index.
  readonly lastContactMs?: number;
  readonly healthy: boolean;
  // Whether the node's disk is full, according to the reporting node.
  readonly diskFull?: boolean;
  readonly isReporter: boolean; // Whether this is the reporting node.
}

export interface LeaderChange {
  readonly term: bigint;
  readonly leaderId: number;
  readonly at: Date;
  readonly gapMs?: number; // The time from the last contact with the previous leader until `at`.
}

export interface ClusterView {
  readonly clusterId: string;
  readonly nodes: readonly ClusterNode[]; // Sorted by id.
  readonly leaderId: number; // Zero if there is no leader.
  readonly term: bigint;
  readonly commitIndex: bigint;
  readonly appliedIndex: bigint; // The applied index of the reporting node.
  readonly writable: boolean;
  readonly disksFull?: boolean; // Too many nodes have full disks, so nothing new can be written.
  readonly ageMs?: number; // How far the reporting node's state may be out of date.
  readonly writesPerSecond: readonly number[]; // Up to 60 samples, one per second, oldest first.
  readonly leaderChanges: readonly LeaderChange[]; // Newest first.
  readonly reporterOrigin: string; // The web origin of the reporting node.
  readonly reporterId: number;
  readonly version: string;
  // False after the polls of a majority of the nodes have failed in a row. The other fields are then the last
  // known values.
  readonly reachable: boolean;
}
