#!/usr/bin/env python3
"""Debian's prometheus-redis-exporter reads a node and a real Redis.

    tests/system/exporter.py

It must find each metric of Redis in the node too, unless that is about something which DistKV lacks.
"""
import contextlib
import fnmatch
import re
import subprocess
import urllib.request

from real_nodes import Redis, expect, free_ports, is_free, start_nodes, wait

MEANINGLESS = {
    "the allocator of Redis": "allocator_* active_defrag_* defrag_* mem_fragmentation_* lazyfree_*",
    "keys that are all in memory": "memory_used_overhead_* memory_used_startup_* mem_not_counted_*",
    "one interpreter": "memory_used_lua_*",
    "files that a child process writes": "aof_* rdb_* latest_fork_* module_fork_* cpu_*_children_*",
    "replicas that follow one process": "repl* second_repl_* slave_* mem_clients_slaves unexpected_error_*",
    "a main thread with helpers": "io_thread* config_io_threads cpu_*_main_thread_*",
    "expiry by samples": "expired_stale_* expired_time_cap_*",
    "the bus of Redis Cluster, MIGRATE, and dumps of Redis": "cluster_connections migrate_* dump_payload_*",
}


def start(stack, port, *words):
    process = stack.enter_context(subprocess.Popen(words, stdout=subprocess.DEVNULL))
    stack.callback(process.kill)
    wait(f"{words[0]} listens", lambda: not is_free(port))


def metrics_of(stack, server):
    Redis(server).ask(["SET", "a", "1", "EX", "1000"])
    [port] = free_ports(1)
    start(stack, port, "prometheus-redis-exporter", "-redis.addr", f"127.0.0.1:{server}",
          "-web.listen-address", f"127.0.0.1:{port}")
    with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics", timeout=60) as answer:
        text = answer.read().decode()
    expect("the exporter has no error", 'redis_exporter_last_scrape_error{err=""} 0' in text)
    return set(re.findall(r"^redis_(\w+)", text, re.MULTILINE))


if __name__ == "__main__":
    with contextlib.ExitStack() as running:
        [node] = start_nodes(running, 1)
        [reference] = free_ports(1)
        start(running, reference, "redis-server", "--port", str(reference), "--bind", "127.0.0.1",
              "--save", "")
        ours, theirs = metrics_of(running, node.resp), metrics_of(running, reference)
        patterns = " ".join(MEANINGLESS.values()).split()
        missing = sorted(name for name in theirs - ours
                         if not any(fnmatch.fnmatchcase(name, each) for each in patterns))
        expect(f"it finds {len(ours)} of {len(theirs)} metrics, and misses {missing}", not missing)
