"""Each error is due: its own item has earned it, or a fault has caused it.

An orderly restart causes none while another host remains, and neither does an outage of the store.
"""

from history import Request
from plan import FROM_SQL, Item

from judge.facts import Facts
from judge.progress import unexcused_seconds, waits
from judge.promises import PATIENCE, SETTLE
from judge.safety import ROUNDING


def requests_fail_for_a_reason(facts: Facts):
    for request in facts.history.requests:
        item = facts.items.get(request.item) or Item(0, "read", request.key)
        facts.seen.add(f"a {item.noun} ends with {request.code}")
        if not is_due(facts, item, request):
            yield f"a {item.noun} ends with {request.code}", request


def is_due(facts: Facts, item: Item, request: Request) -> bool:
    match request.code:
        case "OK":
            return True
        case "IO" if item.way in FROM_SQL:  # the application's own connection
            return facts.is_disturbed(request.begin, request.end)
        case "No":
            return item.refuses
        case "ConstraintViolation":
            is_lost = facts.was_restored and any(facts.runs[each.id] for each in facts.rivals(item))
            return facts.is_taken(item) or is_lost
        case "FAILED" if facts.failures(item):
            return True
        case "TIMEOUT":  # the rules of progress judge all that has an item
            return bool(item.id) or len(unexcused_seconds(facts, item, request.begin, request.end)) <= PATIENCE
        case "QUEUE_FULL" if facts.options.max_backlog:
            moments = request.begin - 5, request.begin - 1, request.begin, request.end
            return bool(item.bytes) or any(has_backlog(facts, item.key, at) for at in moments)
        case "UNHANDLED" if any(facts.lacks_release(item, at) for at in (request.begin, request.end)):
            return True
        case "TYPE_MISMATCH" if facts.may_be_marked(item.key, request.end) and facts.lacks_release(item, request.end):
            return "mark" in request.error
        case "UNTRUSTED" if item.is_new and facts.options.caller == "client":  # until a release has opened its method
            return all(life.begin + 2 > request.begin for life in facts.history.lives if life.release == "new")
    return facts.is_harmed(request.begin, request.end)


def has_backlog(facts: Facts, key: str, at: float) -> bool:
    """Returns whether other posts wait for the key, or a large reminder that is due.

    The journal does not say when work was issued whose cause a restore has lost, so that counts until it has run.
    """
    large = (each for each in facts.items_at[key] if each.way == "reminder" and each.bytes)
    has_reminder = any(ready <= at <= end for each in large for ready, end in waits(facts, each))
    runs = (run for run in facts.runs_at[key] if run.item and facts.may_be_lost(run) and at <= run.end)
    lost = [facts.items[run.item] for run in runs]
    has_lost = any(each.bytes for each in lost) or sum(each.way == "post" for each in lost) > 1
    return has_reminder or has_lost or len(facts.unfinished(key, at)) > 1


def stored_work_fails_for_a_reason(facts: Facts):
    for item in facts.items.values():
        for entry in facts.entries[item.failed.id] if item.failed and facts.issued(item) is not None else ():
            code = entry.outcome.split()[0]
            facts.seen.add(f"a {item.noun} fails with {code}")
            is_canceled = (code, item.way) == ("CANCELED", "task") and facts.commands("cancel")
            if is_canceled or facts.has_earned_failure(item):
                continue
            if code != "TIMEOUT" or not item.timeout:
                yield f"a {item.noun} fails with {code}", entry
                continue
            deadline = facts.deadline(item)
            if entry.at < deadline - ROUNDING:
                yield "a task times out early", entry
            for run in facts.runs[item.id]:
                if run.how == "returned" and run.end < deadline - 0.5 and not facts.is_harmed(run.begin, entry.at):
                    yield "a task times out after its result", entry


def followers_go_on(facts: Facts):
    for news in facts.history.news:
        if news.error and not facts.was_restored:
            yield f"a follower ends with {news.error.split()[0]}", news


def hosts_go_on(facts: Facts):
    for death in facts.history.deaths:
        splits = (each for each in facts.history.faults if each.kind in ("split", "link"))
        if not any(each.begin <= death.at <= each.end + 2 * SETTLE for each in splits):
            yield "a host has ended by itself", death


CHECKS = [requests_fail_for_a_reason, stored_work_fails_for_a_reason, followers_go_on, hosts_go_on]
