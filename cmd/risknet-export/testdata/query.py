"""Runs SQL for the tests of the export.

Usage: query.py duckdb|clickhouse
Standard input is a JSON list of statements. Standard output is a JSON list with the CSV of each.
"""

import importlib
import json
import sys
import tempfile
from pathlib import Path


def run_duckdb(statements: list[str]) -> list[str]:
    connection = importlib.import_module("duckdb").connect()
    results = []
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder, "result.csv")
        for statement in statements:
            path.write_text("")
            relation = connection.sql(statement)
            if relation is not None:
                relation.write_csv(str(path), header=False)
            results.append(path.read_text())
    return results


def run_clickhouse(statements: list[str]) -> list[str]:
    session = importlib.import_module("chdb.session").Session()
    return [str(session.query(statement, "CSV")) for statement in statements]


engines = {"duckdb": run_duckdb, "clickhouse": run_clickhouse}
json.dump(engines[sys.argv[1]](json.load(sys.stdin)), sys.stdout)
