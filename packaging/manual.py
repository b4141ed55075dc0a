"""Makes the man page, and the completion for bash and zsh, from the help texts of the program."""
import gzip
import pathlib
import re
from typing import Iterator, NamedTuple

from systems import ask

BASH = """# Completion of hayward for bash.
_hayward() {
  local command=hayward word choices flags with_value
  for word in "${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
@FIND@
  word=${COMP_WORDS[COMP_CWORD]}
  COMPREPLY=()
  [[ " $with_value " == *" ${COMP_WORDS[COMP_CWORD-1]} "* ]] && return
  [[ $word == -* ]] && choices=$flags
  mapfile -t COMPREPLY < <(compgen -W "$choices" -- "$word")
}
complete -o default -F _hayward hayward
"""
ZSH = """#compdef hayward
  local command=hayward word choices flags with_value
  for word in "${(@)words[2,CURRENT-1]}"; do
@FIND@
  [[ $words[CURRENT] == -* ]] && choices=$flags
  if [[ -z $choices || " $with_value " == *" $words[CURRENT-1] "* ]]; then _files; else compadd -- ${=choices}; fi
"""


class Command(NamedTuple):
    name: str  # for example "hayward quorum add"
    help: str

    def section(self, title: str) -> list[tuple[str, str]]:
        """The terms of a section, with their explanations."""
        text = self.help.partition(f"\n{title}:\n")[2].partition("\n\n")[0]
        # An explanation begins in column 30. After a longer term, it begins on the next line.
        entries = re.findall(r"^  (\S.{25}  |\S.*(?=\n {30})|\S.{26} |\S.*)(.*(?:\n {30}.*)*)", text, re.M)
        return [(term.strip(), " ".join(meaning.split())) for term, meaning in entries]

    def below(self) -> list[str]:
        return [term for term, _ in self.section("Subcommands")]

    def options(self, pattern: str) -> list[str]:
        return [flag for term, _ in self.section("Options") if re.match(pattern, term) for flag in re.sub(r"\{.*?\}", "", term).split()[0].split(",")]


def read_commands(program: pathlib.Path, *arguments: str) -> Iterator[Command]:
    command = Command(" ".join(["hayward", *arguments]), ask(program, *arguments, "--help"))
    yield command
    for argument in command.below():
        yield from read_commands(program, *arguments, argument)


def completion(template: str, commands: list[Command]) -> str:
    names = " | ".join(f'"{command.name}"' for command in commands[1:])
    lines = [f'    case "$command $word" in {names}) command="$command $word" ;; esac', "  done", "  case $command in"]
    for command in commands:
        lists = {"choices": command.below(), "flags": command.options("-"), "with_value": command.options(r"\S+ [A-Z]{2}")}
        lines.append(f'    "{command.name}") ' + " ".join(f'{name}="{" ".join(words)}"' for name, words in lists.items()) + " ;;")
    return template.replace("@FIND@", "\n".join([*lines, "  esac"]))


def roff(text: str) -> str:
    return "\\&" + text.replace("\\", "\\e").replace("-", "\\-").replace("'", "\\(aq").replace("`", "\\(ga")


def man_page(commands: list[Command], version: str) -> str:
    exit_codes = commands[0].help[commands[0].help.index("Exit codes"):].strip()
    lines = [f'.TH HAYWARD 1 "" "Hayward {version}"', ".nh", ".ad l", ".SH NAME", "hayward \\- controller for Apache Kafka clusters"]
    for command in commands:
        description, usage, rest = re.split(r"^Usage: (.*)\n", command.help.replace(exit_codes, ""), maxsplit=1, flags=re.M)
        lines += [".SH DESCRIPTION" if command is commands[0] else f".SH {roff(command.name.upper())}", f".B {roff(usage)}", ".PP"]
        lines += [roff(line) + "\n.br" for line in description.splitlines()]
        for block in filter(None, (block.strip("\n") for block in rest.split("\n\n"))):
            title = block.partition(":\n")[0]
            if title in ("Positionals", "Options", "Subcommands"):
                lines += [f".TP\n.B {roff(term)}\n{roff(meaning)}" for term, meaning in command.section(title)]
            else:
                lines += [".PP", *(roff(line) + "\n.br" for line in block.splitlines())]
    lines += [".SH OTHER NAMES", roff("As kafka-storage.sh, kafka-server-start.sh or kafka-server-stop.sh, the program takes the options of "
                                      "Kafka's script with that name. Links with these names are in the folder launcher/bin.")]
    lines += [".SH EXIT STATUS", roff(" ".join(exit_codes.split())), ".SH SEE ALSO", "The manual is in share/doc/hayward."]
    return "\n".join(lines) + "\n"


def files(program: pathlib.Path) -> dict[str, bytes]:
    """By their paths below a prefix such as /usr."""
    commands = list(read_commands(program))
    version = ask(program, "--version").strip()
    return {"share/man/man1/hayward.1.gz": gzip.compress(man_page(commands, version).encode(), compresslevel=9, mtime=0),
            "share/bash-completion/completions/hayward": completion(BASH, commands).encode(),
            "share/zsh/vendor-completions/_hayward": completion(ZSH, commands).encode()}
