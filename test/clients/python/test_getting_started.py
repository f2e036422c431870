"""Runs the Python program from docs/start/getting-started.md."""
import pathlib
import re
import subprocess
import sys
import threading
import unittest

from support import bootstrap, fresh, patience_s

page = pathlib.Path(__file__).resolve().parents[3] / "docs" / "start" / "getting-started.md"


class GettingStarted(unittest.TestCase):
    def test_the_example_receives_the_record_that_it_sends(self):
        program = re.search(r"```python\n(.*?)```", page.read_text(encoding="utf-8"), re.S).group(1)
        program = program.replace("localhost:9092", bootstrap).replace("greetings", fresh("greetings"))
        with subprocess.Popen([sys.executable, "-c", program], stdout=subprocess.PIPE, text=True) as process:
            timeout = threading.Timer(patience_s, process.kill)
            timeout.start()
            line = process.stdout.readline()
            timeout.cancel()
            process.kill()
        self.assertEqual(line, "received: hello from Python\n")
