#!/usr/bin/python3 -S
"""The aws command of the person who deploys: it passes its arguments to the test's Workstation, and prints the response."""

import json
import os
import socket
import sys

if __name__ == "__main__":
    with socket.socket(socket.AF_UNIX) as connection:
        connection.connect(os.environ["FAKE_WORKSTATION"])
        request = {"words": sys.argv[1:], "cwd": os.getcwd(), "input": sys.stdin.read() if {"-", "file:///dev/stdin"} & set(sys.argv) else ""}
        connection.sendall(json.dumps(request).encode() + b"\n")
        response = json.loads(connection.makefile().readline())
    if "exec" in response:
        os.execvp(response["exec"][0], response["exec"])
    print(response["out"], end="")
    print(response["err"], end="", file=sys.stderr)
    sys.exit(254 if response["err"] else 0)
