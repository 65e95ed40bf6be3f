"""Registers an instance with Mooring's JSON API, and prints the endpoints of its service after each
change. It needs only the standard library:

    python3 registry.py MEMBER_URLS SERVICE ID ENDPOINT

For TLS and authentication, set MOORING_TLS_CA_FILE, MOORING_USERNAME and MOORING_PASSWORD.
"""

import base64
import json
import os
import random
import signal
import ssl
import sys
import threading
import time
from http.client import HTTPException
from urllib.parse import urlencode
from urllib.request import Request, urlopen

TTL_SECONDS = 10
TLS = ssl.create_default_context(cafile=os.environ.get("MOORING_TLS_CA_FILE"))


def send(request, timeout):
    if user := os.environ.get("MOORING_USERNAME"):
        credentials = f"{user}:{os.environ.get('MOORING_PASSWORD', '')}".encode()
        request.add_header("Authorization", f"Basic {base64.b64encode(credentials).decode()}")
    return urlopen(request, timeout=timeout, context=TLS)


def post(member, path, body):
    headers = {"Content-Type": "application/json"}
    request = Request(f"{member}/catalogue/v1/{path}", json.dumps(body).encode(), headers)
    send(request, timeout=2).close()


def get(member, path, **query):
    # A watch sends a line every 10 s, so a longer silence means that the member is unresponsive.
    return send(Request(f"{member}/catalogue/v1/{path}?{urlencode(query)}"), timeout=30)


def register(member, name, endpoint):
    """Registers the instance, and renews it until a request fails."""
    check = {"ttl": f"{TTL_SECONDS}s", "removeAfter": "1m"}
    post(member, "register", {**name, "endpoints": [endpoint], "checks": [check]})
    while True:
        time.sleep(TTL_SECONDS / 3)
        post(member, "renew", name)


def deregister(members, name):
    """Removes the instance immediately. If no member responds, it expires instead."""
    for member in members:
        try:
            return post(member, "deregister", name)
        except (OSError, HTTPException) as error:
            print(f"{member}: {error}", file=sys.stderr)


def list_endpoints(member, service):
    """Returns the endpoints of all instances that are up."""
    endpoints, query = [], {"service": service, "status": "UP"}
    while True:
        with get(member, "instances", **query) as response:
            page = json.load(response)
        for instance in page["instances"]:
            endpoints += instance["endpoints"]
        if not page["nextPage"]:
            return sorted(endpoints)
        query["page"] = page["nextPage"]


def watch(member, service):
    """Prints the endpoints whenever they change, until the stream ends."""
    known = None
    # The stream opens before the first list, so no change can fall between the two.
    with get(member, "watch", service=service) as stream:
        for _ in stream:
            endpoints = list_endpoints(member, service)
            if endpoints != known:
                known = endpoints
                print(f"up: [{' '.join(endpoints)}]", flush=True)


def retry(members, task, *arguments):
    """Runs a task forever, moving on to the next member whenever it fails."""
    while True:
        for member in members:
            try:
                task(member, *arguments)
            except (OSError, HTTPException) as error:
                print(f"{member}: {error}; retrying", file=sys.stderr)
            time.sleep(random.uniform(0.1, 1))


def main():
    if len(sys.argv) != 5:
        sys.exit("usage: registry.py MEMBER_URLS SERVICE ID ENDPOINT")
    urls, service, instance_id, endpoint = sys.argv[1:]
    members = urls.split(",")
    name = {"service": service, "id": instance_id}

    signal.signal(signal.SIGTERM, signal.default_int_handler)
    threading.Thread(target=retry, args=(members, watch, service), daemon=True).start()
    try:
        retry(members, register, name, endpoint)
    except KeyboardInterrupt:
        deregister(members, name)


if __name__ == "__main__":
    main()
