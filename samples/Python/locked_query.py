"""Takes a lock and runs a query through the dashboard's HTTP API, with Python's standard library only.

    python3 locked_query.py http://localhost:PORT "SELECT 6 * 7 AS answer"

For a local cluster, first run: eval "$(cluster env)". Otherwise set CLUSTER_TOKEN to the token of a user with the role developer.
"""

import contextlib
import json
import os
import sys
import threading
import time
import urllib.error
import urllib.parse
import urllib.request
import uuid


def post(url, body, timeout=None):
    """Sends JSON, and returns the answer's lines as objects."""
    headers = {"Content-Type": "application/json"}
    if token := os.environ.get("CLUSTER_TOKEN"):
        headers["Authorization"] = f"Bearer {token}"
    with urllib.request.urlopen(urllib.request.Request(url, json.dumps(body).encode(), headers), timeout=timeout) as answer:
        return [json.loads(line) for line in answer]


@contextlib.contextmanager
def lock(dashboard, name, wait=30):
    """Holds a lock, renews its lease, and gives its fencing token. Raises at the end if the lock was lost meanwhile."""
    url = f"{dashboard}/api/locks/{urllib.parse.quote(name, safe='')}"
    sent = time.monotonic()
    [held] = post(f"{url}/acquire", {"requestId": str(uuid.uuid4()), "waitSeconds": wait}, timeout=wait + 15)
    until = sent + held["waitedSeconds"] + held["seconds"]
    done = threading.Event()

    def renew():
        nonlocal until
        while time.monotonic() < until and not done.wait(held["seconds"] / 3):
            sent = time.monotonic()
            try:
                until = sent + post(f"{url}/renew", {"lease": held["lease"]}, timeout=2)[0]["seconds"]
            except OSError as error:  # Without an answer, the lease still lasts until its end.
                if getattr(error, "code", None) == 409:
                    until = sent

    threading.Thread(target=renew, daemon=True).start()
    try:
        yield int(held["fencingToken"])
        if time.monotonic() >= until:
            raise RuntimeError(f"The lock {name} was lost before the work was done.")
    finally:
        done.set()
        post(f"{url}/release", {"lease": held["lease"]}, timeout=15)


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    dashboard, query = sys.argv[1].rstrip("/"), sys.argv[2]
    try:
        with lock(dashboard, "reports/daily") as fencing_token:
            print(f"Holding reports/daily with the fencing token {fencing_token}")
            for row in post(f"{dashboard}/api/sql", {"query": query}):
                print(json.dumps(row))
    except urllib.error.HTTPError as error:
        sys.exit(f"{error.code}: {json.load(error)['detail']}")
