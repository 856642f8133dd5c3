"""Checks the skipped tests in the output of `go test -json`.

Prints "VARIABLE package test" for each test that lacked its outside data, and fails
if a test was skipped for any other reason than that or its tier.
"""

import json
import re
import sys

EXPECTED = re.compile(r"runs with (?:-tags (?:integration|full)|-released|CDKD_CORPUS_ALL)|(CDKD_(?:CORPUS|RECORDINGS|INTEROP|MEASUREMENTS|PRODUCTION|OCTOKIT))")

missing_data: dict[str, str | None] = {}
unexpected: list[str] = []
with open(sys.argv[1], encoding="utf-8") as log:
    for event in map(json.loads, log):
        if "Test" not in event:
            continue
        test = f"{event['Package'].split('/', 3)[-1]} {event['Test']}"
        if reason := EXPECTED.search(event.get("Output", "")):
            missing_data[test] = reason[1]
        if event["Action"] != "skip":
            continue
        if test not in missing_data:
            unexpected.append(test)
        elif missing_data[test]:
            print(missing_data[test], test)

if unexpected:
    sys.exit("ci: these tests were skipped:\n" + "\n".join(sorted(unexpected)))
