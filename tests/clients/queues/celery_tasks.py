"""celery_tasks.py: Celery with its default settings, at REDIS_URL. The worker imports this file."""
import os

import celery

from real_nodes import PATIENCE, wait

app = celery.Celery("celery_tasks", broker=os.environ["REDIS_URL"], backend=os.environ["REDIS_URL"])


@app.task(name="add")
def add(one, other):
    return one + other


@app.task(name="total")
def total(numbers):
    return sum(numbers)


@app.task(name="stumble", bind=True)
def stumble(task):
    if task.request.retries < 2:
        raise task.retry(countdown=0.1)
    return task.request.retries


if __name__ == "__main__":
    assert add.delay(1, 2).get(PATIENCE) == 3
    assert add.apply_async((2, 3), priority=9).get(PATIENCE) == 5  # It goes to another list.
    assert (add.s(1, 1) | add.s(2) | add.s(3)).delay().get(PATIENCE) == 7
    assert celery.group(add.s(n, n) for n in range(10)).delay().get(PATIENCE) == [*range(0, 20, 2)]
    assert celery.chord(add.s(n, n) for n in range(10))(total.s()).get(PATIENCE) == 90
    assert stumble.delay().get(PATIENCE) == 2
    assert isinstance(add.delay(1, "one").get(PATIENCE, propagate=False), TypeError)
    wait("the worker answers a broadcast", lambda: app.control.ping(limit=1))
