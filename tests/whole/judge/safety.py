"""Nothing is lost, doubled, reordered or invented.

A store that goes back may lose the steps since its snapshot, and all other rules still hold.
"""

import itertools
from collections import Counter

from plan import ATTEMPT_TIMEOUT, FOREVER, FROM_SQL, OUTCOMES, PAYMENTS, TILL, Item

from judge.facts import Facts, grouped
from judge.promises import PATIENCE

ROUNDING = 0.002  # Motet's times are whole milliseconds


def journals_are_whole(facts: Facts):
    for key, journal in facts.journals.items():
        for number, entry in enumerate(journal, 1):
            if entry.number != number:
                yield "the fields and the rows of a key differ", entry
            if entry.tags not in (None, facts.tags[key, number]):
                yield "a method has read other rows than were written", entry
            if entry.bytes != facts.items[entry.item].bytes:
                yield "an argument has changed on its way", entry
            if entry.drifts:
                yield "a method has seen a value that the store does not have", entry


def indexed_rows_match_the_journal(facts: Facts):
    for key in facts.options.keys:
        seats, prices = [], []
        for item in (facts.items[each.item] for each in facts.journals[key]):
            if item.wipes:
                seats, prices = [], []
            if item.claims:
                seats.append(item.claims)
            if item.refills:
                prices = [f"{key.split('/')[1]}-{number}" for number in range(item.refills)]
        for name, written in ("seats", seats), ("prices", prices):
            if facts.history.lists.get(f"{key} {name}", []) != written:
                yield "a list has other rows than were written", (key, name)


def effects_are_earned(facts: Facts):
    for item in facts.items.values():
        entries = facts.entries[item.id]
        if len(entries) > 1 and not item.every:
            yield f"a {item.noun} has taken effect twice", item.id
        if entries and (item.refuses or item.broken_until == FOREVER or facts.is_taken(item)):
            yield "a step that has failed is committed", item.id
        if facts.issued(item) is None and item.way != "failed":  # outcomes_are_true() judges those
            if entries or (item.way == "task" and facts.runs[item.id] and not facts.was_restored):
                yield f"a {item.noun} has taken effect without its cause", item.id
    for id in facts.in_spite_of_cancel:
        yield f"a {facts.items[id].noun} has taken effect after its cancel", id


def nothing_is_lost(facts: Facts):
    for item in facts.items.values():
        is_stored = item.way in ("post", "reminder") and facts.issued(item) is not None and not item.every
        if (is_stored and item.id not in facts.canceled) or facts.is_confirmed(item):
            if not facts.entries[item.id] and not facts.has_earned_failure(item):
                yield f"a {item.noun} is lost", item.id


def nothing_is_early(facts: Facts):
    for item in facts.items.values():
        if item.name and facts.runs[item.id] and facts.issued(item) is not None and not facts.was_restored:
            due = facts.entries[facts.parents[item.id].id][0].at + item.delay
            if facts.runs[item.id][0].begin < due - ROUNDING:
                yield f"a {item.noun} is early", item.id
            # A schedule that is set again keeps its next time, which may have passed already.
            may_inherit = any(each.every == item.every for each in facts.items_at[item.key] if each is not item)
            for count, entry in enumerate(facts.entries[item.id], -1 if may_inherit else 1):
                if entry.at < due + count * item.every - ROUNDING:
                    yield "a schedule runs too often", entry


def senders_keep_their_order(facts: Facts):
    """Work that has been parked and retried has left its place, so it does not count."""
    told = [each.item for each in facts.history.requests if each.item and facts.items[each.item].way == "tell"]
    told = [id for id in told if facts.is_confirmed(facts.items[id])]
    posted = [
        [child.id for entry in journal for child in facts.items[entry.item].then if child.way == "post"]
        for journal in facts.journals.values()
    ]
    for sent in told, *posted:
        places = {id: place for place, id in enumerate(sent) if facts.keeps_its_place(facts.items[id])}
        for journal in facts.journals.values():
            for first, second in itertools.pairwise(each.item for each in journal if each.item in places):
                if places[first] > places[second]:
                    yield f"a {facts.items[first].noun} has overtaken another of its sender", (first, second)


def posts_from_outside_come_first(facts: Facts):
    """Once a process knows that its post is stored, its later posts follow it.

    So do its calls, and the posts and keyed calls of the other process. But these pass a post that waits for a failure
    or a release, or behind one that does.
    """

    def leaves_the_line(post: Item) -> float:
        """One that still had attempts when an operator discarded it has waited for the next until then."""
        drops = [each.begin for each in facts.commands("drop") if each.item == post.id and facts.keeps_its_place(post)]
        return max([facts.last_end(post) or FOREVER, *drops])

    def is_held_up(post: Item, at: float) -> bool:
        line = (each for each in facts.items_at[post.key] if facts.sender(each) == facts.sender(post))
        troubled = (each for each in line if facts.is_bad(each) or each.is_new or facts.may_be_marked(each.key, at))
        return any(facts.issued(each) <= at <= leaves_the_line(each) + 2 for each in troubled)

    for journal in facts.journals.values():
        items = [facts.items[each.item] for each in journal]
        items = [each for each in items if each.way in ("outside", "keyed", "call") and facts.keeps_its_place(each)]
        for ahead, behind in itertools.combinations(items, 2):
            stored = [
                each.end for each in facts.requests[behind.id] if each.code == "OK" and not facts.may_be_lost(each)
            ]
            is_own = facts.process(ahead) == facts.process(behind)
            if behind.way == "outside" and stored and stored[0] < facts.issued(ahead):
                if ahead.way == "call" and not is_own:
                    facts.seen.add("a call passes the post of another process")
                elif (ahead.way == "outside" and is_own) or not is_held_up(behind, facts.issued(ahead)):
                    yield f"a {ahead.noun} has overtaken a post from outside", (ahead.id, behind.id)


def awaited_calls_count_once(facts: Facts):
    """However often work runs, each of its equal calls takes effect once. A run that is too quick for a timeout has
    made them all, unless a fault or a release was in the way."""
    counts = Counter(facts.history.payments)
    for item in (each for each in facts.items.values() if each.pays and not facts.was_restored):
        runs = facts.runs[item.id]
        if len(runs) > 1 and counts[item.id]:
            facts.seen.add("work that has paid runs again")
        if counts[item.id] > PAYMENTS:
            yield f"a call of a {item.noun} has taken effect again", item.id
        for run in runs if counts[item.id] < PAYMENTS else ():
            is_quick = run.how == "returned" and run.end < run.begin + 3
            if is_quick and not facts.is_disturbed(run.begin, run.end) and not facts.may_be_marked(TILL, run.end):
                yield f"a call of a {item.noun} is lost", item.id


def keys_confirm_only_their_calls(facts: Facts):
    for id, code in facts.history.misuses.items():
        facts.seen.add("an idempotency key is misused")
        if code != "ALREADY_EXISTS":
            yield f"other arguments under a used idempotency key end with {code}", id


def rows_of_the_inbox_keep_their_order(facts: Facts):
    for journal, way in itertools.product(facts.journals.values(), FROM_SQL):
        items = [facts.items[each.item] for each in journal]
        items = [each for each in items if each.way == way and facts.keeps_its_place(each) and facts.is_confirmed(each)]
        for ahead, behind in itertools.pairwise(items):
            facts.seen.add(f"a {ahead.noun} follows another")
            if facts.requests[behind.id][0].end < facts.issued(ahead):
                yield f"a {ahead.noun} has overtaken another", (ahead.id, behind.id)


def failures_are_told_or_parked(facts: Facts):
    """Work that is parked runs again after each retry, until an operator discards it. The driver ends with both."""
    for item in facts.items.values():
        cause = facts.parents[item.id] if item.way in OUTCOMES else item
        has_listener = item.failed or item.every or item.way in ("call", "keyed", "tell")
        is_ended = cause.id in facts.canceled or item.id in facts.dropped or item.timeout or facts.was_restored
        runs = facts.runs[item.id]
        if has_listener or is_ended or not runs or runs[-1].how not in ("refused", "failed"):
            continue
        facts.seen.add("work that has failed is parked")
        ends = [each.end for each in facts.commands("discard", "cancel") if each.end >= runs[-1].begin]
        end = min(ends, default=0) - 2  # a node finds retried work with its next poll
        retries = [each for each in facts.commands("retry") if runs[-1].end + 2 < each.begin < end]
        if not ends or any(not facts.is_disturbed(runs[-1].end, each.end) for each in retries):
            yield f"a {item.noun} has failed, and is neither told nor parked", item.id


def outcomes_are_true(facts: Facts):
    for item in facts.items.values():
        if item.way not in ("post", "task"):
            continue
        done, failed = (facts.entries[each.id] if each else [] for each in (item.done, item.failed))
        if facts.issued(item) is None:
            if failed:
                yield f"a {item.noun} that never existed has failed", item.id
            continue
        if failed and (done or facts.entries[item.id]):
            yield f"a {item.noun} has both failed and succeeded", item.id
        results = [item.id] if item.way == "task" else [each.number for each in facts.entries[item.id]]
        if done and [int(done[0].outcome)] != results:
            yield f"the result of a {item.noun} is wrong", item.id
        if not done and not failed and item.id not in facts.canceled and must_have_outcome(facts, item):
            yield f"a {item.noun} has no outcome", item.id


def must_have_outcome(facts: Facts, item: Item) -> bool:
    """It must if each way in which it can have ended has a method, and that method cannot fail in turn."""
    if item.way == "post":
        possible = [item.done] if facts.entries[item.id] else [item.failed]
    elif not any(run.how == "returned" for run in facts.runs[item.id]):
        possible = [item.failed]
    else:  # its result may have come too late
        may_fail = item.timeout or facts.commands("cancel") or facts.has_earned_failure(item)
        possible = [item.done, item.failed] if may_fail else [item.done]
    return all(each and not facts.has_earned_failure(each) for each in possible)


def answers_match_the_journal(facts: Facts):
    for request in facts.history.requests:
        if facts.may_be_lost(request):
            continue
        item = facts.items.get(request.item)
        way = item.way if item else "read"
        numbers = [each.number for each in facts.entries[request.item]]
        if request.is_torn:
            yield "a stream has lost or doubled an item", request
        elif request.code == "OK" and way == "read":
            if (
                request.count > len(facts.journals[request.key])
                or request.tags != facts.tags[request.key, request.count]
            ):
                yield "a read has seen what is not in the journal", request
        elif request.code == "OK" and way not in ("outside", "tell", *FROM_SQL):
            if [request.count] != numbers:
                yield f"the answer to a {item.noun} is not that of the journal", request
        elif request.code in ("No", "ConstraintViolation", "FAILED") or (way == "call" and request.is_retriable):
            if numbers and request.item not in facts.dropped:
                yield f"a {item.noun} has ended with {request.code}, and has taken effect", request


def answers_follow_real_time(facts: Facts):
    """A call sees each step that was confirmed before it began."""
    answered = [each for each in facts.history.requests if each.code == "OK" and not facts.may_be_lost(each)]
    for requests in grouped(answered, "key").values():
        requests = [each for each in requests if not each.item or each.count]
        for later in requests:
            begin = (
                facts.requests[later.item][0].begin if later.item else later.begin
            )  # a repetition gets an old answer
            steps_before = later.count - bool(later.item)
            if any(earlier.end < begin and earlier.count > steps_before for earlier in requests):
                yield "a call has not seen an earlier step", later


def followers_get_the_journal(facts: Facts):
    for key, news in grouped(facts.history.news, "key").items():
        rows, counts = ([n.value for n in news if n.follows == of and not n.error] for of in ("journal", "state"))
        has_error = any(each.error and each.follows == "journal" for each in news)
        if rows != [each.item for each in facts.journals[key]][: len(rows)] and not (facts.was_restored and has_error):
            yield "a follower has other rows than the journal", key
        if counts != sorted(counts) and not facts.was_restored:
            yield "a follower of the state has gone back", key


def last_steps_are_kept(facts: Facts):
    """Each `post_stop` increments a field. Only a harmful fault may lose that, or a step that has just gone wrong."""
    for key, stops in facts.history.stops.items():
        read = [each for each in facts.requests[0] if each.key == key and each.code == "OK"][-1]
        hooks = [(before, run) for before, run in itertools.pairwise(facts.runs_at[key]) if run.method == "post_stop"]
        safe = [
            run
            for before, run in hooks
            if run.end < read.begin and not facts.is_harmed(run.begin, run.end + 1) and before.how == "returned"
            if not (before.item and facts.is_taken(facts.items[before.item]))
        ]
        if safe:
            facts.seen.add("a last step is kept")
        if not len(safe) <= stops <= len(hooks):
            yield "a last step is lost or doubled", (key, stops, len(safe), len(hooks))


def ids_name_one_item(facts: Facts):
    """A program gives these ids to other services as idempotency keys.

    Setting the same schedule again keeps its next time, and so its id. That is why a period is never billed twice.
    """
    for id, runs in grouped(facts.history.runs, "id").items():
        items = (facts.items[run.item] for run in runs)
        if id and len({(item.key, item.name, item.every) if item.every else item.id for item in items}) > 1:
            yield "two items have the same id", id
    for item in facts.items.values():
        if item.way in ("post", "reminder", "task", "outside", *FROM_SQL) and not item.every and not facts.was_restored:
            if len({run.id for run in facts.runs[item.id]} | {""}) != 1 + bool(facts.runs[item.id]):
                yield f"a {item.noun} has no id, or several", item.id


def keys_run_one_method(facts: Facts):
    """A host that is cut off can go on for a while. The journal shows that it commits nothing."""
    for key in facts.options.keys:
        for first, second in itertools.pairwise(facts.runs_at[key]):
            if second.begin < first.end and not facts.is_harmed(first.begin, second.begin):
                yield "two methods of a key run at once", (first, second)


def tasks_keep_their_limits(facts: Facts):
    options, runs = facts.options, facts.runs_at["workers"]
    for run in runs:
        if facts.is_harmed(run.begin - ATTEMPT_TIMEOUT, run.end):
            continue
        beside = facts.running("workers", run.begin)
        if sum(each.node == run.node for each in beside) > options.limit:
            yield "more tasks run than the limit of their node", run
        if len(beside) > (options.cluster_limit or FOREVER):
            yield "more tasks run than the limit of the cluster", run
        if len(facts.of_group(facts.items[run.item], beside)) > (options.group_limit or FOREVER):
            yield "more tasks run than the limit of their group", run
        if options.rate and sum(run.begin - 10 < each.begin <= run.begin for each in runs) > 10 * options.rate + 2:
            yield "more tasks begin than their rate allows", run
        if facts.is_paused(run.begin - 1) and facts.is_paused(run.begin + 1) and facts.is_paused(run.begin):
            yield "a task begins in a pause", run
        canceled = facts.canceled.get(run.item, FOREVER)
        if canceled < run.end:
            facts.seen.add("a task is canceled while it runs")
        task = facts.items[run.item]
        may_be_retried = not task.failed and facts.commands("retry")  # a parked task has no timeout
        for cause, end in ("cancel", canceled), ("timeout", FOREVER if may_be_retried else facts.deadline(task)):
            if (run.begin > end + 1 or run.end > end + PATIENCE) and not facts.is_disturbed(end, run.end):
                yield f"a task begins or goes on after its {cause}", run


CHECKS = [
    journals_are_whole,
    indexed_rows_match_the_journal,
    effects_are_earned,
    nothing_is_lost,
    nothing_is_early,
    senders_keep_their_order,
    posts_from_outside_come_first,
    awaited_calls_count_once,
    keys_confirm_only_their_calls,
    rows_of_the_inbox_keep_their_order,
    failures_are_told_or_parked,
    outcomes_are_true,
    answers_match_the_journal,
    answers_follow_real_time,
    followers_get_the_journal,
    last_steps_are_kept,
    ids_name_one_item,
    keys_run_one_method,
    tasks_keep_their_limits,
]
