"""What the samples of a long run say: figures by thirds of the run, and a plot over time."""
import statistics
from collections.abc import Mapping, Sequence

Sample = Mapping[str, float]
PANELS = {"diskMiB": "on disk, MiB", "residentMiB": "resident memory, MiB", "writeP99Ms": "write p99, ms", "listMaxMs": "slowest list, ms"}
WIDTH, PANEL_HEIGHT, LEFT, RIGHT, ABOVE, BELOW = 760, 150, 70, 20, 28, 26


def trends(samples: Sequence[Sample]) -> dict[str, list[tuple[float, float]]]:
    """For each quantity, the median and the highest sample in each third of the run."""
    if len(samples) < 3:
        raise ValueError(f"{len(samples)} samples show no trend")
    thirds = [samples[len(samples) * part // 3:len(samples) * (part + 1) // 3] for part in range(3)]
    return {title: [(statistics.median(one[key] for one in third), max(one[key] for one in third)) for third in thirds] for key, title in PANELS.items()}


def plot(samples: Sequence[Sample]) -> str:
    """An SVG image with one panel for each quantity. Every axis begins at zero."""
    height = PANEL_HEIGHT * len(PANELS)
    panels = "".join(_panel(samples, key, title, number * PANEL_HEIGHT) for number, (key, title) in enumerate(PANELS.items()))
    return (f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{height}" font-family="sans-serif" font-size="12">\n'
            f'<rect width="{WIDTH}" height="{height}" fill="white"/>\n{panels}</svg>\n')


def _panel(samples: Sequence[Sample], key: str, title: str, offset: int) -> str:
    top, bottom, right = offset + ABOVE, offset + PANEL_HEIGHT - BELOW, WIDTH - RIGHT
    seconds, highest = samples[-1]["seconds"], max(sample[key] for sample in samples) or 1
    points = " ".join(f"{LEFT + (right - LEFT) * sample['seconds'] / seconds:.1f},{bottom - (bottom - top) * sample[key] / highest:.1f}" for sample in samples)
    return (f'<text x="{LEFT}" y="{top - 8}" font-weight="bold">{title}</text>\n'
            f'<path d="M{LEFT},{top}V{bottom}H{right}" fill="none" stroke="gray"/>\n'
            f'<text x="{LEFT - 6}" y="{top + 4}" text-anchor="end">{highest:,.0f}</text>\n'
            f'<text x="{LEFT - 6}" y="{bottom + 4}" text-anchor="end">0</text>\n'
            f'<text x="{right}" y="{bottom + 16}" text-anchor="end">{seconds / 60:.1f} min</text>\n'
            f'<polyline points="{points}" fill="none" stroke="#1f6feb" stroke-width="1.5"/>\n')
