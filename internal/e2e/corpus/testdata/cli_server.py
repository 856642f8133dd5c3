"""Runs AWS CLI commands in one process, because each start costs a second.

Reads one JSON list of arguments per line and writes one JSON result per line.
"""

import contextlib
import io
import json
import sys

from awscli.clidriver import create_clidriver

driver = create_clidriver()
for line in sys.stdin:
    out, err = io.StringIO(), io.StringIO()
    with contextlib.redirect_stdout(out), contextlib.redirect_stderr(err):
        try:
            code = driver.main(json.loads(line))
        except SystemExit as e:
            code = e.code
    print(json.dumps({"Exit": code, "Stdout": out.getvalue(), "Stderr": err.getvalue()}), flush=True)
