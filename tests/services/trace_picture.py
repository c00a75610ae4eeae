"""Draws the spans that trace_test.py has read from Jaeger as a waterfall, in SVG."""

COLORS = {"shop": "#2f7fc1", "orders": "#d9822b", "wallets": "#2f9e6e"}
FAILED = "#d13438"
LEFT, BARS, ROW, TOP = 400, 400, 24, 36


def text(x, y, content, color="#222"):
    return f'<text x="{x:.0f}" y="{y}" fill="{color}">{content}</text>'


def bar(x, y, width, color, opacity=1):
    return f'<rect x="{x:.1f}" y="{y}" width="{width:.1f}" height="12" fill="{color}" fill-opacity="{opacity}"/>'


def draw(story):
    """story: pairs of a depth and a span. The pale parts of a bar are the time before and after its method."""
    first = story[0][1]
    length = max(span["startTime"] + span["duration"] for _, span in story) - first["startTime"]
    scale, height = BARS / length, TOP + ROW * len(story)
    parts = ['<rect width="100%" height="100%" fill="#fff"/>']
    for time in range(0, length, 500_000):
        x = LEFT + time * scale
        parts += [f'<path d="M{x:.0f} 22V{height}" stroke="#e4e4e4"/>', text(x - 3, 16, f"{time / 1e6:g} s", "#777")]
    for row, (depth, span) in enumerate(story):
        tags, y = span["tags"], TOP + ROW * row
        color = FAILED if tags.get("error") else COLORS[span["service"]]
        x, width = LEFT + (span["startTime"] - first["startTime"]) * scale, max(span["duration"] * scale, 2)
        running = tags.get("motet.running_us", span["duration"])
        before = span["duration"] - running - tags.get("motet.committing_us", 0)
        note = f"{span['duration'] / 1000:.0f} ms"
        note += f", attempt {tags['motet.attempt']}" if "motet.task" in tags else ""
        note += " fails" if tags.get("error") else "" if span["traceID"] == first["traceID"] else ", linked trace"
        parts += [
            text(10, y + 11, span["service"], COLORS[span["service"]]),
            text(76 + 16 * depth, y + 11, span["operationName"]),
            bar(x, y, width, color, 0.35),
            bar(x + min(before * scale, width - 2), y, max(running * scale, 2), color),
            text(x + width + 6, y + 11, note, "#777"),
        ]
    size = f'viewBox="0 0 {LEFT + BARS + 130} {height}" font-family="sans-serif" font-size="13"'
    return "\n".join([f'<svg xmlns="http://www.w3.org/2000/svg" {size}>', *parts, "</svg>\n"])
