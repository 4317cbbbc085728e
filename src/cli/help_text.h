// What `--help` teaches beside the list of options: what a verb is for, and commands to try.
#pragma once

#include "base/prelude.h"

namespace distkv::cli::help {

inline constexpr std::string_view kProgram =
    "DistKV, a database that spans continents, with the simulator that tests it.";
inline constexpr std::string_view kProgramExamples =
    R"(Try:
  distkv dev                                   run three regions on this machine
  distkv cli                                   type commands to them
  distkv sim demo                              watch three simulated regions survive faults
  distkv physics us-east eu-west asia-pac      latencies between regions, and timeouts for them
  distkv clock                                 the time here, and its error bound
  distkv help sim cluster                      more about one verb)";

inline constexpr std::string_view kServer =
    "Runs one node. On SIGTERM it hands over its leaderships and exits with 0. On SIGHUP it "
    "reloads its settings. Each setting can also be an environment variable: DISTKV_LISTEN_RESP is "
    "`resp` of [listen].";
inline constexpr std::string_view kServerExamples =
    R"(Try:
  distkv server --config node.toml      docs/examples/node.toml has every setting, explained
  DISTKV_NODE_DATA=/tmp/n1 distkv server --config node.toml)";

inline constexpr std::string_view kRouter =
    "Passes each HTTP request to the ready node that is nearest to the client's X-Region, or else "
    "to the first that is ready. It never repeats a write that may have happened. A region that is "
    "no well-known place needs its latitude and longitude: fra@50.11,8.68=https://db:8009. "
    "Beyond loopback it needs TLS, to clients and to nodes. SIGHUP reads the certificates again.";
inline constexpr std::string_view kRouterExamples =
    R"(Try:
  distkv router --ca ca.pem us-east=https://10.1.0.1:8009 eu-west=https://10.2.0.1:8009
  distkv router --listen 0.0.0.0:443 --listen-cert web.pem --listen-key web.key eu-west=https://db
  distkv router --listen 127.0.0.1:8080 us-east=localhost:8010 eu-west=localhost:8011)";

inline constexpr std::string_view kDev =
    "Runs three regions of real nodes, with sockets and disks, in one process. After a restart on "
    "the same --data, even at other ports or with more nodes, it has every acknowledged write.";
inline constexpr std::string_view kDevExamples =
    R"(Try:
  distkv dev
  redis-cli -p 7001 set greeting hello      in us-east
  redis-cli -p 7003 get greeting            in asia-pac
  distkv dev mine.toml                      your own planet; see docs/guide/scenarios.md
  distkv dev --nodes 5                      a cluster in one region)";

inline constexpr std::string_view kInit =
    "Makes a folder for each machine of a new cluster: its settings, the cluster's authority, the "
    "first password, and a token to join with. It connects to no machine, and prints what to do "
    "next. In three regions, the keyspace `default` has a home and a standby, and fails over.";
inline constexpr std::string_view kInitExamples =
    R"(Try:
  distkv init --out cluster us-east=10.0.1.1 eu-west=10.0.2.1 asia-pac=10.0.3.1
  distkv init --out cluster eu-west=db1.example.com,db2.example.com,db3.example.com)";

inline constexpr std::string_view kCert =
    "An authority is two files: ca.pem verifies certificates, and ca.key signs them. A node that "
    "needs TLS makes its own certificate, and has the authority in tls/ of its data directory. To "
    "keep ca.key off the nodes, make their certificates here, and name them in [tls]. No file is "
    "ever replaced.";
inline constexpr std::string_view kCertExamples =
    R"(Try:
  distkv cert client alice --out /var/lib/distkv/tls      on any node
  distkv cert create --out certs
  distkv cert node --out certs --name node-1 --host db1.example.com --days 90)";

inline constexpr std::string_view kCertCreate =
    "Writes ca.pem, which every node needs, and ca.key, which signs certificates. Keep ca.key off "
    "the nodes. No file is ever replaced.";
inline constexpr std::string_view kCertCreateExamples = R"(Try:
  distkv cert create --out certs)";

inline constexpr std::string_view kCertNode =
    "The authority in that folder signs it. Copy the certificate, its key and ca.pem to the node, "
    "and name them under [tls].";
inline constexpr std::string_view kCertNodeExamples = R"(Try:
  distkv cert node --out certs --name node-1 --host db1.example.com
  distkv cert node --out certs --name any --days 90)";

inline constexpr std::string_view kCertClient =
    "A client that shows it is that user, at nodes that set client_tls.verify. It is never "
    "accepted "
    "as a node's. To revoke it, turn the user off.";
inline constexpr std::string_view kCertClientExamples = R"(Try:
  distkv cert client alice --out /var/lib/distkv/tls --days 90)";

inline constexpr std::string_view kSim =
    "A simulated planet: nodes in cities, under realistic faults: cut links, wrong clocks, failing "
    "disks, power loss. The same seed gives the same run, to the last byte.";
inline constexpr std::string_view kSimExamples =
    R"(Scenarios:
  cluster   whole nodes that serve Redis clients, while nodes join, are drained, and die
  raft      replicated groups with logs, disks, clients, and members that come and go
  demo      a short run of whole nodes in three regions, narrated as it happens

Try:
  distkv sim demo
  distkv sim cluster --regions 3 --seed 7
  distkv sim cluster --seeds 100
  distkv sim raft --voters 5 --seed 7 --for 10m)";

inline constexpr std::string_view kRaftSim =
    "One to three groups on as many nodes as they have voters, plus two spare nodes. Clients read "
    "and write registers while memberships change and faults are injected. After every event a "
    "checker verifies Raft's invariants: one leader per term, committed entries are durable, and "
    "replicas agree. At the end the history must be linearizable, and groups with a majority must "
    "have made progress. Exit code 1 on any violation.";
inline constexpr std::string_view kRaftSimExamples =
    R"(Try:
  distkv sim raft --voters 5 --seed 7 --for 10m        one long run
  distkv sim raft --voters 3 --seeds 1000 --for 60s    a swarm: seeds 1 to 1000
  distkv sim raft --seed 7 --trace story.ndjson        each message, each change of a replica)";

inline constexpr std::string_view kClusterSim =
    "Whole nodes, as `distkv server` runs them, and simulated Redis clients. The cluster grows "
    "from one node, another joins later, and one is drained and removed or dies with its disk, "
    "while faults are injected. The history of each key must be linearizable, no acknowledged "
    "write may be lost, no refused write may take effect, keys must expire on time, and all "
    "replicas must converge. Exit code 1 on any violation.";
inline constexpr std::string_view kClusterSimExamples =
    R"(Try:
  distkv sim cluster --nodes 5 --seed 7      one run
  distkv sim cluster --seeds 2000            a swarm: clusters of 1, 3, 5 and 9 nodes
  distkv sim cluster --regions 3 --seed 7    keys have copies on three continents
  distkv sim cluster --regions 5 --seeds 99  a swarm of planets, and all levels of reads
  distkv sim cluster --seed 7 --trace log    the logs of its nodes)";

inline constexpr std::string_view kCheck =
    "Judges a running service by what its clients see, while you cause faults.";
inline constexpr std::string_view kCheckKv =
    "Clients write and read keys of their own, and record the answers while you kill nodes, cut "
    "links and change clocks. Then the history is checked: registers are linearizable, increments "
    "count once, multi-key writes are atomic, keys expire on time, acknowledged writes survive, "
    "and refused writes have no effect. Exit code 1 on any violation.";
inline constexpr std::string_view kCheckKvExamples =
    R"(Try:
  distkv check kv --endpoints 127.0.0.1:7001,127.0.0.1:7002,127.0.0.1:7003 --for 1m)";

inline constexpr std::string_view kBench =
    "Measures throughput and latency. Compare only figures from the same machine.";
inline constexpr std::string_view kBenchExamples =
    R"(Try:
  distkv bench kv --endpoints 127.0.0.1:6379 --load
  distkv bench etcd --endpoints 127.0.0.1:2379 --workload put)";

inline constexpr std::string_view kBenchKv =
    "Clients on one thread of this process send requests to any server that speaks Redis' "
    "protocol, and record each latency. With --rate, latency counts from when the operation was "
    "due, so a stall is charged for every operation that it delays. Errors are counted by their "
    "first word and do not stop the run; a broken connection is reopened.";
inline constexpr std::string_view kBenchKvExamples =
    R"(Workloads:
  a    50 % reads, 50 % updates           zipfian: few keys get most of it
  b    95 % reads, 5 % updates            zipfian
  c    reads                              zipfian
  d    95 % reads, 5 % inserts            latest: new keys get most of it
  f    50 % reads, 50 % reads and writes  zipfian
  get, set                                uniform: each key as often
  read=80,update=10,insert=5,modify=5     any shares that add up to 100; uniform
These are YCSB's; an update writes the whole value. YCSB's e is missing: it reads ranges of keys in
order, and Redis' protocol has no command for that (SCAN knows no order).

Try:
  distkv bench kv --load                                      workload a, as fast as it goes
  distkv bench kv --workload set --clients 50 --pipeline 16   throughput
  distkv bench kv --workload b --rate 20000 --for 1m          latency at a given rate
  distkv bench kv --endpoints rediss://ann@10.0.0.1:6379 --ca ca.pem --password-file secret
  distkv bench kv --endpoints 10.0.0.1:7001,10.0.0.2:7001 --cluster --json)";

inline constexpr std::string_view kBenchEtcd =
    "The load of bench kv on etcd's API, version 3: puts and linearizable reads, one key each. "
    "Requests go to the leader, and a hundred clients share a connection, which is the fastest way "
    "that was found.";
inline constexpr std::string_view kBenchEtcdExamples =
    R"(Workloads are those of distkv bench kv; put is another word for set.

Try:
  distkv bench etcd --workload put --clients 100
  distkv bench etcd --workload get --clients 100 --load
  distkv bench etcd --endpoints 10.0.0.1:2379,10.0.0.2:2379,10.0.0.3:2379 --size 1000 --json)";

inline constexpr std::string_view kDemo =
    "Whole nodes in three regions serve clients for two simulated minutes. One clock jumps, and "
    "the home region loses power. Prints what the nodes do about it, and what the checkers saw.";

inline constexpr std::string_view kDemoExamples =
    R"(Try:
  distkv sim demo
  distkv sim demo --seed 7    here the keyspace is async, so the failover may lose writes)";

inline constexpr std::string_view kPhysics =
    "Shows how long light needs between places, the round trips to expect, and the timeouts that "
    "follow. A place is a region or city known by name (us-east, eu-west, asia-pac, frankfurt, "
    "sydney) or degrees as lat,lon.";
inline constexpr std::string_view kPhysicsExamples =
    R"(Try:
  distkv physics us-east eu-west asia-pac
  distkv physics us-east eu-west asia-pac --cut us-east-eu-west     without that cable
  distkv physics frankfurt 52.52,13.40 --route-factor 1.6           better cables
  distkv physics budget docs/examples/budget.toml                   can these timeouts be met?
  distkv physics cone A B                                           could A have caused B?)";

inline constexpr std::string_view kBudget =
    "Checks whether the timeouts of a tree of services can be met. A timeout below what light and "
    "processing need is impossible; one that leaves no buffer is tight. Exit code 1 unless all are "
    "compliant, with the arithmetic of each that is not.";
inline constexpr std::string_view kBudgetExamples =
    R"(The file is TOML (docs/examples/budget.toml explains each line):

  patience = "2s"                # how long people wait; default 30s
  safety = 2.0                   # timeouts should be this many times what is needed
  child_percent_max = 95         # the share of its time that a service may give away
  client = "us-east-2"           # where requests come from; default: beside the root

  [services.web]                 # the one that nothing calls is the root
  region = "us-east"             # a name, or "lat,lon"
  processing = "20ms"            # its own work
  calls = ["orders"]             # each service is called by one other
  parallel = true                # calls them all at once; default: one after the other

  [services.orders]
  region = "eu-west"
  processing = "15ms"
  timeout = "300ms"              # how long its caller waits; none: one is suggested

Try:
  distkv physics budget docs/examples/budget.toml)";

inline constexpr std::string_view kCone =
    "Two events, each as place@time, in UTC, with the uncertainty of its clock. Timelike: light "
    "had the time to go from one to the other, so the earlier may have caused the later. "
    "Spacelike: it had not, so neither can have. Unknown: the clocks are not good enough to say.";
inline constexpr std::string_view kConeExamples =
    R"(Try:
  distkv physics cone us-east@2026-11-20T10:15:00Z±5ms tokyo@2026-11-20T10:15:00.080Z
  distkv physics cone us-east@2026-11-20T10:15:00Z+-5ms eu-west@2026-11-20T10:15:00.010Z+-5ms)";

inline constexpr std::string_view kClock =
    "Shows this machine's time as an interval that contains the true time, and the source of the "
    "bound: a ClockBound segment, else chrony, else a bound that you declare. Exit code 1 if no "
    "source can be trusted.";
inline constexpr std::string_view kClockExamples =
    R"(Try:
  distkv clock
  distkv clock --declared 50ms     you guarantee an error of at most 50 ms
  distkv clock --limit 10ms        accept at most 10 ms)";

inline constexpr std::string_view kLog =
    "Reads the shared write-ahead log of a stopped node, and changes nothing. Exit code 1 when "
    "acknowledged records are damaged, with their group and range.";
inline constexpr std::string_view kLogExamples =
    R"(Try:
  distkv log verify /var/lib/distkv             is it intact?
  distkv log dump /var/lib/distkv --group 7     every record of group 7, without user data)";

inline constexpr std::string_view kLogVerify =
    "Shows what each group holds, and which records any damage has destroyed. The node must be "
    "stopped. Exit code 1 if acknowledged records are gone.";
inline constexpr std::string_view kLogVerifyExamples = R"(Try:
  distkv log verify /var/lib/distkv)";

inline constexpr std::string_view kLogDump =
    "Prints a line for each record: place, group, kind, index, term and size, but never keys or "
    "values. The node must be stopped.";
inline constexpr std::string_view kLogDumpExamples = R"(Try:
  distkv log dump /var/lib/distkv --group 7)";

inline constexpr std::string_view kStoreVerify =
    "Reads every block of every file, and then every row. The node must be stopped. Exit code 1 "
    "if something is damaged.";
inline constexpr std::string_view kStoreStats =
    "Lists the files by level, and counts the keys, versions and bytes of each keyspace. The node "
    "must be stopped.";

inline constexpr std::string_view kStore =
    "Reads the RocksDB files of a stopped node, and changes nothing. Exit code 1 when something is "
    "damaged, with the file.";
inline constexpr std::string_view kStoreExamples =
    R"(Try:
  distkv store verify /var/lib/distkv/store     every checksum of every file
  distkv store stats /var/lib/distkv/store      files, levels, sizes)";

inline constexpr std::string_view kRaft =
    "Runs the Raft core of a node without its disk, network and clock. Your script drives those.";
inline constexpr std::string_view kRaftExamples =
    R"(Try:
  printf 'cores 3\nelect n1\npropose n1 x=1\ndeliver all\n' | distkv raft replay -
  distkv help raft replay                       the language)";

inline constexpr std::string_view kReplay =
    "Runs a script against a group of Raft cores, and prints after each line one JSON object per "
    "core: id, role, term, vote, leader, commit, first, last, terms, voters, learners. Nothing "
    "happens by itself: time passes by tick, messages wait until they are delivered. The same "
    "lines give the same output, always. Exit code 2 and the number of the line when one is wrong.";
inline constexpr std::string_view kReplayExamples =
    R"(The language (docs/internals/raft-replay.md has an example of each; # begins a comment):

  begin      cores 3 | voters 1 2 3 4@2^5 learners 5 regions-min 2     @: its region,
             set election 150 300 (before that)                        ^: its priority
  time       tick n1 30 | tick all 5    a tick is 10 ms, and those that are named look at the clock
             wait 30 | run 40           no core looks | all do, with delivery after each tick
  elections  campaign n1 | elect n1 | transfer n1 n2 | forget n2
  clients    propose n1 x=1 | read n1 lease | read n2 index | read n3 quorum | ceiling n1 1000
  messages   deliver all | deliver n1->n2 append 1 | copy n1->n2 | drop *->n3 | mail
             partition 1 | 2 3  ,  cut n1->n2  ,  heal
  members    change n1 add 4 remove 2 | change n1 add-learner 5 joint stay | change n1 leave
  storage    hold n1 | persist n1 1 | refuse n1 | release n1 | again n1 3 | compact n1 5
             hold-apply n1 | apply n1 (release ends both kinds)
  failures   crash n1 | restart n1 | damage n1 3 4 | lose-disk n1
  sleep      sleep n1 | wake n2 | contact n1 n2
  quiet      before any of them: leave what happens out of the trace

Try:
  printf 'cores 3\nelect n1\npropose n1 x=1\ndeliver all\n' | distkv raft replay -
  printf 'cores 3\ntick n1 30\ndeliver all\n' | distkv raft replay - --trace)";

}  // namespace distkv::cli::help
