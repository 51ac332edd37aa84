"""The names that the installed C headers declare, as lines of released.txt."""
import glob
import json
import os
import re
import subprocess

C_KINDS = ("function", "type", "member", "constant", "macro")


def includes(headers):
    return "".join('#include "%s"\n' % header for header in headers)


def members(node):
    """The members of anonymous unions and structures belong to the enclosing one."""
    inner = node.get("inner", [])
    for before, child in zip([{}] + inner, inner):
        if child["kind"] == "FieldDecl":
            yield from [child["name"]] if "name" in child else members(before)


def entries(node):
    kind, name = node["kind"], node.get("name")
    if kind == "FunctionDecl":
        yield "function %s %s" % (name, node["type"]["qualType"])
    elif kind == "TypedefDecl":
        yield "type " + name
    elif kind == "EnumDecl":
        yield from ["type enum " + name] if name else []
        yield from ("constant " + one["name"] for one in node.get("inner", []) if one["kind"] == "EnumConstantDecl")
    elif kind == "RecordDecl" and name and node.get("completeDefinition"):
        yield "type %s %s" % (node["tagUsed"], name)
        yield from ("member %s %s %s" % (node["tagUsed"], name, member) for member in members(node))


def declared_names(source, headers):
    """Everything that the headers add to the system headers that they include."""
    system = set()
    for header in headers:
        with open(os.path.join(source, header), encoding="utf-8") as file:
            system.update(re.findall(r"^#include <(?!terrarium).*>\n", file.read(), re.M))

    def names(text):
        def clang(*options):
            return subprocess.check_output(["clang-22", "-std=gnu11", "-I.", "-Iclient", *options, "-x", "c", "-"],
                                           input=text, cwd=source, text=True)
        tree = json.loads(clang("-fsyntax-only", "-Xclang", "-ast-dump=json"))
        macros = [name for name in re.findall(r"^#define (\w+)", clang("-E", "-dM"), re.M) if not name.endswith("_H")]
        return {*(entry for node in tree["inner"] if not node.get("isImplicit") for entry in entries(node)),
                *("macro " + name for name in macros)}
    return names(includes(headers)) - names("".join(sorted(system)))


def broken_names(source, headers, names):
    """Which names of the headers for C programs are gone, or have another type."""
    checks = {"function": "_Static_assert(__builtin_types_compatible_p(__typeof__({0}), {1}), \"\");",
              "type": "_Static_assert(sizeof({0} {1}) > 0, \"\");",
              "member": "_Static_assert(sizeof((({0} {1} *)0)->{2}) > 0, \"\");",
              "constant": "_Static_assert(sizeof({0}) > 0, \"\");",
              "macro": "\n#ifndef {0}\n#error\n#endif\n"}
    base = sorted(set(glob.glob("base/**/*.h", root_dir=source, recursive=True)) - {"base/banned.h"})
    text = includes(base + headers)
    for number, line in enumerate(names, 1):
        kind, rest = line.split(" ", 1)
        words = rest.split(" ", 1 if kind == "function" else -1) + [""]
        text += '#line %d "names"\n%s\n' % (number * 10, checks[kind].format(*words))
    result = subprocess.run(["cc", "-std=gnu23", "-fsyntax-only", "-fmax-errors=0", "-I.", "-Iclient", "-x", "c", "-"],
                            input=text, cwd=source, stderr=subprocess.PIPE, text=True, check=False)
    broken = {names[int(line) // 10 - 1] for line in re.findall(r"^names:(\d+):\d+: error", result.stderr, re.M)}
    assert broken or result.returncode == 0, result.stderr
    return sorted(broken)
