#!/usr/bin/env python3
"""Prints Rust code that compiles only while the library offers the public items of a release.

Usage: api.py DIRECTORY > api.rs

DIRECTORY has rustdoc's JSON for each crate of the release. README.md beside this file says how to
make it. Each output line uses one path, signature, field, variant or trait implementation.
"""

import json
import pathlib
import re
import sys

# Rustdoc names the private modules in which other crates define their items.
PUBLIC_NAMES = [
    (r"^(core|alloc)::", "std::"),
    (r"^std::collections::(btree|hash)::\w+::", "std::collections::"),
    (r"^std::(io|ops|iter|ffi|panic|str)::(\w+::)+", r"std::\1::"),
    (r"^serde_core::", "serde::"),
    (r"^(bytes|serde_json|git2|schemars|ed25519_dalek|tempfile|ssh_key)::(\w+::)+", r"\1::"),
    (r"^clap_builder::(\w+::)+", "clap::"),
    (r"^ssh_key::KeyData", "ssh_key::public::KeyData"),
]
# Stable Rust cannot name these traits.
UNSTABLE_TRAITS = {"Freeze", "StructuralPartialEq", "TrivialClone", "UnsafeUnpin"}
# How `api.rs` calls each crate.
ROOTS = {
    "git_quorum": "q",
    "git_quorum_core": "c",
    "git_quorum_forge": "forge",
    "git_quorum_owners": "o",
}
UNBOUNDED = {"type": {"is_synthetic": False, "bounds": []}}


class Item:
    def __init__(self, crate, number):
        self.crate = crate
        self.data = crate["index"][str(number)]
        self.key = (id(crate), number)
        self.name = self.data["name"]
        ((self.kind, self.inner),) = self.data["inner"].items()

    def others(self, numbers):
        return [Item(self.crate, n) for n in numbers if str(n) in self.crate["index"]]

    def documented(self, numbers: list[int]) -> list["Item"]:
        return [other for other in self.others(numbers) if not other.is_hidden()]

    def is_hidden(self) -> bool:
        return {"other": "#[doc(hidden)]"} in self.data["attrs"]

    def is_exhaustive(self):
        return "non_exhaustive" not in self.data["attrs"]


CRATES = {
    file.stem: json.loads(file.read_text()) for file in pathlib.Path(sys.argv[1]).glob("*.json")
}
DEFINED = {
    (tuple(summary["path"]), summary["kind"]): Item(crate, int(number))
    for crate in CRATES.values()
    for number, summary in crate["paths"].items()
    if summary["crate_id"] == 0 and number in crate["index"]
}


def resolve(crate, number):
    """Returns an item of any crate of the release, or None."""
    if str(number) in crate["index"]:
        return Item(crate, number)
    summary = crate["paths"].get(str(number))
    return summary and DEFINED.get((tuple(summary["path"]), summary["kind"]))


def walk(module, path, with_hidden):
    """Yields each public path below a module with its item. The item of another crate is None."""
    children = module.others if with_hidden else module.documented
    for child in children(module.inner["items"]):
        name, item = child.name, child
        if child.kind == "use":
            name, item = child.inner["name"], resolve(child.crate, child.inner["id"])
            if child.inner["is_glob"]:
                yield from walk(item, path, with_hidden)
                continue
        # No promise covers the helpers of the feature `testing`.
        if child.data["visibility"] == "public" and name != "testing":
            yield f"{path}::{name}", item
            if item and item.kind == "module":
                yield from walk(item, f"{path}::{name}", with_hidden)


def paths(with_hidden: bool) -> list[tuple[str, Item | None]]:
    found = []
    for name, alias in ROOTS.items():
        found += walk(Item(CRATES[name], CRATES[name]["root"]), alias, with_hidden)
    return sorted(found, key=lambda pair: pair[0])


PATHS = paths(with_hidden=False)
# A documented signature can have a hidden type. Its path may be used if a release has promised it.
API = pathlib.Path(__file__).parents[1] / "api.rs"
PROMISED = set(re.findall(r"^use (\S+) as _;$", API.read_text(), re.MULTILINE))
PROMISED.update(path for path, _ in PATHS)
# The shortest promised path of each item.
NAMES = {
    item.key: path
    for path, item in sorted(paths(with_hidden=True), key=lambda pair: -len(pair[0]))
    if item and path in PROMISED
}


class Unnameable(Exception):
    """Callers cannot write this type."""


class Printer:
    """Prints the types of one crate. `own` replaces `Self`."""

    def __init__(self, crate, own="Self"):
        self.crate, self.own = crate, own

    def path(self, path):
        item = resolve(self.crate, path["id"])
        summary = self.crate["paths"].get(str(path["id"]))
        if item and item.key in NAMES:
            return NAMES[item.key] + self.arguments(path["args"])
        if item or not summary or summary["path"][0] in CRATES:
            raise Unnameable
        name = "::".join(summary["path"])
        for private, public in PUBLIC_NAMES:
            name = re.sub(private, public, name)
        return name + self.arguments(path["args"])

    def arguments(self, arguments):
        if not arguments:
            return ""
        if call := arguments.get("parenthesized"):
            return f"({', '.join(map(self.type, call['inputs']))}){self.output(call)}"
        listed = arguments["angle_bracketed"]
        parts = [
            each.get("lifetime")
            or (self.type(each["type"]) if "type" in each else each["const"]["expr"])
            for each in listed["args"]
        ]
        for each in listed["constraints"]:
            parts.append(f"{each['name']} = {self.type(each['binding']['equality']['type'])}")
        return angled(parts)

    def output(self, signature):
        return f" -> {self.type(signature['output'])}" if signature["output"] else ""

    def bounds(self, bounds):
        parts = []
        for bound in bounds:
            if trait := bound.get("trait_bound"):
                parts.append("?" * (trait["modifier"] == "maybe") + self.path(trait["trait"]))
            elif "outlives" in bound:
                parts.append(bound["outlives"])
        return " + ".join(parts)

    def type(self, described):
        ((kind, inner),) = described.items()
        match kind:
            case "resolved_path":
                return self.path(inner)
            case "primitive":
                return "!" if inner == "never" else inner
            case "generic":
                return self.own if inner == "Self" else inner
            case "tuple":
                return f"({', '.join(map(self.type, inner))}{',' * (len(inner) == 1)})"
            case "slice":
                return f"[{self.type(inner)}]"
            case "array":
                return f"[{self.type(inner['type'])}; {inner['len']}]"
            case "borrowed_ref":
                lifetime = f"{inner['lifetime']} " if inner["lifetime"] else ""
                return f"&{lifetime}{'mut ' * inner['is_mutable']}{self.type(inner['type'])}"
            case "impl_trait":
                return f"impl {self.bounds(inner)}"
            case "dyn_trait":
                traits = [self.path(each["trait"]) for each in inner["traits"]]
                return f"(dyn {' + '.join(traits + [inner['lifetime']] * bool(inner['lifetime']))})"
            case "qualified_path":
                trait = self.path(inner["trait"])
                return f"<{self.type(inner['self_type'])} as {trait}>::{inner['name']}"
            case "function_pointer":
                inputs = ", ".join(self.type(each) for _, each in inner["sig"]["inputs"])
                return f"fn({inputs}){self.output(inner['sig'])}"
        raise Unnameable

    def generics(self, *lists):
        """Returns the parameters in angle brackets, and the where clause."""
        lifetimes, types, conditions = [], [], []
        for generics in lists:
            for parameter in generics["params"]:
                name, kind = parameter["name"], parameter["kind"]
                if "lifetime" in kind:
                    lifetimes.append(name)
                elif "const" in kind:
                    types.append(f"const {name}: {self.type(kind['const']['type'])}")
                elif not kind["type"]["is_synthetic"]:
                    types.append(f"{name}: {self.bounds(kind['type']['bounds'])}".rstrip(": "))
            for predicate in generics["where_predicates"]:
                bound = predicate["bound_predicate"]
                conditions.append(f"{self.type(bound['type'])}: {self.bounds(bound['bounds'])}")
        return angled(lifetimes + types), f" where {', '.join(conditions)}" * bool(conditions)


def angled(parts):
    return f"<{', '.join(parts)}>" if parts else ""


def scoped(code):
    return f"const _: () = {{ {code} }};"


def call(function, callee, printer, *outer):
    """Returns a function with the same signature that calls the one of the library."""
    signature = function.inner["sig"]
    try:
        parameters, conditions = printer.generics(*outer, function.inner["generics"])
        inputs = [printer.type(each) for _, each in signature["inputs"]]
        output = printer.output(signature)
    except Unnameable:
        # `loop {}` has every type. A text satisfies the bounds that such functions have.
        kinds = [each for _, each in signature["inputs"]]
        arguments = ", ".join('""' if "impl_trait" in each else "loop {}" for each in kinds)
        return scoped(f"fn f() {{ {callee}({arguments}); }}")
    has_self = bool(inputs) and signature["inputs"][0][0] == "self"
    if has_self and re.match(r"&(?!')", inputs[0]) and re.search(r"&(?!')|'_", output):
        # Only a method can leave out the lifetime that it borrows from `self`.
        inputs[0] = "&'s " + inputs[0][1:]
        output = re.sub(r"&(?!')", "&'s ", output).replace("'_", "'s")
        parameters = angled(["'s"] + [parameters[1:-1]] * bool(parameters))
    declared = ", ".join(f"a{n}: {each}" for n, each in enumerate(inputs))
    passed = ", ".join(f"a{n}" for n in range(len(inputs)))
    head = "const " * function.inner["header"]["is_const"] + f"fn f{parameters}"
    return scoped(f"{head}({declared}){output}{conditions} {{ {callee}({passed}) }}")


def constant(item, path, printer):
    """Returns a use of a constant. An array may grow, because it lists the variants of an enum."""
    if array := item.inner["type"].get("array"):
        return scoped(f"fn f() {{ let _: &[{printer.type(array['type'])}] = &{path}; }}")
    return scoped(f"fn f() {{ let _: {printer.type(item.inner['type'])} = {path}; }}")


def fields_of(item):
    """Returns the public fields of a struct or variant, and whether it has no others."""
    if isinstance(item.inner["kind"], str):
        return [], True
    ((form, inner),) = item.inner["kind"].items()
    numbers = inner if form == "tuple" else inner["fields"]
    fields = item.documented(numbers)
    has_private = form != "tuple" and inner["has_stripped_fields"]
    return fields, len(fields) == len(numbers) and not has_private


def destructure(path, item, own, generics):
    """Returns a function that reads each field with its type.

    If a caller can build the struct or variant, the pattern allows no other field.
    """
    printer = Printer(item.crate, own)
    fields, is_whole = fields_of(item)
    is_closed = is_whole and item.is_exhaustive()
    names = [f"{field.name}: a{n}" for n, field in enumerate(fields)] + [".."] * (not is_closed)
    uses = ""
    for n, field in enumerate(fields):
        try:
            uses += f"let _: &{printer.type(field.inner)} = a{n}; "
        except Unnameable:
            pass
    parameters, conditions = printer.generics(generics)
    pattern = f"{path} {{ {', '.join(names)} }}"
    return scoped(f"fn f{parameters}(x: &{own}){conditions} {{ if let {pattern} = x {{ {uses}}} }}")


def exhaustive_match(path: str, item: Item, own: str) -> str:
    """Returns a `match` without a default arm, which a new variant of the enum would break."""
    variants = item.others(item.inner["variants"])
    arms = "".join(f"{path}::{variant.name} {{ .. }} => {{}} " for variant in variants)
    parameters, conditions = Printer(item.crate, own).generics(item.inner["generics"])
    return scoped(f"fn f{parameters}(x: &{own}){conditions} {{ match *x {{ {arms}}} }}")


def implementation(item, block, printer):
    """Returns a function that needs the trait of an `impl` block, with its associated types."""
    generics = block.inner["generics"]
    if block.inner["is_synthetic"]:
        # Rustdoc leaves the type's own bounds out of an auto trait.
        generics = {**generics, "params": item.inner["generics"]["params"]}
    if generics["params"] and "'_" in printer.own:
        # A type parameter need not outlive `'static`, so the lifetime gets a name instead.
        lifetime = {"name": "'x", "kind": {"lifetime": {}}}
        generics = {**generics, "params": [lifetime, *generics["params"]]}
        printer = Printer(printer.crate, printer.own.replace("'_", "'x"))
    trait = printer.path(block.inner["trait"])
    types = [each for each in block.others(block.inner["items"]) if each.kind == "assoc_type"]
    if named := ", ".join(f"{each.name} = {printer.type(each.inner['type'])}" for each in types):
        trait = f"{trait[:-1]}, {named}>" if trait.endswith(">") else f"{trait}<{named}>"
    bound = re.sub(r"&(?!')", "&'static ", f"{printer.own}: {trait}".replace("'_", "'static"))
    if not generics["params"]:
        return scoped(f"fn f() where {bound} {{}}")
    # The compiler checks a bound with parameters only in a call.
    parameters, conditions = printer.generics(generics)
    passed = angled([each["name"] for each in generics["params"] if "lifetime" not in each["kind"]])
    head = f"{parameters}(x: *const {printer.own})"
    needs = f"fn g{head}{conditions + ',' if conditions else ' where'} {bound} {{}}"
    return scoped(f"{needs} fn f{head}{conditions} {{ g{'::' * bool(passed)}{passed}(x) }}")


def members(path, item):
    """Yields the uses of the methods, constants and traits of a type."""
    for block in item.documented(item.inner["impls"]):
        if block.inner["blanket_impl"] or block.inner["is_negative"]:
            continue
        trait, generics = block.inner["trait"], block.inner["generics"]
        try:
            own = Printer(item.crate).type(block.inner["for"])
            printer = Printer(item.crate, own)
            if trait and trait["path"].split("::")[-1] not in UNSTABLE_TRAITS:
                yield implementation(item, block, printer)
        except Unnameable:
            continue
        for member in [] if trait else block.documented(block.inner["items"]):
            if member.kind == "function":
                yield call(member, f"{path}::{member.name}", printer, generics)
            else:
                yield constant(member, f"{path}::{member.name}", printer)


def trait_uses(path, item):
    """Yields an implementation with only the required methods, and a call of each method."""
    generics = item.inner["generics"]
    trait = path + angled([parameter["name"] for parameter in generics["params"]])
    printer = Printer(item.crate)
    items = item.others(item.inner["items"])
    types = [each for each in items if each.kind == "assoc_type"]
    required = "".join(f"type {each.name} = S; " for each in types)
    for method in (each for each in items if each not in types):
        outer = {"params": [{"name": f"S: {trait}", "kind": UNBOUNDED}], "where_predicates": []}
        yield call(
            method, f"<S as {trait}>::{method.name}", Printer(item.crate, "S"), generics, outer
        )
        if not method.inner["has_body"]:
            signature = method.inner["sig"]
            parameters, conditions = printer.generics(method.inner["generics"])
            inputs = ", ".join(
                f"{name}: {printer.type(each)}" for name, each in signature["inputs"]
            )
            output = printer.output(signature)
            required += (
                f"fn {method.name}{parameters}({inputs}){output}{conditions} {{ loop {{}} }} "
            )
    # `S` is assumed to have the old supertraits, and the bounds of each associated type. With
    # `for`, the compiler accepts a bound that does not hold.
    assumed = [printer.bounds(each.inner["bounds"]) for each in [item, *types]]
    where = "".join(f"for<'x> S: {bounds}, " for bounds in assumed if bounds)
    where = re.sub(r"<Self as .*?>::\w+", "S", where)
    head = f"impl{printer.generics(generics)[0]} {trait} for S"
    yield scoped(f"struct S; {head} where {where}{{ {required}}}")
    if item.inner["is_dyn_compatible"] and not types:
        yield scoped(f"fn f{printer.generics(generics)[0]}(_: &dyn {trait}) {{}}")


def alias(path, item, printer):
    """Returns a function that converts a type alias to the type that it stands for."""
    generics = item.inner["generics"]
    own = path + angled([parameter["name"] for parameter in generics["params"]])
    meant = printer.type(item.inner["type"])
    return scoped(f"fn f{printer.generics(generics)[0]}(x: *mut {own}) -> *mut {meant} {{ x }}")


def uses(item):
    path = NAMES[item.key]
    printer = Printer(item.crate)
    if item.kind == "function":
        yield call(item, path, printer)
    elif item.kind == "constant":
        yield constant(item, path, printer)
    elif item.kind == "type_alias":
        yield alias(path, item, printer)
    elif item.kind == "trait":
        yield from trait_uses(path, item)
    elif item.kind in ("struct", "enum"):
        generics = item.inner["generics"]
        own = path + angled([parameter["name"] for parameter in generics["params"]])
        if item.kind == "struct":
            yield destructure(path, item, own, generics)
        else:
            for variant in item.documented(item.inner["variants"]):
                yield destructure(f"{path}::{variant.name}", variant, own, generics)
            if item.is_exhaustive():
                yield exhaustive_match(path, item, own)
        yield from members(path, item)


print("// Written by tests/released/record/api.py.")
for crate_name, crate_alias in ROOTS.items():
    print(f"use {crate_name} as {crate_alias};")
for public_path, public_item in PATHS:
    print(f"use {public_path} as _;")
for public_item in {item.key: item for _, item in PATHS if item}.values():
    for line in uses(public_item):
        print(line)
