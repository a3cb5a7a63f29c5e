"""A command that ends every process that applies it. A supervisor restarts them until they stay before it."""
from harness import wait_for

from .members import OK, Site, running

MAX_ENDS = 4


def check(site: Site) -> None:
    with running(site, "handlers") as members:
        ends = dict.fromkeys(members.ids, 0)

        def are_stuck() -> bool:
            for member in [member for member in members.ids if members.processes[member].poll() is not None]:
                ends[member] += 1
                members.start(member)
            return all(members.ask(member, "/replica/stuck")[0] == OK for member in members.ids)

        members.ask(1, "/overflow")
        wait_for("all members to be stuck", are_stuck, 300)
        site.checks.that(f"each member stops before the command after at most {MAX_ENDS} ends", 0 < max(ends.values()) <= MAX_ENDS, ends)
        members.eventually(1, f"/replica/stuck/{members.call(1, '/replica/stuck')['index']}")
        site.checks.that("all serve after the skip", all(members.ask(member, "/run", operation="SqlOrder")[0] == OK for member in members.ids))
