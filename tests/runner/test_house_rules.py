"""The house rules keep the server, the libraries and the commands of tools/ apart."""
import pytest

from tests.tidy import tidy

pytestmark = pytest.mark.quick


@pytest.mark.parametrize("path, included, is_allowed", [
    ("commands/status/a.cc", '"tools/lib/log_copy/b.h"', True),
    ("commands/status/a.cc", '"tools/commands/steps.h"', True),
    ("commands/history/explain/a.cc", '"tools/commands/history/b.h"', True),
    ("commands/load.cc", '"tools/commands/status/b.h"', True),
    ("lib/client/a.cc", '"tools/server/monitor/b.h"', True),
    ("commands/status/a.cc", '"tools/commands/quorum/b.h"', False),
    ("commands/status/a.cc", '"../quorum/b.h"', False),
    ("commands/status/a.cc", "<tools/commands/quorum/b.h>", False),
    ("commands/steps.h", '"tools/commands/format/b.h"', False),
    ("lib/client/a.cc", '"tools/commands/steps.h"', False),
    ("lib/client/a.cc", '"tools/lib/log_copy/b.h"', False),
    ("server/run/a.cc", '"tools/lib/base/b.h"', False),
    ("elsewhere/a.cc", "<vector>", False)])
def test_what_a_file_of_tools_may_include(path, included, is_allowed):
    findings = []
    for check in (tidy.check_includes, tidy.check_folder_order, tidy.check_tools):
        check(f"tools/{path}", f"#include {included}\n", findings)
    assert len(findings) == (0 if is_allowed else 1), findings


@pytest.mark.parametrize("line, is_allowed", [
    ("const auto text = read_file(path);", True),
    ('std::ifstream memory("/proc/self/statm");', True),
    ('std::fopen(path.c_str(), "w");', True),
    ("Report Reader::read(Reading reading) {", True),
    ("std::ifstream file(path);", False),
    ('std::fopen(path.c_str(), "rb");', False),
    ("while (::read(fd, part, sizeof part) > 0) {", False),
    ('BIO_new_file(path, "r");', False),
    ("file->at(0, static_cast<std::size_t>(file->size()));", False)])
def test_only_the_shared_reader_reads_a_whole_file(line, is_allowed):
    findings = []
    tidy.check_readers("tools/commands/a.cc", line, findings)
    assert len(findings) == (0 if is_allowed else 1), findings
