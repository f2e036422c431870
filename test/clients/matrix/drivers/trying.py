"""Shared code for the Python drivers: parses the arguments, prints one JSON line per feature, and waits for conditions."""
import json
import os
import sys
import time

PATIENCE_S = 30
bootstrap, prefix = sys.argv[1:3]
# For a secure cluster (--secure): the CA file, user name and password.
login = [os.environ.get(name) for name in ("MATRIX_CA", "MATRIX_USER", "MATRIX_PASSWORD")]


class Absent(Exception):
    """This version of the client has no such feature."""


def try_features(*tables):
    functions = {name: function for table in tables for name, function in table.items()}
    for feature in sys.argv[3:]:
        try:
            if feature not in functions:
                raise Absent()
            functions[feature]("%s-%s" % (prefix, feature))
            outcome = "works"
        except Absent as absent:
            outcome = {"absent": str(absent) or "not in this version"}
        except Exception as error:  # whatever a client raises is what the table is about
            is_own = type(error) is AssertionError
            outcome = {"fails": str(error) if is_own else "%s: %s" % (type(error).__name__, text_of(error))}
        print(json.dumps({"feature": feature, "outcome": outcome}), flush=True)


def text_of(error):
    """Returns a readable message. confluent-kafka's exceptions wrap an error object that has the text."""
    inner = error.args[0] if error.args else None
    return inner.str() if hasattr(inner, "str") else str(error)


def expect(what, is_so):
    if not is_so:
        raise AssertionError("expected " + what)


def until(what, is_done, seen=None):
    deadline = time.time() + PATIENCE_S
    while not is_done():
        if time.time() > deadline:
            found = "" if seen is None else ", found " + str(seen)
            raise AssertionError("waited %d s for %s%s" % (PATIENCE_S, what, found))
        time.sleep(0.01)
