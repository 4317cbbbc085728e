#!/usr/bin/env python3
"""supervise.py COMMAND...: runs the command, and then ends all processes that it has left behind.

The kernel adds the CPU time of a process to its parent's only when the parent waits for it. Many tests
kill their servers and never wait. This process adopts such orphans and waits for them, so its own
resource usage is that of everything the command has started.
"""
import contextlib
import ctypes
import os
import pathlib
import signal
import sys
import time

PR_SET_CHILD_SUBREAPER = 36
GRACE = 10  # Seconds in which a process may clean up, such as unmount its disks, before it is killed.


def children():
    for stat in pathlib.Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError):  # It may just have ended.
            if int(stat.read_text().rpartition(")")[2].split()[1]) == os.getpid():
                yield int(stat.parent.name)


def end_children():
    """The children of a process that ends become ours, so this reaches all descendants in the end."""
    asked = {}
    with contextlib.suppress(ChildProcessError):  # None is left.
        while True:
            while os.waitpid(-1, os.WNOHANG)[0]:
                pass
            for pid in children():
                if pid not in asked:
                    asked[pid] = time.monotonic()
                    os.kill(pid, signal.SIGTERM)
                elif time.monotonic() > asked[pid] + GRACE:
                    os.kill(pid, signal.SIGKILL)
            time.sleep(0.02)


def main():
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    # Python ignores SIGPIPE and SIGXFSZ, and the command would inherit that.
    command = os.posix_spawnp(sys.argv[1], sys.argv[1:], os.environ,
                              setsigdef=[signal.SIGPIPE, signal.SIGXFSZ])
    try:
        while (ended := os.wait())[0] != command:
            pass
        code = os.waitstatus_to_exitcode(ended[1])
        return code if code >= 0 else 128 - code
    except KeyboardInterrupt:
        return 130
    finally:
        end_children()


if __name__ == "__main__":
    sys.exit(main())
