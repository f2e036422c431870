"""Validates data with Python's jsonschema, for json-schema-generated.ts.

The request is a list of [schema, values], all as JSON text. The response has a list of booleans for each. Numbers are read as
fractions, so the arithmetic is exact.
"""
import json
import sys
from fractions import Fraction

from jsonschema import validators


def exact_number(literal):
    value = Fraction(literal)
    return int(value) if value.denominator == 1 else value


def verdicts(text, values):
    # Draft 4 does not count 1.0 as an integer.
    parse_float = Fraction if "draft-04" in text else exact_number
    schema = json.loads(text, parse_float=parse_float)
    validator = validators.validator_for(schema)(schema)
    return [validator.is_valid(json.loads(value, parse_float=parse_float)) for value in values]


json.dump([verdicts(*task) for task in json.load(sys.stdin)], sys.stdout)
