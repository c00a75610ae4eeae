"""What cannot work says so, and all else is ready. Any majority of the seed nodes starts a cluster."""

from actors.judge.facts import LOSSES, Facts, Findings

#: The seconds without any member after which a client must be unready.
SILENCE = 20
#: The seconds in which a majority of the seed nodes must start its cluster.
FOUNDING = 60


def nodes_are_ready_unless_cut_off(facts: Facts) -> Findings:
    history, client = facts.history, facts.plan.options.nodes
    for look in history.looks:
        life = history.lives[look.life]
        faults = [each for each in history.faults if each.begin < look.at <= each.end and each.kind != "outage"]
        if not facts.faults(look.at, look.at, *LOSSES, "short split"):
            if not look.is_ready:
                yield "a node is not ready after the recovery", (look, life)
        elif [each.kind for each in faults] == ["late start"] and look.at > life.begin + FOUNDING:
            if not look.is_ready and len(facts.faults(life.begin, look.at, *LOSSES)) == 1:
                yield "a majority of the seed nodes starts no cluster", (look, life)
            facts.seen.add("a cluster starts without its first seed node")
        elif life.node == client:
            if any(it.kind == "split" and it.node == client and look.at > it.begin + SILENCE for it in faults):
                if look.is_ready:
                    yield "a client is ready without its cluster", look
                facts.seen.add("a client is cut off")


def a_pool_without_routees_is_a_problem(facts: Facts) -> Findings:
    for look in facts.last_looks():
        for pool in facts.all_actors:
            if pool.role.pool and pool.role.pool.place == "nowhere" and pool.life is facts.history.lives[look.life]:
                if not facts.is_gone(pool) and "routees" not in look.problems and not facts.history.is_restless:
                    yield "a pool without routees is no problem", (pool, look)


CHECKS = [nodes_are_ready_unless_cut_off, a_pool_without_routees_is_a_problem]
