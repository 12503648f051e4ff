#!/usr/bin/env python3
"""Runs a test program for `cargo test`, and stores the duration of each test as JUnit XML, as cargo-nextest does.

Usage, as cargo's `runner`: .ci/junit.py FOLDER PROGRAM [ARGUMENT...]
"""

import os
import re
import subprocess
import sys
from datetime import datetime, timedelta
from pathlib import Path
from xml.etree.ElementTree import Element, ElementTree, SubElement

RESULT = re.compile(r"test (\S+)(?: - should panic)? \.\.\. (ok|FAILED) <([0-9.]+)s>")
TOTALS = re.compile(r"test result: \w+\. (\d+) passed; (\d+) failed;")


def run(command: list[str], suite: Element) -> int:
    """Copies the program's output, adds a `testcase` to `suite` for each test, and returns the exit code."""
    # The test harness prints durations only with an unstable flag, which this variable allows.
    environment = {**os.environ, "RUSTC_BOOTSTRAP": "1"}
    command = [*command, "-Zunstable-options", "--report-time", "--color=never"]
    expected = 0
    with subprocess.Popen(command, env=environment, stdout=subprocess.PIPE, text=True, errors="replace") as program:
        for line in program.stdout or ():
            print(line, end="", flush=True)
            if result := RESULT.search(line):
                name, outcome, seconds = result.groups()
                began = datetime.now().astimezone() - timedelta(seconds=float(seconds))
                case = SubElement(suite, "testcase", name=name, classname=suite.attrib["name"], time=seconds)
                case.set("timestamp", began.isoformat(timespec="milliseconds"))
                if outcome == "FAILED":
                    SubElement(case, "failure")
            elif totals := TOTALS.match(line):
                expected = sum(map(int, totals.groups()))
    if len(suite) < expected:
        print(f"warning: found the durations of only {len(suite)} of {expected} tests", file=sys.stderr)
    # A shell reports a signal in the same way.
    return program.returncode if program.returncode >= 0 else 128 - program.returncode


def main(folder: Path, command: list[str]) -> int:
    program = Path(command[0])
    if program.parent.name != "out":
        # A documentation test has no harness that takes the flags.
        os.execv(program, command)
    target = program.name.rpartition("-")[0]
    report = Element("testsuites")
    suite = SubElement(report, "testsuite", name=f"{os.environ['CARGO_PKG_NAME']}::{target}")
    code = run(command, suite)
    suite.set("tests", str(len(suite)))
    suite.set("failures", str(len(suite.findall("testcase/failure"))))
    folder.mkdir(parents=True, exist_ok=True)
    ElementTree(report).write(folder / f"{program.name}.xml", encoding="utf-8", xml_declaration=True)
    return code


if __name__ == "__main__":
    if len(sys.argv) < 3 or "CARGO_PKG_NAME" not in os.environ:
        sys.exit(__doc__)
    sys.exit(main(Path(sys.argv[1]), sys.argv[2:]))
