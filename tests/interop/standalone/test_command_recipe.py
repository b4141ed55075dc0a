"""Follows "Add a command" of docs/internals/architecture.md in a copy of the files that it names, and uses the new command."""
import re
import shlex
import subprocess
import textwrap

from tests.harness.processes import HAYWARD, ROOT

RECIPE = (ROOT / "docs/internals/architecture.md").read_text().partition("### Add a command")[2]


def follow_recipe(folder):
    """Returns the sources that have changed."""
    (folder / "tools/commands").mkdir(parents=True)
    source = folder / re.search(r"in `(\S+\.cc)`", RECIPE)[1]
    source.write_text(textwrap.dedent(re.search(r"```cpp\n(.*?) *```", RECIPE, re.S)[1]))
    for line, name in re.findall(r"(?:Declare|Call) `(.+?)` in `(.+?)`", RECIPE):
        text, count = re.subn(r"^.*\badd_version\(.*$", rf"{line}\n\g<0>", (ROOT / name).read_text(), flags=re.M)
        assert count == 1, name
        (folder / name).write_text(text)
    return [source, folder / "tools/main.cc"]


def build_program(folder, sources):
    """Uses the build's own commands. To save a minute, the other commands are not compiled again, and the first main() wins."""
    lines = subprocess.check_output(["ninja", "-C", HAYWARD.parent, "-t", "commands", "hayward"], text=True).splitlines()
    compiler = shlex.split(next(line for line in lines if re.search(r"-o \S*/hayward\.dir/\S*\.o ", line)))
    linker = shlex.split(lines[-1].split(" && ")[1])
    (folder / "all.cc").write_text("".join(f'#include "{source}"\n' for source in sources))
    flags = compiler[compiler.index(linker[0]):compiler.index("-MD")]
    subprocess.run([*flags, "-iquote", folder, "-c", folder / "all.cc", "-o", folder / "all.o"], cwd=HAYWARD.parent, check=True)
    linker = [word for word in linker if "--dependency-file" not in word]
    linker[linker.index("-o") + 1] = folder / "hayward"
    subprocess.run([linker[0], folder / "all.o", "-Wl,--allow-multiple-definition", *linker[1:]], cwd=HAYWARD.parent, check=True)
    return folder / "hayward"


def test_the_recipe_gives_a_command_with_the_usual_flags_and_errors(cluster, tmp_path):
    program = build_program(tmp_path / "recipe", follow_recipe(tmp_path / "recipe"))

    def run(*arguments):
        return subprocess.run([program, *arguments], capture_output=True, text=True, timeout=60)

    node = cluster.hayward()
    found = run("leader", "--controller", f"{node.host}:{node.port}")
    assert (found.returncode, found.stdout) == (0, "3000\n"), found
    assert re.search(r"leader +Print the id of the active controller", run("help").stdout)
    for address, code, text in (("", 2, "--controller: expected host:port"), ("no port", 4, "expected host:port")):
        failed = run("leader", "--controller", address)
        assert failed.returncode == code and failed.stderr.startswith("hayward: " + text), failed
