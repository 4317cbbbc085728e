#!/usr/bin/env python3
"""Runs Debian's RQ, Celery and Sidekiq in database 0 of three real nodes, with their default settings.
The test of each is in tests/clients/queues. It uses one node, and its worker another.

    tests/system/queues.py
"""
import contextlib
import os
import subprocess
import tempfile

from real_nodes import PATIENCE, ROOT, expect, found_with_partitions, settle, start_nodes

PYTHON = "/usr/bin/python3"  # It is Debian's.
QUEUES = {  # The worker, and the test.
    "RQ": ("rq worker --with-scheduler", f"{PYTHON} rq_jobs.py"),
    "Celery": (f"{PYTHON} -m celery --app celery_tasks worker", f"{PYTHON} celery_tasks.py"),
    "Sidekiq": ("sidekiq --require ./sidekiq_jobs.rb", "ruby sidekiq_jobs.rb"),
}


def start(stack, command, node, log):
    """It runs until the ExitStack ends. At SIGTERM a worker also ends its children."""
    url = f"redis://127.0.0.1:{node.resp}"
    process = stack.enter_context(subprocess.Popen(
        command.split(), cwd=ROOT / "tests/clients/queues", stdout=log, stderr=log,
        env={**os.environ, "REDIS_URL": url, "RQ_REDIS_URL": url, "PYTHONDONTWRITEBYTECODE": "1",
             "PYTHONPATH": str(ROOT / "tests/system")}))
    stack.callback(process.terminate)
    return process


def run_all(stack, for_workers, for_tests):
    tests = []
    for name, (worker, test) in QUEUES.items():
        log = stack.enter_context(tempfile.TemporaryFile("a+"))
        start(stack, worker, for_workers, log)
        tests.append((name, start(stack, test, for_tests, log), log))
    for name, test, log in tests:
        if test.wait(3 * PATIENCE) != 0:
            log.seek(0)
            print(log.read())
        expect(f"{name} works in database 0", test.returncode == 0)


if __name__ == "__main__":
    found_with_partitions()
    with contextlib.ExitStack() as running:
        nodes = start_nodes(running, 3)
        settle(nodes)
        run_all(running, *nodes[:2])
