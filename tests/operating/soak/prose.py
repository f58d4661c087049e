"""Generates message bodies with the word statistics of English prose, for measurements that involve the
search index.
"""
import itertools
import math
import random

BODY_BYTES = 200
VOCABULARY_SIZE = 50_000
# The most frequent words of English, the most frequent first.
COMMON_WORDS = (
    "the of and to a in is that it for i you was with on as have "
    "be at this not are but he from by or we they an his\n"
    "had will all one can there if so what my would about which their "
    "has do were up out when me more no been your just like who\n"
    "she her them some time than into its could our only then new "
    "other now also get how these people any him first know think\n"
    "see two may over after well should because make very good most us did even back where way"
).split()
# Each letter appears about as often as in English.
LETTERS = "eeeeeeeeeeeetttttttttaaaaaaaaoooooooiiiiiiinnnnnnnsssssshhhhhrrrrrrddddllllcccuuummwwffggyyppbvkjxqz"


class Prose:
    """Draws words independently by Zipf's law: the frequency of a word is inversely proportional to its rank.

    All but the most frequent words are invented, and the rarer ones are longer. Real text has fewer different words and
    pairs of words, so its index is somewhat smaller.
    """

    def __init__(self, seed: int = 1) -> None:
        self.random = random.Random(seed)
        words = dict.fromkeys(COMMON_WORDS)
        while len(words) < VOCABULARY_SIZE:
            length = round(2.5 + 1.2 * math.log10(len(words))) + self.random.randint(-2, 2)
            words["".join(self.random.choices(LETTERS, k=length))] = None
        self.words = list(words)  # The most frequent word comes first.
        self.cumulative_weights = list(itertools.accumulate(1 / rank for rank in range(1, VOCABULARY_SIZE + 1)))

    def body(self) -> str:
        """Returns a text of exactly BODY_BYTES. Full stops fill the space after the last whole word."""
        text = ""
        while len(text) <= BODY_BYTES:
            text += (
                " ".join(self.random.choices(self.words, cum_weights=self.cumulative_weights, k=BODY_BYTES // 5)) + " "
            )
        return text[: text.rindex(" ", 0, BODY_BYTES + 1)].ljust(BODY_BYTES, ".")
