"""Hosts a durable entity for each paragraph, which posts to the entities of its words."""

import asyncio
import collections
import re

import motet


@motet.message("demo.Text+utf8")
class Text:
    text: str


@motet.message("demo.Add")
class Add:
    times: int


@motet.message("demo.Total")
class Total:
    times: int
    host: str


@motet.message("demo.Pending")
class Pending:
    """The state of a paragraph: how many of its words have not replied yet."""

    words: int


def words_of(text):
    return re.findall(r"[^\W_]+(?:['’][^\W_]+)*", text.lower())


class Paragraph(motet.Actor):
    @motet.handles(Text)
    def count(self, context, paragraph):
        if context.state is None:  # so a paragraph that is sent twice counts once
            words = collections.Counter(words_of(paragraph.text))
            for word, times in words.items():
                # A post is committed with the state, and takes effect once, through any crash.
                context.post(context.system.entity("words", word), Add(times))
            context.save(Pending(len(words)))
        if context.state.words:
            context.stash()  # the reader gets its reply after the last word
        else:
            context.reply(context.state)

    @motet.handles(Total)
    def added(self, context, total):
        context.save(Pending(context.state.words - 1))
        if not context.state.words:
            context.unstash_all()


if __name__ == "__main__":
    with motet.System() as system:
        system.host("paragraphs", motet.durable(Paragraph), passivate_after=60)
        asyncio.run(system.run_until_terminated())
