"""Draws a run of the demo as SVG: the lines that each language handles over time, and the events of
the killed member."""

import collections

from waterfall import read_spans

STEP = 0.5  # seconds per column
WIDTH, HEIGHT, LEFT, TOP, BOTTOM = 800, 300, 48, 40, 32
COLORS = {"cpp": "#0072b2", "python": "#e69f00", "java": "#d55e00", "go": "#009e73"}
NAMES = {"cpp": "C++", "python": "Python", "java": "Java", "go": "Go"}


def rates(spans, begin, columns):
    """Returns the lines per second of each language, column by column."""
    done = {language: [0.0] * columns for language in COLORS}
    for span in spans:
        done[span.language][min(int((span.end / 1e9 - begin) / STEP), columns - 1)] += 1 / STEP
    return done


def draw(outcome):
    spans = [
        span
        for span in read_spans(outcome.traces)
        if span.language in COLORS and span.name.endswith("demo.Job")
    ]
    begin, end = min(span.start for span in spans) / 1e9, max(span.end for span in spans) / 1e9
    columns = int((end - begin) / STEP) + 1
    done = rates(spans, begin, columns)
    top = max(map(sum, zip(*done.values(), strict=True)))

    def x(seconds):
        return LEFT + seconds * (WIDTH - LEFT - 12) / (columns * STEP)

    def y(rate):
        return HEIGHT - BOTTOM - rate * (HEIGHT - TOP - BOTTOM) / top

    marks = collections.OrderedDict()
    marks[f"{NAMES[outcome.killed.language]} node killed"] = outcome.killed_at
    marks["its replacement is ready"] = outcome.replacement.find("ready ")[0]
    parts = [
        f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {HEIGHT}" '
        'font-family="sans-serif" font-size="12">',
        f'<rect width="{WIDTH}" height="{HEIGHT}" fill="white"/>',
    ]
    base = [0.0] * columns
    for number, (language, values) in enumerate(done.items()):
        for column, value in enumerate(values):
            if value:
                upper = y(base[column] + value)
                parts.append(
                    f'<rect x="{x(column * STEP):.1f}" y="{upper:.1f}" '
                    f'width="{x(STEP) - x(0) - 1:.1f}" '
                    f'height="{y(base[column]) - upper:.1f}" fill="{COLORS[language]}"/>'
                )
            base[column] += value
        parts.append(
            f'<rect x="{LEFT + 90 * number}" y="10" width="12" height="12" '
            f'fill="{COLORS[language]}"/>'
            f'<text x="{LEFT + 90 * number + 17}" y="20">{NAMES[language]}</text>'
        )
    for number, (text, when) in enumerate(marks.items()):
        place = x(when - begin)
        parts.append(
            f'<path d="M{place:.1f} {TOP - 8}V{HEIGHT - BOTTOM}" stroke="black" '
            'stroke-dasharray="4 3"/>'
            f'<text x="{place + 5:.1f}" y="{TOP + 4 + 16 * number}">{text}</text>'
        )
    for seconds in range(0, int(columns * STEP) + 1, 5):
        parts.append(
            f'<text x="{x(seconds):.1f}" y="{HEIGHT - BOTTOM + 18}" '
            f'text-anchor="middle">{seconds} s</text>'
        )
    parts.append(
        f'<text x="{LEFT - 6}" y="{y(top) + 4:.1f}" text-anchor="end">{top:.0f}</text>'
        f'<text x="{LEFT - 6}" y="{y(0):.1f}" text-anchor="end">0</text></svg>'
    )
    return "\n".join(parts) + "\n"
