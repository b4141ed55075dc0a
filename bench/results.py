"""Writes the results of a benchmark: a JSON file with all figures, and a Markdown file with a table."""
import datetime
import json
import os
import pathlib
import platform
import textwrap

from bench import controllers
from tests.harness import kafka_jars, processes

FOLDER = processes.HAYWARD.parent / "results"


def add_options(parser, name):
    """Adds the options that all benchmarks with these result files have."""
    parser.add_argument("--out", type=pathlib.Path, default=FOLDER / name,
                        help="path of the results, without suffix; default: %(default)s")
    parser.add_argument("--note", default="", help="a sentence about the conditions, for the report")


def conditions(load_average_before, **more):
    """What the figures depend on. Call this after the measurement, because it also reads the present load average."""
    return {"date": datetime.date.today().isoformat(), "cpu": controllers.cpu_model(), "cores": os.cpu_count(),
            "kernel": platform.release(), "jdk": controllers.first_line("java", "-version"),
            "kafka": kafka_jars.DEFAULT_VERSION,
            "hayward": "Hayward " + controllers.first_line(str(processes.HAYWARD), "version"),
            "load_average_before": load_average_before, "load_average_after": controllers.load_average(), **more}


def paragraph(text):
    """The text in lines of at most 120 characters."""
    return textwrap.fill(text, 120, break_long_words=False, break_on_hyphens=False)


def conditions_text(script, c):
    text = (f"Measured with `{script}` on {c['date']}: {c['cores']} cores ({c['cpu']}), kernel {c['kernel']}, "
            f"{c['hayward']}, Kafka {c['kafka']}, {c['jdk']}.")
    if "load_average_before" in c:
        text += f" Load average {c['load_average_before']} before and {c['load_average_after']} after the run."
    return text + (f" {c['note']}" if c.get("note") else "")


def write(out, result, text):
    out.parent.mkdir(parents=True, exist_ok=True)
    out.with_suffix(".json").write_text(json.dumps(result, indent=1) + "\n")
    out.with_suffix(".md").write_text(text)
    print(text)
