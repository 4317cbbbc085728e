"""rq_jobs.py: RQ with its default settings, at REDIS_URL. The worker is a process of its own."""
import datetime
import os

import redis
import rq

from real_nodes import wait

connection = redis.Redis.from_url(os.environ["REDIS_URL"])
queue = rq.Queue(connection=connection)


def has_ended(job, status="finished"):
    wait(f"{job.description} is {status}", lambda: job.get_status() == status)
    job.refresh()
    return job


wait("the worker is listed", lambda: len(rq.Worker.all(queue=queue)) == 1)
jobs = queue.enqueue_many([rq.Queue.prepare_data("operator.mul", (n, n)) for n in range(10)])
assert [has_ended(job).return_value() for job in jobs] == [n * n for n in range(10)]

late = queue.enqueue_in(datetime.timedelta(seconds=1), "time.time")
dependent = queue.enqueue("time.time", depends_on=late)
assert has_ended(dependent).return_value() > has_ended(late).return_value()

failing = has_ended(queue.enqueue("operator.truediv", 1, 0, retry=rq.Retry(max=2)), "failed")
assert failing.retries_left == 0 and "ZeroDivisionError" in failing.exc_info
assert queue.failed_job_registry.get_job_ids() == [failing.id]
assert queue.finished_job_registry.count == 12 and queue.count == 0

idle = rq.Queue("idle", connection=connection)
cancelled, emptied = idle.enqueue("time.time"), idle.enqueue("time.time")
cancelled.cancel()
assert idle.job_ids == [emptied.id]
assert idle.empty() == 1 and idle.fetch_job(emptied.id) is None  # Its script names keys by itself.
