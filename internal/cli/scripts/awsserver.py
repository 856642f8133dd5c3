"""Runs AWS CLI commands in forks of one process, so that the CLI is loaded only once.

Descriptor 3 is a listening socket, with one command per connection. The server ends with its input.
"""

import contextlib
import gc
import json
import os
import select
import signal
import socket
import sys
import tempfile

import awscli.clidriver


def run(connection: socket.socket) -> None:
    command = json.loads(connection.makefile().readline())
    os.chdir(command["Dir"])
    data_path = os.environ["AWS_DATA_PATH"]  # set by importing awscli
    os.environ.clear()
    os.environ.update((variable.split("=", 1) for variable in command["Env"]), AWS_DATA_PATH=data_path)
    with tempfile.TemporaryFile("w+") as stdout, tempfile.TemporaryFile("w+") as stderr:
        with contextlib.redirect_stdout(stdout), contextlib.redirect_stderr(stderr):
            try:
                code = awscli.clidriver.create_clidriver().main(command["Args"])
            except SystemExit as usage:
                code = usage.code
        stdout.seek(0)
        stderr.seek(0)
        connection.sendall(json.dumps({"Code": code, "Stdout": stdout.read(), "Stderr": stderr.read()}).encode())


gc.disable()
awscli.clidriver.create_clidriver()  # imports the plugins
signal.signal(signal.SIGCHLD, signal.SIG_IGN)
listener = socket.socket(fileno=3)
while sys.stdin not in select.select([listener, sys.stdin], [], [])[0]:
    with listener.accept()[0] as accepted:
        if os.fork() == 0:
            run(accepted)
            os._exit(0)
