"""A message that is too long is cut between words."""

import re

import pytest

from clusckpt.messages.text import cut
from clusckpt.reporting.abbreviation import around_difference, without_middle
from clusckpt.reporting.text_wrap import wrap_text

TEXT = "the application on the first node still wrote its settings after this start, at line 12"
CUTS = {
    "end": cut,
    "middle": without_middle,
    "difference": lambda text, width: around_difference(text, "other", width),
    "diagram": lambda text, width: wrap_text(text, width * 7, 1)[0],
}


@pytest.mark.parametrize("shorten", CUTS.values(), ids=CUTS)
def test_no_word_is_split(shorten):
    for width in range(45, len(TEXT)):
        text = shorten(TEXT, width)

        assert "…" in text
        assert len(text) <= width + 1
        assert {*re.findall(r"\w+", text)} <= {*re.findall(r"\w+", TEXT)}


def test_a_long_word_is_split():
    assert cut(f"Seal = {'0f' * 50}", 47) == f"Seal = {'0f' * 20}…"


def test_the_word_that_differs_is_kept_in_part():
    assert around_difference("Port = 1234567 now", "Port = 9", 14) == "Port = 123456…"
