"""Clusters of real processes under faults: `eng/chaos`. docs/chaos.md says what is played and what is judged.

plan, shrink, verdicts and report are pure.
"""
