"""Verdicts, and the last line of a script, which .ci/run reads."""


def print_sum(passed: int, failed: int, skipped: int = 0) -> int:
    """Returns the exit status. A run in which nothing passed has failed."""
    print(f"{passed} passed, {failed} failed, {skipped} skipped", flush=True)
    return 0 if passed and not failed else 1


class Checks:
    def __init__(self) -> None:
        self.passed, self.failed = 0, 0
        # Name, whether it held, and what was seen.
        self.rows: list[tuple[str, bool, str]] = []

    def that(self, name: str, held: object, detail: object = "") -> bool:
        self.passed, self.failed = self.passed + bool(held), self.failed + (not held)
        self.rows.append((name, bool(held), str(detail)))
        print(f"{'passed' if held else 'FAILED'}  {name}{f': {detail}' if detail else ''}", flush=True)
        return bool(held)

    def sum(self) -> int:
        return print_sum(self.passed, self.failed)
