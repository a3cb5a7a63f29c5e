"""Makes a failing plan smaller while it still fails. Pure: the caller plays the candidates."""
from collections.abc import Callable, Iterator
from dataclasses import replace

from .plan import Plan, obstacle


def shrink(plan: Plan, fails: Callable[[Plan], bool], max_runs: int) -> Plan:
    """The smallest plan seen to fail in so many runs. No plan is played twice, and none that cannot be played."""
    tried = {plan}
    while len(tried) <= max_runs:
        candidate = next((one for one in _smaller(plan) if one not in tried and not obstacle(one)), None)
        if candidate is None:
            break
        tried.add(candidate)
        if fails(candidate):
            plan = candidate
    return plan


def _smaller(plan: Plan) -> Iterator[Plan]:
    """Large cuts first: runs of steps, then features, then one half of a step, then members."""
    steps = plan.steps
    for length in range(len(steps) - 1, 0, -1):
        for start in range(0, len(steps) - length + 1, length):
            yield replace(plan, steps=steps[:start] + steps[start + length:])
    if "old" in plan.features:
        yield replace(plan, features=plan.features - {"old"}, steps=tuple(step for step in steps if step.operation != "upgrade"))
    for feature in sorted(plan.features):
        yield replace(plan, features=plan.features - {feature})
    for at, step in enumerate(steps):
        if step.operation and step.fault:
            for half in (replace(step, fault=None), replace(step, operation=None, fault=replace(step.fault, point=0))):
                yield replace(plan, steps=(*steps[:at], half, *steps[at + 1:]))
    for members in range(1, plan.members):
        yield replace(plan, members=members)
