"""Runs a container of a pod spec as a process. Its volumes are directories, and its paths are rewritten to lead there. eng/check-image runs the real image."""
import os
import re
from collections.abc import Sequence
from dataclasses import dataclass

from harness.api import Json


@dataclass(frozen=True)
class Container:
    spec: Json
    # The directory of each volume, by the volume's name.
    volumes: dict[str, str]
    variables: dict[str, str]

    def arguments(self, words: Sequence[str]) -> list[str]:
        return [self._relocate(re.sub(r"\$\((\w+)\)", lambda name: self.variables[name[1]], word)) for word in words]

    def environment(self) -> dict[str, str]:
        return {**os.environ, **{name: self._relocate(value) for name, value in self.variables.items()}}

    def probe(self, kind: str) -> tuple[int, str]:
        """Port and path of a probe."""
        get = self.spec[kind]["httpGet"]
        return next(port["containerPort"] for port in self.spec["ports"] if port["name"] == get["port"]), get["path"]

    def _relocate(self, word: str) -> str:
        found = re.fullmatch(r"(--[\w-]+=)?(/.*)", word)
        if not found:
            return word
        for mount in self.spec["volumeMounts"]:
            if f"{found[2]}/".startswith(f"{mount['mountPath']}/"):
                return f"{found[1] or ''}{self.volumes[mount['name']]}{found[2].removeprefix(mount['mountPath'])}"
        raise RuntimeError(f"{word} is on none of the container's volumes")
