#!/usr/bin/python3
"""Generated values of generated types pass the schemas in /openapi.json, and
a published function returns them unchanged."""
import base64
import json
import unittest
import urllib.parse

import jsonschema

import serving
import seeds

DECLARATIONS = """type Point = {x: Int, label: String?}
type Tree[T] = Leaf | Node(left: Tree[T], value: T)
"""
TEXTS = ["", "a b", 'é"\\\n', "<&>", "\U0001f600", "%41+", "null", "7"]
SIMPLE = {
    "Bool": [True, False],
    "Int": [0, -7, 2**53 + 1, 2**63 - 1, -2**63],
    "Float": [0.5, -1e300, 5e-324, 3.0],
    "String": TEXTS,
    "Bytes": [base64.b64encode(bytes(range(250, 250 + n))).decode()
              for n in range(5)],
    "Duration": ["250ms", "2h"],
    "time.Date": ["2014-01-01", "2024-02-29"],
    "time.Time": ["2014-01-01T12:30:05Z"],
    "Range": [[0, 5], [-3, 9]],
    "Point": [{"x": 1, "label": None}, {"x": -1, "label": "a"}],
    "Set[Int]": [[], [4]],
    "Map[Int, Bool]": [{}, {"-3": True, "8": False}],
    "Int | String | List[Int]": [7, "7", [7]],
}


def generated_type(rng, levels):
    """Returns the text of a type, and a function that makes its values."""
    if levels == 0:
        name = rng.choice(list(SIMPLE))
        return name, lambda: rng.choice(SIMPLE[name])
    (a, make_a), (b, make_b) = (generated_type(rng, rng.randrange(levels))
                                for _ in range(2))

    def make_tree():
        return {"type": "Leaf"} if rng.random() < 0.4 else {
            "type": "Node", "left": make_tree(), "value": make_a()}

    return rng.choice([
        (f"List[{a}]", lambda: [make_a() for _ in range(rng.randrange(4))]),
        (f"Map[String, {a}]",
         lambda: {key: make_a() for key in rng.sample(TEXTS, 2)}),
        (f"({a}, {b})", lambda: [make_a(), make_b()]),
        (f"{{a: {a}, b: {b}}}", lambda: {"a": make_a(), "b": make_b()}),
        (f"List[{a} | None]", lambda: [make_a(), None]),
        (f"Tree[{a}]", make_tree)])


class Schemas(serving.ServeTest):
    def test_values_fit_their_schemas_and_come_back_equal(self):
        rng = seeds.generator("schemas")
        kinds = [(name, lambda values=values: rng.choice(values))
                 for name, values in SIMPLE.items()]
        kinds += [generated_type(rng, 3) for _ in range(60)]
        names = [f"f{i}" for i in range(len(kinds))]
        served = self.serve(DECLARATIONS + "".join(
            f"fn {name}(x: {text}) -> {text}: x\n"
            for name, (text, _) in zip(names, kinds))
            + "net.serve({" + ", ".join(names) + "}).wait()")
        document = served.get("/openapi.json").json

        def validator_of(part):
            schema = part["content"]["application/json"]["schema"]
            return jsonschema.Draft202012Validator(
                {**schema, "components": document["components"]})

        for name, (text, make) in zip(names, kinds):
            get, post = map(document["paths"]["/" + name].get, ("get", "post"))
            arguments = validator_of(post["requestBody"])
            result = validator_of(post["responses"]["200"])
            for value in (make() for _ in range(6)):
                arguments.validate({"x": value})
                result.validate(value)
                is_bare = "schema" in get["parameters"][0]
                query = urllib.parse.urlencode({
                    "x": value if is_bare and isinstance(value, str)
                    else json.dumps(value)})
                self.assertEqual([served.post("/" + name, {"x": value}).json,
                                  served.get(f"/{name}?{query}").json],
                                 [value, value], text)
            for other in (rng.choice(kinds)[1]() for _ in range(6)):
                answer = served.post("/" + name, {"x": other})
                if answer.status == 200:
                    arguments.validate({"x": other})
                    result.validate(answer.json)
                else:
                    self.assertEqual(answer.problem, (400, "BadData"))


if __name__ == "__main__":
    unittest.main()
