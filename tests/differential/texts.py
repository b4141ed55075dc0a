"""The error texts that clients see. They are Kafka's own, except for the differences that are listed here with a reason."""
import re

# Each entry has our text, Kafka's text, and the reason for the difference. The texts are regular expressions that must match
# completely.
INTENDED = [
    (r"Cluster authorization failed\.", r"Request Request\(processor=.* needs \w+ permission\.",
     "Java prints its own request object, with its address in memory"),
]


def is_intended(ours, theirs):
    return any(re.fullmatch(our, ours, re.S) and re.fullmatch(their, theirs, re.S) for our, their, _ in INTENDED)


def text_differences(ours, theirs):
    """One line for each pair of texts that differ without a listed reason."""
    return [f"{our!r} is {their!r} in Kafka" for our, their in zip(ours, theirs) if our != their and not is_intended(our, their)]
