"""A pool returns to its size and spread. That its routees finish their work is judged with all other messages."""

from actors.judge.facts import LOSSES, PATIENCE, Actor, Facts, Findings
from actors.plan import Pool


def pools(facts: Facts) -> list[tuple[Actor, Pool]]:
    return [(each, each.role.pool) for each in facts.all_actors if each.is_pool and each.role.pool]


def sizes_at_rest(facts: Facts, actor: Actor, pool: Pool) -> range:
    """Returns the numbers of routees that it may have."""
    room = pool.per_member * facts.plan.options.nodes if pool.place == "members" else 1000
    least = most = min(pool.size, room)
    for request in facts.history.requests:
        if request.kind == "adjust" and request.to == actor.ref:
            # The change applies to the size that the pool should have, or to the routees that it has just then.
            is_disturbed = facts.faults(request.begin, request.begin, "outage", "restart", "crash", "split")
            least = 1 if is_disturbed else min(max(least + request.change, 1), room)
            most = min(max(most + request.change, 1, pool.size + request.change), room)
    return range(least - facts.lost_routees(actor), most + 1)


def pools_return_to_their_size_and_spread(facts: Facts) -> Findings:
    rest = facts.history.rest
    for actor, pool in pools(facts):
        routees = [each for each in actor.children if each.instances[0].begin < rest and not facts.is_gone(each)]
        if facts.is_gone(actor) and routees:
            yield "a routee outlives its pool", routees[0]
        if (
            facts.is_gone(actor)
            or facts.history.is_restless
            or pool.place == "nowhere"
            or actor.ref not in facts.probes
        ):
            continue
        sizes, listed = sizes_at_rest(facts, actor, pool), facts.probes[actor.ref].routees
        counts = [sum(each.life.node == node for each in routees) for node in range(facts.plan.options.nodes)]
        if len(routees) not in sizes or listed != len(routees):
            yield "a pool does not return to its size", f"{actor} runs {counts} and lists {listed}, instead of {sizes}"
        elif pool.place and len(sizes) == 1 and max(counts) - min(counts) > 1:
            yield "a pool does not return to its spread", f"{actor} runs {counts}"
        if any(each.life.end < rest for each in actor.children):
            facts.seen.add(f"a pool on {pool.place} loses a node")
        if len(actor.children) > pool.size and pool.grows_to:
            facts.seen.add("a pool grows and shrinks")


def a_resizer_follows_the_backlog(facts: Facts) -> Findings:
    for actor, pool in pools(facts):
        jobs = [
            (facts.latest_arrival(each.at), facts.runs[each.job][0])
            for each in facts.history.sends
            if each.to == actor.ref and facts.runs[each.job]
            if facts.history.lives[each.life] is actor.life or not facts.faults(each.at, each.at + 1, *LOSSES)
        ]
        for begin in sorted({round(at, 2) + 0.01 for at, _ in jobs}) if pool.grows_to else ():
            end = begin + PATIENCE
            routees = {
                each for each in actor.children if each.instances[0].begin < end and facts.last_end([each]) > begin
            }
            behind = {facts.actor_of(run.instance) for at, run in jobs if at <= begin and end <= run.begin}
            is_calm = all(each.instances[0].begin < begin for each in routees)
            if routees and routees == behind and len(routees) < pool.grows_to and is_calm:
                if not any(cause.at < end for cause in facts.causes(actor)):
                    yield "a pool does not grow although jobs wait for all its routees", f"{actor} at {begin:.2f}"


def note_drains(facts: Facts) -> Findings:
    """It finds nothing, but shows that the plans make routees finish a backlog."""
    sent = {each.job: each.at for each in facts.history.sends}
    for run in facts.history.runs:
        if run.job and (routee := facts.actor_of(run.instance)).is_routee and routee.parent:
            for request in facts.history.requests:
                if request.to == routee.parent.ref and sent[run.job] < request.begin < run.begin - 0.5:
                    facts.seen.add(f"a pool has a backlog at its {request.kind}")
            if sent[run.job] < routee.life.closing < run.begin - 0.5 and routee.life is not routee.parent.life:
                facts.seen.add("a routee has a backlog when its node leaves")
    yield from ()


CHECKS = [pools_return_to_their_size_and_spread, a_resizer_follows_the_backlog, note_drains]
