import unittest
from xml.etree import ElementTree

from benchmarks import soak_samples


def samples(*disk):
    return [{"seconds": 10 * (i + 1), "diskMiB": mib, "residentMiB": 1, "writeP99Ms": 0, "listMaxMs": 1} for i, mib in enumerate(disk)]


class SoakTests(unittest.TestCase):
    def test_each_third_has_its_median_and_its_highest_sample(self):
        found = soak_samples.trends(samples(99, 1, 2, 5, 4, 7))
        self.assertEqual([(50, 99), (3.5, 5), (5.5, 7)], found["on disk, MiB"])

    def test_too_few_samples_are_refused(self):
        self.assertRaises(ValueError, soak_samples.trends, samples(1, 2))

    def test_the_plot_begins_at_zero(self):
        disk = ElementTree.fromstring(soak_samples.plot(samples(50, 100))).find("{*}polyline")
        self.assertEqual("405.0,76.0 740.0,28.0", disk.get("points"))
