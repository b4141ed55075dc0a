"""The release build is hardened. The package and the image contain this same program."""
import re
import subprocess

import pytest

from tests.harness.processes import HAYWARD

SIGNS = {"stack protector": r"__stack_chk_fail", "fortified calls": r"__\w+_chk@", "immediate binding": r"BIND_NOW",
         "read-only relocations": r"GNU_RELRO", "position independence": r"Flags:.* PIE", "a stack without code": r"GNU_STACK.* RW ",
         "bounds checks": r"__n < this->size\(\)"}


@pytest.mark.parametrize("protection", SIGNS)
def test_the_program_has(protection):
    elf = subprocess.check_output(["readelf", "--wide", "--dynamic", "--dyn-syms", "--program-headers", "--string-dump=.rodata", HAYWARD],
                                  errors="replace")
    assert re.search(SIGNS[protection], elf)
