// What `--help` teaches beside the list of options: what a verb is for, and commands to try.
#pragma once

#include <string_view>

namespace distkv::cli::help {

inline constexpr std::string_view kProgram =
    "DistKV, a database that spans continents, and the planet that it is tested on.";
inline constexpr std::string_view kProgramExamples =
    R"(Try:
  distkv dev                                   three regions here, to play with
  distkv sim demo                              three regions in trouble, told in a few seconds
  distkv physics us-east eu-west asia-pac      what distance costs, and the timeouts it asks for
  distkv clock                                 what time it is, and how surely
  distkv help sim cluster                      more about one verb)";

inline constexpr std::string_view kServer =
    "One node, until it is asked to stop (SIGTERM): then it hands over what it leads, and ends "
    "with 0. SIGHUP has the settings read again. Each setting can also be a variable of the "
    "environment: DISTKV_LISTEN_RESP is `resp` of [listen].";
inline constexpr std::string_view kServerExamples =
    R"(Try:
  distkv server --config node.toml      docs/examples/node.toml has every setting, explained
  DISTKV_NODE_DATA=/tmp/n1 distkv server --config node.toml)";

inline constexpr std::string_view kDev =
    "Three regions of whole nodes with sockets and disks, as `distkv server` runs them, in one "
    "process. Killed and started again on the same --data, also at other ports or with more nodes, "
    "it has everything that was acknowledged.";
inline constexpr std::string_view kDevExamples =
    R"(Try:
  distkv dev
  redis-cli -p 7001 set greeting hello      in us-east
  redis-cli -p 7003 get greeting            in asia-pac
  distkv dev --nodes 5                      a cluster in one region)";

inline constexpr std::string_view kPlanet =
    "What oceans do to a planet, on one that `distkv dev` runs: the same as the buttons of its "
    "page at "
    "http://localhost:8009. Each verb says which faults are on then.";
inline constexpr std::string_view kPlanetExamples =
    R"(Try:
  distkv planet cut us-east eu-west         they do not hear each other
  distkv planet cut asia-pac                it hears nobody
  distkv planet slow us-east asia-pac 300ms so much longer takes the way there and back
  distkv planet skew eu-west 2s             its clocks are 2 s ahead; -2s: behind
  distkv planet kill us-east                its nodes crash
  distkv planet revive us-east              they start again, with their data
  distkv planet heal)";

inline constexpr std::string_view kCluster =
    "Ask any node, and it speaks for all. What takes time shows its progress, and goes on when you "
    "leave.";
inline constexpr std::string_view kClusterExamples =
    R"(Try:
  distkv cluster status                     is all well? If not, what is to be done?
  distkv cluster status --at 10.0.0.1:8009  asks another node, at its port for HTTP
  distkv cluster rebalance --dry-run        what would move, and why
  distkv cluster drain 3                    then: distkv cluster remove 3, or undrain 3
  distkv cluster recover                    the majority burned down: what can be saved?
  distkv cluster remove 2 --dead            node 2 burned down)";

inline constexpr std::string_view kKeyspace =
    "Ask any node, and it speaks for all. A keyspace has its home in one region, which takes the "
    "writes; its other regions follow. With a history, what was replaced is kept for so long.";
inline constexpr std::string_view kKeyspaceExamples =
    R"(Try:
  distkv keyspace list
  distkv keyspace create shop regions=eu-west,us-east history=24h
  distkv keyspace set shop history=forever acknowledge=sync
  distkv keyspace drop shop)";

inline constexpr std::string_view kFailover =
    "A living region hands its homes over, and loses nothing. A silent one is replaced; keyspaces "
    "without a standby may lose their last writes then. Read the plan before you run it.";
inline constexpr std::string_view kFailoverExamples =
    R"(Try:
  distkv failover plan us-east
  distkv failover run us-east
  distkv failover report)";

inline constexpr std::string_view kOrphans =
    "A region that returns after a failover lists the writes that its successor never received. "
    "The keyspace's rule writes them again or discards them; the rest waits for review.";
inline constexpr std::string_view kOrphansExamples =
    R"(Try:
  distkv orphans list --open
  distkv orphans show 3f9a1c0b7d2e4a65c810
  distkv orphans resolve --keyspace shop --rule sum
  distkv orphans resolve 3f9a1c0b7d2e4a65c810 --rule discard)";

inline constexpr std::string_view kRegion =
    "Ask any node, and it speaks for all. A region that is paused is sent nothing: what it has "
    "grows old, and whoever asks there for something newer is answered from the home.";
inline constexpr std::string_view kRegionExamples =
    R"(Try:
  distkv region status
  distkv region pause asia-pac              then: distkv region resume asia-pac
  distkv region add fra --place 50.11,8.68)";

inline constexpr std::string_view kCert =
    "Nodes with certificates of one authority speak TLS with each other, and with nobody else "
    "([tls] in their settings). An authority is two files: every node has a copy of ca.pem; ca.key "
    "makes more nodes, so keep it away from them. No file is ever replaced.";
inline constexpr std::string_view kCertExamples =
    R"(Try:
  distkv cert create --out certs
  distkv cert node --out certs --name node-1      and so for each node
  distkv cert node --out certs --name any --days 90)";

inline constexpr std::string_view kSim =
    "A simulated planet: nodes in cities, with the weather that real ones have: cut cables, wrong "
    "clocks, failing disks, lost power. The same seed gives the same run, to the last byte.";
inline constexpr std::string_view kSimExamples =
    R"(Scenarios:
  cluster   whole nodes that serve Redis clients, while nodes join, are drained, and burn down
  raft      replicated groups with logs, disks, clients, and members that come and go
  demo      a short run of whole nodes in three regions, told as it happens

Try:
  distkv sim demo
  distkv sim cluster --regions 3 --seed 7
  distkv sim cluster --seeds 100
  distkv sim raft --voters 5 --seed 7 --for 10m)";

inline constexpr std::string_view kRaftSim =
    "One to three groups on as many nodes as they have voters, and two that stand by. Clients read "
    "and write registers in every way there is, a director moves members about, the weather does "
    "its worst. After every event a judge with all replicas in sight holds them to Raft's promises "
    "(one leader a term; what is committed is durable, and stays; the same states everywhere), and "
    "in the end what clients saw must be linearizable, and groups that can work must have done so. "
    "Exit code 1 on any violation.";
inline constexpr std::string_view kRaftSimExamples =
    R"(Try:
  distkv sim raft --voters 5 --seed 7 --for 10m        one long run
  distkv sim raft --voters 3 --seeds 1000 --for 60s    a swarm: seeds 1 to 1000
  distkv sim raft --seed 7 --trace story.ndjson        each message, each change of a replica)";

inline constexpr std::string_view kClusterSim =
    "Whole nodes, as `distkv server` runs them, and clients who speak to them as Redis clients do. "
    "The cluster grows from one node, another joins later, and one is drained and removed or dies "
    "with its disk, while the weather does its worst. What clients saw must be linearizable key by "
    "key, nothing acknowledged may be lost, nothing refused may happen, keys expire in time, and "
    "in the end all replicas hold the same. Exit code 1 on any violation.";
inline constexpr std::string_view kClusterSimExamples =
    R"(Try:
  distkv sim cluster --nodes 5 --seed 7      one run
  distkv sim cluster --seeds 2000            a swarm: clusters of 1, 3, 5 and 9 nodes
  distkv sim cluster --regions 3 --seed 7    keys have branches on three continents
  distkv sim cluster --regions 5 --seeds 99  a swarm of planets, and all levels of reads
  distkv sim cluster --seed 7 --trace log    what its nodes log)";

inline constexpr std::string_view kCheckKv =
    "Clients write and read keys of their own, write down what they are told, and go on while you "
    "kill nodes, pull cables and turn clocks. Then it is judged: registers must be linearizable, "
    "increments count once, keys that are set together are seen together, and expire in time; "
    "what was acknowledged is there, and what was refused is not. Exit code 1 on any violation.";
inline constexpr std::string_view kCheckKvExamples =
    R"(Try:
  distkv check kv --endpoints 127.0.0.1:7001,127.0.0.1:7002,127.0.0.1:7003 --for 1m)";

inline constexpr std::string_view kBench =
    "What servers manage under a load. Absolute figures mean little without the machine beside "
    "them.";
inline constexpr std::string_view kBenchExamples =
    R"(Try:
  distkv bench kv --endpoints 127.0.0.1:6379 --load
  distkv bench etcd --endpoints 127.0.0.1:2379 --workload put)";

inline constexpr std::string_view kBenchKv =
    "Clients on one thread of this process ask any server that speaks Redis' protocol, and each "
    "operation's latency is counted. With --rate, it counts from the moment when the operation was "
    "due, so that a server that stands still is charged for all who came meanwhile. Errors are "
    "counted by their first word and end nothing; a connection that breaks is made again.";
inline constexpr std::string_view kBenchKvExamples =
    R"(Workloads:
  a    50 % reads, 50 % updates           zipfian: few keys get most of it
  b    95 % reads, 5 % updates            zipfian
  c    reads                              zipfian
  d    95 % reads, 5 % inserts            latest: new keys get most of it
  f    50 % reads, 50 % reads and writes  zipfian
  get, set                                uniform: each key as often
  read=80,update=10,insert=5,modify=5     any shares that are 100 together; uniform
These are YCSB's; an update writes the whole value. YCSB's e is missing: it reads ranges of keys in
order, and Redis' protocol has no command for that (SCAN knows no order).

Try:
  distkv bench kv --load                                      workload a, as fast as it goes
  distkv bench kv --workload set --clients 50 --pipeline 16   throughput
  distkv bench kv --workload b --rate 20000 --for 1m          latency at a given rate
  distkv bench kv --endpoints 10.0.0.1:7001,10.0.0.2:7001 --cluster --json)";

inline constexpr std::string_view kBenchEtcd =
    "The load of bench kv on etcd's API, version 3: puts and linearizable reads, one key each. Of "
    "the endpoints the leader is asked, and a hundred clients share a connection: both make etcd "
    "faster than any other way that was tried.";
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
    "What distance costs: how long light needs between places, the round trips to expect, and "
    "the timeouts that follow. A place is a region or city known by name (us-east, eu-west, "
    "asia-pac, frankfurt, sydney) or degrees as lat,lon.";
inline constexpr std::string_view kPhysicsExamples =
    R"(Try:
  distkv physics us-east eu-west asia-pac
  distkv physics us-east eu-west asia-pac --cut us-east-eu-west     without that cable
  distkv physics frankfurt 52.52,13.40 --route-factor 1.6           better cables
  distkv physics budget docs/examples/budget.toml                   can these timeouts be kept?
  distkv physics cone A B                                           could A have caused B?)";

inline constexpr std::string_view kBudget =
    "Can the timeouts of a tree of services be kept? A timeout below what light and processing "
    "need is impossible; one that leaves no buffer is tight. Exit code 1 unless all are "
    "compliant, with the arithmetic of each that is not.";
inline constexpr std::string_view kBudgetExamples =
    R"(The file is TOML (docs/examples/budget.toml explains each line):

  patience = "2s"                # how long people wait; default 30s
  safety = 2.0                   # timeouts should be this many times what is needed
  child_percent_max = 95         # the share of its time that a service may give away
  client = "us-east-2"           # where requests come from; default: beside the root

  [services.web]                 # the one that nobody calls is the root
  region = "us-east"             # a name, or "lat,lon"
  processing = "20ms"            # its own work
  calls = ["orders"]             # each service is called by one other
  parallel = true                # calls them all at once; default: one after the other

  [services.orders]
  region = "eu-west"
  processing = "15ms"
  timeout = "300ms"              # what its caller waits; none: one is suggested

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
    "What time it is on this machine, as an interval that holds the true time, and who vouches for "
    "it: a ClockBound segment, else chrony, else a bound that you declare. Exit code 1 when "
    "nobody can be trusted.";
inline constexpr std::string_view kClockExamples =
    R"(Try:
  distkv clock
  distkv clock --declared 50ms     I answer for 50 ms
  distkv clock --limit 10ms        and would not accept more than 10 ms)";

inline constexpr std::string_view kLog =
    "The shared log of a node: what every group on it has promised and not yet forgotten. Looks at "
    "the files of a node that does not run, and changes nothing. Exit code 1 when acknowledged "
    "records are damaged, with their group and range.";
inline constexpr std::string_view kLogExamples =
    R"(Try:
  distkv log verify /var/lib/distkv             is it whole?
  distkv log dump /var/lib/distkv --group 7     every record of group 7, without users' data)";

inline constexpr std::string_view kStore =
    "The store of a node: RocksDB's files. Looks at those of a node that does not run, and changes "
    "nothing. Exit code 1 when something is damaged, with the file.";
inline constexpr std::string_view kStoreExamples =
    R"(Try:
  distkv store verify /var/lib/distkv/store     every checksum of every file
  distkv store stats /var/lib/distkv/store      files, levels, sizes)";

inline constexpr std::string_view kRaft =
    "The consensus of one group on a bench: the very core that a node runs, without its disk, "
    "network and clock. Those do what you say.";
inline constexpr std::string_view kRaftExamples =
    R"(Try:
  printf 'cores 3\nelect n1\npropose n1 x=1\ndeliver all\n' | distkv raft replay -
  distkv help raft replay                       the language)";

inline constexpr std::string_view kReplay =
    "Does what the lines of a file say to a group of consensus cores, and prints after each line "
    "one JSON object per core: id, role, term, vote, leader, commit, first, last, terms, voters, "
    "learners. Nothing happens by itself: time passes by tick, messages wait until they are "
    "delivered. The same lines give the same output, always. Exit code 2 and the number of the "
    "line when one is wrong.";
inline constexpr std::string_view kReplayExamples =
    R"(The language (docs/internals/raft-replay.md has an example of each; # begins a comment):

  begin      cores 3 | voters 1 2 3 4@2^5 learners 5 regions-min 2     @: its region,
             set election 150 300 (before that)                        ^: its priority
  time       tick n1 30 | tick all 5    a tick is 10 ms, and those that are named look at the clock
             wait 30 | run 40           nobody looks | all do, and hear all after each tick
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
