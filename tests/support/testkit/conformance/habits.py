"""The example adapter with a vendor's habit: `python habits.py HABIT BUG whole|named`.

With `named`, it is an adapter that answers only for the requested names.
"""

import io
import json
import runpy
import sys
from contextlib import redirect_stdout
from pathlib import Path

REPOSITORY = Path(__file__).parents[4]
EXAMPLES = {
    "whole": "docs/examples/adapter.py",
    "named": "tests/support/testkit/conformance/named_values_adapter.py",
}
LOGGING = 'connecting\n{"level": "info", "id": 1}\n'


def with_bug(correct, bug):
    """Return a subclass whose restores have a bug."""

    class Cluster(correct):
        def online(self, resource):
            super().online(resource)
            for node, root in self.roots(resource):
                if bug == "loses values":
                    self.keys[node].get(root, {}).clear()
                elif bug == "invents a value":
                    self.keys[node].get(root, {})["_generation"] = 7

    return Cluster


def without_nulls(members):
    return {name: value for name, value in members.items() if value is not None}


def changing_keys(change):
    """Return a habit that changes the values of each observed key of a registry."""

    def habit(response, request):
        if request["method"] == "observe":
            for tree in response["result"]["registry"].values():
                tree.update({key: change(values) for key, values in without_nulls(tree).items()})
        return response

    return habit


def reporting(value):
    return changing_keys(lambda values: values | {"v": value})


def null_fields(response, request):
    if request["method"] == "initialize":
        response["result"] |= {"excluded_inputs": None, "nodes": None}
        response["result"]["implementation"]["version"] = None
    elif request["method"] == "observe":
        response["result"] |= {"states": None, "backup_files": None}
    return response


def omits_a_node(response, request):
    if request["method"] == "observe":
        response["result"]["registry"].pop("N2", None)
    return response


def pascal_case(members):
    return {name.capitalize(): value for name, value in members.items()}


HABITS = {
    "none": lambda response, _: response,
    "omits what is absent": changing_keys(without_nulls),
    "omits a node": omits_a_node,
    "drops a null result": lambda response, _: without_nulls(response),
    "null beside the other": lambda response, _: {"result": None, "error": None} | response,
    "null fields": null_fields,
    "logs": lambda response, request: f"{LOGGING}{json.dumps(request)}\n{json.dumps(response)}",
    "byte order mark": lambda response, _: f"\ufeff{json.dumps(response)}",
    "PascalCase": lambda response, _: pascal_case(response),
    "PascalCase result": lambda response, _: response | {"result": pascal_case(response["result"])},
    "indents": lambda response, _: json.dumps(response, indent=2),
    "drops an empty result": lambda response, _: {k: v for k, v in response.items() if v},
    "signed DWORD": reporting(-1),
    "base64": reporting({"type": "REG_BINARY", "hex": "AP8="}),
    "dashes": reporting({"type": "REG_BINARY", "hex": "00-FF"}),
}
"""Each turns a response and its request into another response, or into the text to write."""


def main(habit, bug, form):
    example = runpy.run_path(str(REPOSITORY / EXAMPLES[form]))
    output = sys.stdout.buffer

    def requests(lines):
        for line in lines:
            with redirect_stdout(io.StringIO()) as printed:
                yield line
            response = HABITS[habit](json.loads(printed.getvalue()), json.loads(line))
            text = response if isinstance(response, str) else json.dumps(response)
            output.write(f"{text}\n".encode())
            output.flush()

    sys.stdin = requests(sys.stdin)
    example["serve"](with_bug(example["Cluster"], bug))


if __name__ == "__main__":
    main(*sys.argv[1:])
