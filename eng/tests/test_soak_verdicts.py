"""Each verdict of eng/soak can pass, fail and be unknown."""
import contextlib
import io
import itertools
import subprocess
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from harness import Stuck
from suites.chaos.observations import LeaseLoss
from suites.soak import plan, run, verdicts
from suites.soak.ledger import SLOTS, Ledger
from suites.soak.system import System
from suites.soak.verdicts import Sample

SECONDS = 7200


class LedgerTests(unittest.TestCase):
    def setUp(self):
        self.ledger = Ledger(0)
        self.store = {self.ledger.count_key: "0"}
        self.write(verdicts.MIN_WRITES)

    def put_if(self, key, expected, puts):
        if self.store[key] == expected:
            self.store.update(puts)
        return self.store[key]

    def write(self, count):
        for _ in range(count):
            self.ledger.write(self.put_if)

    def write_unanswered(self, takes_effect):
        def put_if(*request):
            if takes_effect:
                self.put_if(*request)
            raise TimeoutError

        self.assertRaises(TimeoutError, self.ledger.write, put_if)

    def judge(self, faults=plan.KINDS):
        return verdicts.writes_are_kept("here", self.store, [self.ledger], faults)

    def test_a_faithful_store_passes_and_stays_bounded(self):
        self.assertEqual((True, SLOTS + 1), (self.judge().held, len(self.store)))

    def test_the_loss_of_the_last_write_fails_even_without_faults(self):
        before = dict(self.store)
        self.write(1)
        self.store = before
        self.assertIs(False, self.judge(faults=()).held)

    def test_a_loss_fails_after_every_key_was_overwritten(self):
        before = dict(self.store)
        self.write(1)
        self.store = before
        self.write(2 * SLOTS)
        self.assertIs(False, self.judge().held)

    def test_a_missing_an_old_and_a_foreign_value_fail(self):
        intact = self.store
        for store in ({key: value for key, value in intact.items() if key != "soak/0/7"}, intact | {"soak/0/7": self.ledger.contents_at(7)["soak/0/7"]},
                      intact | {"soak/0/other": "x"}, {}):
            self.store = store
            self.assertIs(False, self.judge().held)

    def test_a_write_that_was_never_sent_fails(self):
        self.store = self.ledger.contents_at(self.ledger.sent + 1)
        self.assertIs(False, self.judge().held)

    def test_an_unknown_outcome_may_be_either_and_its_retry_counts_once(self):
        for takes_effect in (False, True):
            before = self.ledger.acknowledged
            self.write_unanswered(takes_effect)
            self.assertIs(True, self.judge().held)
            self.write(1)
            self.assertEqual((True, before + 1), (self.judge().held, self.ledger.acknowledged))

    def test_half_of_an_unanswered_write_fails(self):
        self.write_unanswered(takes_effect=False)
        self.store[self.ledger.count_key] = str(self.ledger.sent)
        self.assertIs(False, self.judge().held)

    def test_too_few_faults_or_writes_are_unknown(self):
        verdict = self.judge(faults=set(plan.KINDS) - {"pause"})
        self.assertEqual((None, True), (verdict.held, "no pause" in verdict.detail))
        verdict = verdicts.writes_are_kept("here", Ledger(0).contents_at(0), [Ledger(0)], plan.KINDS)
        self.assertEqual((None, True), (verdict.held, "too few writes" in verdict.detail))


class FlatnessTests(unittest.TestCase):
    def judge(self, quantity, usage, step=5, end=SECONDS, **fixed):
        samples = [Sample(at, 20 * at, at // 30, at % 300 < 100, {quantity: usage(at)})._replace(**fixed) for at in range(0, end, step)]
        return verdicts.stays_flat(quantity, samples, SECONDS)

    def test_growth_fails_just_beyond_its_margin(self):
        for quantity, level, per_hour in (("memory", 100, 10), ("memory", 20, 4), ("disk", 50, 16), ("disk", 200, 20), ("handles", 200, 5), ("threads", 20, 3)):
            for factor, held in ((0.95, True), (1.05, False)):
                with self.subTest(quantity=quantity, level=level, factor=factor):
                    self.assertIs(held, self.judge(quantity, lambda at: level + factor * per_hour * (at - 2700) / 3600).held)

    def test_warming_up_and_a_sawtooth_are_flat(self):
        self.assertIs(True, self.judge("memory", lambda at: min(at, 1500) / 10 + at % 420 / 10).held)

    def test_too_little_evidence_is_unknown_and_names_the_cause(self):
        for cause, change in (("samples in", {"step": 60}), ("samples:", {"end": SECONDS // 2}), ("writes", {"writes": 7}), ("faults", {"faults": 7}),
                              ("samples as the leader", {"leads": False})):
            with self.subTest(cause):
                verdict = self.judge("threads", lambda at: 20, **change)
                self.assertIsNone(verdict.held)
                self.assertIn(f"too few {cause}", verdict.detail)


class ClientTests(unittest.TestCase):
    def test_watches(self):
        self.assertEqual([True, False, None], [verdicts.watches_skip_nothing(*seen).held for seen in ((500, []), (5, ["from 1 to 3"]), (5, []))])

    def test_leases(self):
        late, early = LeaseLoss(1, ttl=5, renewed=10, noticed=16), LeaseLoss(1, ttl=5, renewed=10, noticed=14)
        self.assertEqual([True, False, None], [verdicts.leases_last(*seen).held for seen in ((50, [late]), (5, [early]), (5, []))])


class RunTests(unittest.TestCase):
    """A whole run without faults, on a cluster whose processes and archive are mocks."""

    def setUp(self):
        self.enterContext(mock.patch.object(run.time, "sleep"))
        self.enterContext(mock.patch.object(run.threading, "excepthook"))
        self.enterContext(contextlib.redirect_stderr(io.StringIO()))
        self.enterContext(mock.patch.object(System, "__abstractmethods__", frozenset()))
        self.command = self.enterContext(mock.patch("subprocess.run", return_value=subprocess.CompletedProcess([], 0, "")))
        home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.system, self.process = System(home / "cluster", "veche"), mock.Mock(**{"poll.return_value": None})
        empty = {ledger.count_key: "0" for ledger in self.system.ledgers}
        vars(self.system).update(name="mock", process=lambda member: self.process, clients=lambda *_: [], leader_seen_by=lambda member: 1,
                                 read=lambda member: empty, restore=lambda: empty)
        self.soak = run.Soak([self.system], mock.Mock(), home, seed=1, seconds=0)
        self.enterContext(mock.patch.object(self.soak, "_sample"))

    def failures(self):
        return [verdict.claim for _, verdict in self.soak.run() if verdict.held is False]

    def test_without_faults_only_the_archive_passes(self):
        self.assertEqual([("the archive verifies", True)], [verdict[:2] for _, verdict in self.soak.run() if verdict.held is not None])

    def test_a_member_that_exits_fails(self):
        self.process.poll.return_value = 134
        self.assertEqual(["every member serves after every fault, and exits only when told to"], self.failures())

    def test_a_client_that_crashes_fails(self):
        self.system.clients = lambda *_: [mock.Mock(side_effect=KeyError("kvs"))]
        self.assertEqual(1, len(self.failures()))

    def test_an_archive_that_does_not_verify_or_restore_fails(self):
        self.command.return_value = subprocess.CompletedProcess([], 1, "a hole")
        self.system.restore = mock.Mock(side_effect=Stuck("a hole"))
        self.assertEqual(["the data can be read in a restore from the archive", "the archive verifies"], self.failures())


class PlanTests(unittest.TestCase):
    def test_a_seed_repeats_its_faults_and_spares_the_long_lived_member(self):
        faults, again = (list(itertools.islice(plan.faults_of(7), 600)) for _ in range(2))
        self.assertEqual(faults, again)
        self.assertCountEqual(plan.KINDS, [fault.kind for fault in faults[:len(plan.KINDS)]])
        self.assertEqual({"pause", "cut", "transfer"}, {fault.kind for fault in faults if plan.LONG_LIVED in fault.victims})
